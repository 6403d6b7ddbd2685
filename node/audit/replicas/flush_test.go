package replicas

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// The last checkpoint of a lost machine reaches the disk without Close, which a crash skips.
func TestLastCheckpointIsSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, m := openKeeper(t, Config{Dir: t.TempDir()}), open(t, web, 0)
		go k.Run(t.Context())
		for n := range 2 {
			m.happen(t, n, n+1)
			m.bring(t, k)
		}
		time.Sleep(2 * defaultSilenceTimeout)
		held := k.Held(web)[0]
		got, err := os.ReadFile(filepath.Join(held.Dir(), checkpointFile))
		if err != nil || !bytes.Equal(got, held.signed) {
			t.Errorf("saved %q, want %q: %v", got, held.signed, err)
		}
	})
}
