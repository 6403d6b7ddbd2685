package lazypull

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// docs/early.md, "When something fails": without holders, reads wait a minute and then fail. They work again when a
// node returns, and after this node restarts.
func TestReadDuringOutage(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		outage  time.Duration
		restart bool
		want    error
	}{
		{"short outage", 55 * time.Second, false, nil},
		{"long outage", 65 * time.Second, false, api.ErrTimeout},
		{"restart", time.Second, true, nil},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			n := f.start().startEarly()
			f.nodes[0].offline.Store(true)
			f.nodes[1].offline.Store(true)
			time.AfterFunc(tt.outage, func() { f.nodes[1].offline.Store(false) })
			if tt.restart {
				n.restart()
			}
			if err := n.read(1); !errors.Is(err, tt.want) || n.hasPiece(1) != (err == nil) {
				t.Fatalf("ReadPiece = %v, want %v; piece stored: %t", err, tt.want, n.hasPiece(1))
			}
			if why := n.status().Why; (why != "") != (tt.want != nil) {
				t.Errorf("cause = %q after a read that returned %v", why, tt.want)
			}
			advance(10 * time.Second)
			if err := n.read(1); err != nil || n.status().Why != "" {
				t.Errorf("after the outage: ReadPiece = %v, layer = %+v", err, n.status())
			}
		})
	}
}

// docs/early.md: every piece is verified before the container sees it. A node that sends a wrong piece is banned,
// and another one is asked.
func TestCorruptPiece(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		corrupt int
		want    error
	}{
		{"no holder", 0, nil},
		{"first holder", 1, nil},
		{"all holders", 2, api.ErrTimeout},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			n := f.start().startEarly()
			for _, holder := range f.nodes[:tt.corrupt] {
				holder.corrupt()
			}
			f.nodes[1].offline.Store(true) // so that the first holder is asked first
			time.AfterFunc(time.Second, func() { f.nodes[1].offline.Store(false) })
			if err := n.read(1); !errors.Is(err, tt.want) || n.hasPiece(1) != (err == nil) {
				t.Errorf("ReadPiece = %v, want %v; piece stored: %t", err, tt.want, n.hasPiece(1))
			}
			for i, holder := range f.nodes[:2] {
				if got, want := holder.banned.Load(), i < tt.corrupt; got != want {
					t.Errorf("holder %d: banned = %t, want %t", i, got, want)
				}
			}
		})
	}
}

// Machines that start an image at the same time pass its pieces on to each other.
func TestReferral(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name             string
		delay            time.Duration
		offline, relayed bool
	}{
		{name: "same time", delay: time.Second, relayed: true},
		{name: "later", delay: referralTTL + time.Second},
		{name: "first machine unreachable", offline: true},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			f.holders, f.cfg.Holders = 1, 1
			first, second := f.start().startEarly(), f.addNode().startEarly()
			must(t, first.read(1))
			first.offline.Store(tt.offline)
			advance(tt.delay)
			holder := f.nodes[0]
			holder.corrupt() // a ban now shows that the holder sent the piece itself
			err := second.read(1)
			if second.hasPiece(1) != tt.relayed || holder.banned.Load() == tt.relayed {
				t.Errorf("ReadPiece = %v, holder banned = %t; want relayed = %t", err, holder.banned.Load(), tt.relayed)
			}
		})
	}
}

// A holder sends a piece once for a group of machines that read it at the same time. They relay it to each other.
func TestSimultaneousReads(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                 string
		machines, fromHolder int64
	}{
		{"three machines", 3, 1},
		{"as many as one machine serves", 1 + fanOut, 1},
		{"one more", 2 + fanOut, 2},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			f.holders, f.cfg.Holders = 1, 1
			machines := []*testNode{f.start().startEarly()}
			for range tt.machines - 1 {
				machines = append(machines, f.addNode().startEarly())
			}
			var reads sync.WaitGroup
			for i, n := range machines {
				reads.Go(func() {
					if err := n.read(0); err != nil || !n.hasPiece(0) { // piece 1 would be followed by the rest of its file
						t.Errorf("machine %d: ReadPiece = %v, piece stored: %t", i, err, n.hasPiece(0))
					}
				})
			}
			reads.Wait()
			advance(responseTimeout) // count duplicates that arrive late, too
			var relayed int64
			for _, n := range machines {
				relayed += n.piecesSent.Load()
			}
			if sent := f.nodes[0].piecesSent.Load(); sent != tt.fromHolder || relayed != tt.machines-sent {
				t.Errorf("the holder sent the piece %d times and the machines %d times, want %d and %d",
					sent, relayed, tt.fromHolder, tt.machines-tt.fromHolder)
			}
		})
	}
}

// Each node records the pieces that a container read at startup, so that other nodes can prefetch them.
func TestPrefetch(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		after time.Duration
		piece int
		want  [2]bool
	}{
		{"read at startup", time.Second, 1, [2]bool{1: true}},
		{"read later", startupWindow, 1, [2]bool{}},
		{"piece out of range", time.Second, 99, [2]bool{}},
	} {
		runCase(t, tt.name, func(t *testing.T, f *fixture) {
			first := f.start().startEarly()
			advance(tt.after)
			first.report(api.MountsReport{Read: []api.PieceRequest{{Digest: f.layer.diffID().String(), Piece: tt.piece}}})
			next := f.addNode().startEarly()
			if got := [2]bool{next.hasPiece(0), next.hasPiece(1)}; got != tt.want {
				t.Errorf("prefetched pieces = %v, want %v", got, tt.want)
			}
		})
	}
}
