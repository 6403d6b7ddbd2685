package authorlog

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// witnessNet is a network of one witness.
type witnessNet struct {
	peers.Network
	witness   *witness.Witness
	away      atomic.Bool
	asked     atomic.Int32
	published atomic.Int32
}

func (*witnessNet) IsOnline() bool { return true }

func (n *witnessNet) ID() peer.ID { return "me" }

func (n *witnessNet) Publish(context.Context, []byte) error { n.published.Add(1); return nil }

// Connected are none, who could be asked whether the log here is whole.
func (n *witnessNet) Connected() []peer.ID { return nil }

func (n *witnessNet) Request(ctx context.Context, _ peer.ID, op string, req []byte) ([]byte, error) {
	if op != peers.OpCosign {
		return nil, fmt.Errorf("%w: %s", api.ErrNotFound, op)
	}
	n.asked.Add(1)
	if n.away.Load() {
		return nil, api.ErrOffline
	}
	a, _ := n.witness.Serve(ctx, req) // refusals are answers
	return a.Encode(), nil
}

// cosignedLog is an author whose witness is asked when the test lets time pass.
// The clock is set while the author pauses.
type cosignedLog struct {
	*Witnesses
	net    *witnessNet
	now    time.Time // of the witness
	pauses chan rest
}

type rest struct {
	d   time.Duration
	end chan<- time.Time
}

// newCosigned builds the services that get an author's log cosigned. Their clock is
// ahead of the witness's by the given duration.
func newCosigned(t *testing.T, ahead time.Duration) *cosignedLog {
	t.Helper()
	c := &cosignedLog{now: time.Unix(1_795_190_400, 0), pauses: make(chan rest)}
	d := authortest.OpenStores(t)
	d.Me.Key = ledgertest.Key(1)
	d.Me.ID = ledgertest.Author(t, d.Ledger, d.Me.Key)
	d.Me.Given = true // others hear of its cosignatures
	w, err := witness.New(witness.Config{Name: "w.example", Key: ledgertest.Key(2), Logs: witness.Authors(d.Ledger), Store: d.Store.Witness(), Now: func() time.Time { return c.now }})
	if err != nil {
		t.Fatal(err)
	}
	id := witnessPeer(t)
	p, err := policy.Parse(fmt.Appendf(nil, "witness w %s %s%s\nquorum w\n", w.Key(), PeerScheme, id))
	if err != nil {
		t.Fatal(err)
	}
	c.net = &witnessNet{witness: w}
	now := func() time.Time { return c.now.Add(ahead) }
	c.Witnesses = open(t, d, fixtureConfig{Rule: policy.Rule{Policy: p, Now: now}, Net: c.net, Clock: clock.Source{Time: now}}).Witnesses
	d.Ledger.Guard(d.Me.ID, func(context.Context) error { return nil }) // others are not asked first
	c.Set.after = func(d time.Duration) <-chan time.Time {
		end := make(chan time.Time)
		select {
		case c.pauses <- rest{d, end}:
		case <-t.Context().Done():
		}
		return end
	}
	return c
}

func witnessPeer(t *testing.T) peer.ID {
	t.Helper()
	id, err := peer.Decode("12D3KooWFCzdvvuQuevqo5j9AfW9Ji7bFtQDJzGHHHDYcrL3UCmu")
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// run asks the witness until the test ends.
func (c *cosignedLog) run(t *testing.T) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		c.cosignLoop(ctx)
		close(done)
	}()
	t.Cleanup(func() {
		stop()
		<-done
	})
}

