package swarm

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/p2p/lanes"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Pieces are batched while they arrive quickly, with a bounded wait.
func TestHashingWaits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		bl := newBlob(t, 1, 64*maxChunk)
		l, err := metainfo.Parse(bl.info)
		if err != nil {
			t.Fatal(err)
		}
		h, next, urgent := newBatchHasher(), 0, false
		arrive := func() *hashJob {
			a := &hashJob{Whole: metainfo.Whole{Layout: l, Piece: next}, hashed: make(chan struct{}), urgent: func() bool { return urgent }}
			a.buf = pieceBuffers.Get().(*[]byte)
			a.Data = (*a.buf)[:copy(*a.buf, bl.data[next*maxChunk:(next+1)*maxChunk])]
			next++
			h.add(a)
			return a
		}
		within := func(what string, a *hashJob, least, most time.Duration) {
			t.Helper()
			began := time.Now()
			if _, err := a.wait(nil); err != nil {
				t.Errorf("%s: %v", what, err)
			}
			if d := time.Since(began); d < least || d > most {
				t.Errorf("%s: the verdict came after %s, want %s to %s", what, d, least, most)
			}
		}
		within("after a pause", arrive(), minBatchWait, minBatchWait)
		for range lanes.Width - 1 {
			arrive()
		}
		within("the last of many", arrive(), 0, 0)
		arrive()
		h.flush()
		within("somebody waits", arrive(), minBatchWait, minBatchWait)
		urgent = true
		within("urgent", arrive(), 0, 0)
		urgent = false
		queued := arrive()
		resume := h.suspendBatching()
		within("before a torrent closes", queued, 0, 0)
		within("while a torrent closes", arrive(), 0, 0)
		resume()
		within("after a torrent has closed", arrive(), minBatchWait, minBatchWait)
		for range 12 {
			time.Sleep(idleGap / 2)
			arrive()
		}
		within("among slow ones", arrive(), 0, 0)
	})
}
