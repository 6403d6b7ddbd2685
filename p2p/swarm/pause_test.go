package swarm

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A fetch that a test watches.
type watched struct {
	done   atomic.Int64 // bytes
	alone  atomic.Int64 // reports without a peer since the last with one
	result chan error
}

func watch(t *testing.T, r *resident, job swarmdefs.Job) *watched {
	w := &watched{result: make(chan error, 1)}
	job.Progress = func(p swarmdefs.Progress) {
		w.done.Store(p.Done)
		if p.Peers == 0 {
			w.alone.Add(1)
		} else {
			w.alone.Store(0)
		}
	}
	ctx := within(t, patience)
	go func() {
		_, err := r.Fetch(ctx, job)
		w.result <- err
	}()
	return w
}

// The limit is changed while a fetch runs that would take an hour under the old one.
func TestLimitsChangeWhileBytesFlow(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"upload", "download"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			tn := newTown(t)
			slow := swarmdefs.Limits{Rates: swarmdefs.Rates{Upload: swarmdefs.MinRate}}
			giver := func(c *Config) { c.Limits = slow }
			taker := func(*Config) {}
			if way == "download" {
				slow.Rates = swarmdefs.Rates{Download: swarmdefs.MinRate}
				giver, taker = taker, giver
			}
			alice, bob := tn.node("alice", giver), tn.node("bob", taker)
			bl := newBlob(t, 300, 56<<20)
			alice.shelf.put(bl.info, bl.source())
			job := bl.job(t, "alice")
			w := watch(t, bob, job)
			await(t, "a few bytes", func() bool { return bob.Stats().Traffic[swarmdefs.Node].TorrentDown > 64<<10 })
			limited := alice
			if way == "download" {
				limited = bob
			}
			if err := limited.SetLimits(swarmdefs.Limits{Rates: swarmdefs.Rates{Upload: 1}}); err == nil {
				t.Error("one byte a second is taken")
			}
			if limited.Limits() != slow {
				t.Errorf("the limits are %+v", limited.Limits())
			}
			if err := limited.SetLimits(swarmdefs.Limits{}); err != nil {
				t.Fatal(err)
			}
			if err := <-w.result; err != nil {
				t.Fatal(err)
			}
			bl.check(t, job.Partial)
			await(t, "what was sent to be counted", func() bool { return alice.Stats().Traffic[swarmdefs.Node].TorrentUp >= 56<<20 }) // after it went
			up, down := alice.Stats().Traffic[swarmdefs.Node].TorrentUp, bob.Stats().Traffic[swarmdefs.Node].TorrentDown
			if down < 56<<20 || up > 60<<20 {
				t.Errorf("%d bytes were counted up, %d down", up, down)
			}
		})
	}
}

// A node and an ordinary client are each held to the rate of their own class.
func TestNodesAndClientsAreLimitedApart(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	limits := swarmdefs.Limits{}
	limits.Classes[swarmdefs.Node].Upload, limits.Classes[swarmdefs.Client].Upload = 2<<20, 512<<10
	alice, bob, carol := tn.node("alice", ordinary, func(c *Config) { c.Limits = limits }), tn.node("bob"), tn.node("carol")
	bl := newBlob(t, 301, 4<<20)
	alice.shelf.put(bl.info, bl.source())
	asClient := bl.job(t)
	asClient.Addrs = []string{alice.Addr()}
	slow := watch(t, carol, asClient)
	await(t, "the client to get something", func() bool { return alice.Stats().Traffic[swarmdefs.Client].TorrentUp > 128<<10 })
	before, began := alice.Stats().Traffic, time.Now()
	if err := <-watch(t, bob, bl.job(t, "alice")).result; err != nil {
		t.Fatal(err)
	}
	after, took := alice.Stats().Traffic, time.Since(began).Seconds()
	got := func(c swarmdefs.Class) int64 { return int64(after[c].TorrentUp - before[c].TorrentUp) }
	for c, rate := range map[swarmdefs.Class]float64{swarmdefs.Node: 2 << 20, swarmdefs.Client: 512 << 10} {
		// What waits in buffers comes on top; a busy machine gives less.
		if most := int64(1.1*rate*took) + 512<<10; got(c) > most {
			t.Errorf("class %v got %d bytes in %.1f s, at most %d are right", c, got(c), took, most)
		}
	}
	if got(swarmdefs.Node) <= got(swarmdefs.Client) {
		t.Errorf("the node got %d bytes while the client got %d, which has a quarter of its rate", got(swarmdefs.Node), got(swarmdefs.Client))
	}
	if err := alice.SetLimits(swarmdefs.Limits{}); err != nil {
		t.Fatal(err)
	}
	if err := <-slow.result; err != nil {
		t.Error(err)
	}
}

