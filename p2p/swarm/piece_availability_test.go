package swarm

import (
	"os"
	"testing"

	"github.com/anacrolix/torrent"
)

// A missing piece is marked as wanted only once a peer has it.
func TestPiecesAreWantedWhenSomebodyHasThem(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	a := tn.node("alice", func(c *Config) { c.UploadLimit = 4 << 20 })
	b := tn.node("bob")
	bl := newBlob(t, 1, 16<<20)
	a.shelf.put(bl.info, bl.source())
	job := bl.job(t, "alice")
	done := make(chan error, 1)
	ctx := within(t, patience)
	go func() { _, err := b.Fetch(ctx, job); done <- err }()

	// dealt are the pieces that are wanted, or here.
	dealt := func() (n, all int) {
		b.mu.Lock()
		e := b.open[bl.ih]
		b.mu.Unlock()
		if e == nil || e.t.Info() == nil {
			return 0, 0
		}
		for _, run := range e.t.PieceStateRuns() {
			all += run.Length
			if run.Complete || run.Priority != torrent.PiecePriorityNone {
				n += run.Length
			}
		}
		return n, all
	}
	await(t, "some pieces are wanted, and few", func() bool {
		n, all := dealt()
		if n > 0 && n == all {
			t.Fatal("all are wanted of a node that told of a few")
		}
		return n > 0
	})
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
}

// Pieces announced before the info dict arrives are remembered, and invalid indexes are ignored.
func TestAvailabilityBeforeInfo(t *testing.T) {
	t.Parallel()
	var w availability
	for _, piece := range []int{3, 3, -1, maxPieces} {
		if w.add(piece) {
			t.Errorf("piece %d is wanted before there are any", piece)
		}
	}
	if had, all := w.begin(); all || len(had) != 4 || !had[3] || had[0] {
		t.Errorf("%v was heard of, all %v", had, all)
	}
	if w.add(3) || !w.add(5) || w.add(5) {
		t.Error("a piece is to be wanted once")
	}
	if !w.addAll() || w.addAll() || w.add(7) {
		t.Error("all are to be wanted once")
	}
}

// A download that begins with an info dict, and with nothing right on disk, connects to
// somebody who has the rest.
func TestNothingIsHadAtFirst(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	a, b := tn.node("alice"), tn.node("bob")
	bl := newBlob(t, 1, 1<<20)
	a.shelf.put(bl.info, bl.source())
	job := bl.job(t, "alice")
	job.Info = bl.info
	if err := os.WriteFile(job.Partial, randomBytes(2, 1<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Fetch(within(t, patience), job); err != nil {
		t.Fatal(err)
	}
	bl.check(t, job.Partial)
}