// pausing waits for the pause after the witness was asked so many times in all,
// which has the log cosigned now.
func (c *cosignedLog) pausing(t *testing.T, asked int32) rest {
	t.Helper()
	p := <-c.pauses
	if p.d != cosignRefreshInterval {
		t.Errorf("a pause of %v, want %v", p.d, cosignRefreshInterval)
	}
	if a, told := c.net.asked.Load(), c.net.published.Load(); a != asked || told != asked {
		t.Errorf("asked %d times, told others %d times, want %d", a, told, asked)
	}
	if s, err := c.deps.Validator.Observation(c.deps.Me.ID, 1); err != nil || !s.Quorum || !s.Time.Equal(c.now) {
		t.Errorf("cosigned at %v, %v, want %v", s.Time, err, c.now)
	}
	return p
}

func (c *cosignedLog) pass(p rest) {
	c.now = c.now.Add(p.d)
	p.end <- c.now
}

// An unchanged log is cosigned and gossiped every six hours and no more often. A log that grows is cosigned at once.
func TestCosignedAgain(t *testing.T) {
	t.Parallel()
	c := newCosigned(t, 0)
	c.run(t)
	for asked := range int32(5) {
		c.pass(c.pausing(t, asked+1))
	}
	c.pausing(t, 6)
	p := ledgertest.Append(t, c.deps.Ledger, c.deps.Me.ID, c.deps.Me.Key, "app", "1", 1)
	e, _, err := p.Verify()
	if err != nil {
		t.Fatal(err)
	}
	c.now = c.now.Add(time.Minute)
	c.OnEntries([]*ledger.Entry{e})
	c.pausing(t, 7)
}

// An author whose clock is wrong or jumps back still gets cosignatures every six hours, without flooding the witness.
func TestThreatClockOfAuthor(t *testing.T) {
	t.Parallel()
	for name, ahead := range map[string]time.Duration{
		"ten years back": -10 * 365 * 24 * time.Hour, "a day back": -24 * time.Hour, "a day ahead": 24 * time.Hour, "ten years ahead": 10 * 365 * 24 * time.Hour,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCosigned(t, ahead)
			c.run(t)
			for asked := range int32(3) {
				c.pass(c.pausing(t, asked+1))
			}
			c.pausing(t, 4)
		})
	}
}

// An offline witness is retried with backoff, for a new log and for a renewal, and cosigns within minutes of its
// return.
func TestWitnessComesBack(t *testing.T) {
	t.Parallel()
	for name, renewed := range map[string]bool{"new log": false, "due again": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCosigned(t, 0)
			c.net.away.Store(!renewed)
			c.run(t)
			if renewed {
				p := c.pausing(t, 1)
				c.net.away.Store(true)
				c.pass(p)
			}
			var p rest
			for before, tries := time.Duration(0), 0; tries < 100; tries++ {
				p = <-c.pauses
				if p.d <= before && before < cosignMaxBackoff*7/8 || p.d > cosignMaxBackoff*9/8 {
					t.Errorf("a pause of %v after one of %v", p.d, before)
				}
				before = p.d
				c.pass(p)
			}
			p = <-c.pauses
			c.net.away.Store(false)
			c.pass(p)
			if p = <-c.pauses; p.d != cosignRefreshInterval {
				t.Errorf("not cosigned: a pause of %v", p.d)
			}
			if s, err := c.deps.Validator.Observation(c.deps.Me.ID, 1); err != nil || !s.Time.Equal(c.now.Truncate(time.Second)) {
				t.Errorf("cosigned at %v, %v, want %v", s.Time, err, c.now)
			}
		})
	}
}

// A pending cosigning request is retried as soon as the witness connects.
func TestWitnessConnects(t *testing.T) {
	t.Parallel()
	c := newCosigned(t, 0)
	c.net.away.Store(true)
	c.run(t)
	for range 5 {
		c.pass(<-c.pauses)
	}
	<-c.pauses
	c.net.away.Store(false)
	c.OnConnect("somebody else")
	c.OnConnect(witnessPeer(t))
	if p := <-c.pauses; p.d != cosignRefreshInterval || c.net.asked.Load() != 7 {
		t.Errorf("a pause of %v after %d questions", p.d, c.net.asked.Load())
	}
}