// LAN traffic is exempt from the total rate, at which this fetch would take an hour.
func TestLANIsFree(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	slow := func(c *Config) {
		c.Limits.Rates = swarmdefs.Rates{Upload: swarmdefs.MinRate, Download: swarmdefs.MinRate}
		c.LoopbackIsLAN = true
	}
	alice, bob := tn.node("alice", slow), tn.node("bob", slow)
	bl := newBlob(t, 302, 56<<20)
	alice.shelf.put(bl.info, bl.source())
	if err := <-watch(t, bob, bl.job(t, "alice")).result; err != nil {
		t.Fatal(err)
	}
	await(t, "all to be counted as the LAN's", func() bool { return alice.Stats().Traffic[swarmdefs.LAN].TorrentUp >= 56<<20 }) // after it went
}

// A pause stops traffic and new connections. A fetch outlasts its idle timeout and then resumes.
func TestPauseAndResume(t *testing.T) {
	t.Parallel()
	for _, who := range []string{"giver", "taker"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			tn := newTown(t)
			alice := tn.node("alice", func(c *Config) { c.UploadLimit = 1 << 20 })
			bob := tn.node("bob")
			bl := newBlob(t, 303, 4<<20)
			alice.shelf.put(bl.info, bl.source())
			job := bl.job(t, "alice")
			pauses := bob
			if who == "giver" {
				pauses = alice
			} else {
				job.Patience = 5 * time.Second // a busy machine sends nothing for a while, too
			}
			w := watch(t, bob, job)
			await(t, "the first piece", func() bool { return w.done.Load() > 0 })
			pauses.SetPaused(true)
			pauses.SetPaused(true)
			paused := time.Now()
			await(t, "nobody to be connected", func() bool { return w.alone.Load() > 0 && alice.limiter.conns() == 0 && bob.limiter.conns() == 0 })
			stood := w.done.Load()
			before, tried := pauses.Stats().Traffic[swarmdefs.Node], bob.Stats().Traffic[swarmdefs.Node].TorrentUp
			await(t, "longer than patience", func() bool { return w.alone.Load() > 10 && time.Since(paused) > job.Patience })
			if who == "giver" {
				await(t, "another try", func() bool { return bob.Stats().Traffic[swarmdefs.Node].TorrentUp > tried })
			}
			if now := pauses.Stats().Traffic[swarmdefs.Node]; now.TorrentUp != before.TorrentUp || now.TorrentDown != before.TorrentDown {
				t.Errorf("traffic while paused: %+v, then %+v", before, now)
			}
			if w.done.Load() != stood || !pauses.Paused() {
				t.Errorf("%d bytes, then %d", stood, w.done.Load())
			}
			select {
			case err := <-w.result:
				t.Fatalf("the fetch ended: %v", err)
			default:
			}
			if err := alice.SetLimits(swarmdefs.Limits{}); err != nil {
				t.Fatal(err)
			}
			pauses.SetPaused(false)
			if err := <-w.result; err != nil {
				t.Fatal(err)
			}
			bl.check(t, job.Partial)
			if alice.Stats().Unreachable+bob.Stats().Unreachable > 0 {
				t.Error("a pause was taken for a peer that cannot be reached")
			}
		})
	}
}

// A fetch that begins while paused waits too, and may be given up.
func TestFetchBeginsPaused(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	alice, bob := tn.node("alice"), tn.node("bob")
	bob.SetPaused(true)
	bl := newBlob(t, 304, 1<<20)
	alice.shelf.put(bl.info, bl.source())
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		_, err := bob.Fetch(ctx, bl.job(t, "alice"))
		ended <- err
	}()
	await(t, "it to begin", func() bool { return bob.Open() == 1 })
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	bob.SetPaused(false)
	if err := <-watch(t, bob, bl.job(t, "alice")).result; err != nil {
		t.Error(err)
	}
}

// The connection limit holds, and inbound connections leave slots for dialling.
func TestBudgetOfConnections(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	alice := tn.node("alice", func(c *Config) { c.Conns, c.ConnsPerTorrent = 6, 3 })
	bl := newBlob(t, 305, 1<<20)
	alice.shelf.put(bl.info, bl.source())
	for _, name := range []string{"a", "b", "c", "d", "e", "f"} {
		c, err := tn.dial(t.Context(), name, "alice")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
	}
	await(t, "two to be refused", func() bool { return alice.Stats().Refused == 2 })
	await(t, "the others to be counted", func() bool { return alice.limiter.conns() >= 4 })
	if n := alice.limiter.conns(); n != 4 {
		t.Errorf("%d connections", n)
	}
	for range 2 {
		if err := alice.mayConnect(); err != nil {
			t.Fatal(err)
		}
		alice.meter(endless{}, true)
	}
	if err := alice.mayConnect(); !errors.Is(err, errTooManyConns) {
		t.Errorf("a seventh: %v", err)
	}
}
