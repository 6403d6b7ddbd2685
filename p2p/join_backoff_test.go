package p2p

import (
	"testing"
	"time"
)

func TestJoinBackoff(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		round        joinRound
		uptime, want time.Duration
	}{
		"joined":             {joinRound{met: 1}, time.Hour, minBackoff},
		"nobody answers":     {joinRound{}, time.Minute, 2 * time.Minute},
		"no DNS yet":         {joinRound{unresolved: true}, time.Minute, 2 * time.Second},
		"no DNS for an hour": {joinRound{unresolved: true}, time.Hour, 2 * time.Minute},
	} {
		if got := tc.round.nextBackoff(backoff{delay: time.Minute}, tc.uptime).delay; got != tc.want {
			t.Errorf("%s: next round in %s, want %s", name, got, tc.want)
		}
	}
}
