package swarm

import (
	"errors"
	"net"
	"testing"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A slowLink takes so many bytes a second.
type slowLink struct {
	net.Conn
	rate int
}

func (c slowLink) Write(b []byte) (n int, err error) {
	for len(b) > 0 && err == nil {
		var m int
		m, err = c.Conn.Write(b[:min(len(b), 16<<10)])
		n, b = n+m, b[m:]
		time.Sleep(time.Duration(m) * time.Second / time.Duration(c.rate))
	}
	return n, err
}

// A piece may take longer than the idle timeout only if data arrives at Job.LeastRate.
func TestSlowLinks(t *testing.T) {
	t.Parallel()
	for name, least := range map[string]int64{"enough": 1 << 10, "too little": 1 << 20, "nothing counts": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tn := newTown(t)
			alice, bob := tn.node("alice"), tn.node("bob")
			bl := newBlob(t, 98, 256<<10)
			alice.shelf.put(bl.info, bl.source())
			tn.settle("alice", func(from string, c net.Conn) { alice.Accept(from, slowLink{c, 32 << 10}) })
			job := bl.job(t, "alice")
			job.Patience, job.LeastRate = 4*time.Second, least
			var moved time.Time
			job.Progress = func(p swarmdefs.Progress) { moved = p.Moved }
			_, err := bob.Fetch(within(t, patience), job)
			if least == 1<<10 {
				if err != nil || moved.IsZero() {
					t.Errorf("got %v, moved at %s", err, moved)
				}
				bl.check(t, job.Partial)
			} else if !errors.Is(err, swarmdefs.ErrStalled) || !moved.IsZero() {
				t.Errorf("got %v, moved at %s", err, moved)
			}
		})
	}
}
