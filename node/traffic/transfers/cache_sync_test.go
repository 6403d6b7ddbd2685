package transfers

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSyncAwaitsRest(t *testing.T) {
	t.Parallel()
	for active, want := range map[time.Duration]time.Duration{
		0:               syncRest,
		5 * time.Second: 5*time.Second + syncRest,
		time.Hour:       maxSyncDelay,
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			awaitRest(t.Context(), syncRest, nil, func() bool { return time.Since(began) <= active })
			if got := time.Since(began); got != want {
				t.Errorf("with clients for %v, the sync began after %v, want %v", active, got, want)
			}
		})
	}
}
