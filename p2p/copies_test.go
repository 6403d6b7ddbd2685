package p2p

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	ma "github.com/multiformats/go-multiaddr"
)

// Instance observations are decoded within their limits and have a single encoding.
func FuzzInstances(f *testing.F) {
	one := observation{"/ip4/192.0.2.1/tcp/4747", instanceResponse{instance: instanceID{1}, claim: claim{2}, signature: []byte("signature")}}
	f.Add(encodeObservations(nil))
	f.Add(encodeObservations([]observation{one, one}))
	f.Add(encodeObservations([]observation{one, one, one, one, one}))
	f.Add([]byte{3, 'a', 'b'})
	f.Fuzz(func(t *testing.T, b []byte) {
		all, err := decodeObservations(b)
		if err != nil {
			return
		}
		if len(all) > maxObservations {
			t.Errorf("%d instances of one peer", len(all))
		}
		if got := encodeObservations(all); string(got) != string(b) {
			t.Errorf("%x is read, and written as %x", b, got)
		}
	})
}

// withKey are the settings of a node that runs with a key.
func withKey(key crypto.PrivKey) func(*Config) { return func(c *Config) { c.Key = key } }

func claims(h *Host, who string, rank uint32) { h.SetClaim(func() Claim { return Claim{who, rank} }) }

// Two nodes with one key detect each other through a common peer, in either start order, and notice when the other
// stops.
func TestCopiesNoticeEachOther(t *testing.T) {
	t.Parallel()
	key := testKey(t)
	hub, first := startHost(t, nil), startHost(t, withKey(key))
	claims(first, "author", 1)
	connect(t, first, hub)
	await(t, "the first to be known", func() bool { return hub.isMember(first.ID()) })
	if got := first.SeekCopies(t.Context()); len(got) != 0 {
		t.Fatalf("a node alone sees %+v", got)
	}
	second := openHost(t, withKey(key))
	claims(second, "author", 1)
	stop := run(t, second)
	connect(t, second, hub)
	for _, h := range []*Host{first, second} {
		await(t, "a copy to be noticed", func() bool { return len(h.Copies()) == 1 })
		if c := h.Copies()[0]; c.By != hub.ID() || !c.Speaks || c.Addr == "" {
			t.Errorf("noticed %+v", c)
		}
	}
	for _, test := range []struct {
		claim Claim
		want  bool
	}{{Claim{"somebody else", 1}, false}, {Claim{"author", 2}, true}, {Claim{"author", 0}, false}, {Claim{"author", 1}, true}} {
		second.SetClaim(func() Claim { return test.claim })
		if got := first.SeekCopies(t.Context()); len(got) != 1 || got[0].Speaks != test.want || got[0].Above != (test.claim.Rank == 2) {
			t.Errorf("of a copy that claims %+v: %+v", test.claim, got)
		}
	}
	stop()
	if err := second.Close(); err != nil {
		t.Error(err)
	}
	before := first.base.Network().ConnsToPeer(hub.ID())[0].ID()
	await(t, "the copy to be gone", func() bool { return len(first.SeekCopies(t.Context())) == 0 })
	await(t, "the hub to be met anew, which mixed the two up", func() bool {
		conns := first.base.Network().ConnsToPeer(hub.ID())
		return len(conns) == 1 && conns[0].ID() != before
	})
}

// slowCopies has a hub answer late over the connections that it has now. The channel tells of each question.
func slowCopies(hub *Host, by time.Duration) <-chan struct{} {
	asked, slow := make(chan struct{}, 100), hub.base.Network().Conns()
	hub.server.add(opCopies, maxObservationSize, func(ctx context.Context, from network.Conn, said []byte) ([]byte, error) {
		if slices.Contains(slow, from) {
			asked <- struct{}{}
			<-time.After(by)
		}
		return hub.handleCopies(ctx, from, said)
	})
	return asked
}

// settledCopy is a node that a hub knows, and that has asked it once.
func settledCopy(t *testing.T, key crypto.PrivKey) (hub, first *Host) {
	t.Helper()
	hub, first = startHost(t, nil), startHost(t, withKey(key))
	met := make(chan struct{}, 100)
	hub.server.add(opCopies, maxObservationSize, func(context.Context, network.Conn, []byte) ([]byte, error) {
		met <- struct{}{}
		return nil, nil
	})
	connect(t, first, hub)
	receive(t, "the question of who is met", met)
	await(t, "its answer", func() bool {
		first.copies.mu.Lock()
		defer first.copies.mu.Unlock()
		return len(first.copies.pending) == 0
	})
	return hub, first
}

// The first copy knows the second by the time that either of the second's queries returns.
func TestFirstCopyKnowsBeforeTheSecond(t *testing.T) {
	t.Parallel()
	key := testKey(t)
	hub, first := settledCopy(t, key)
	asked := slowCopies(hub, reverseQueryTimeout/10)
	second := startHost(t, withKey(key))
	connect(t, second, hub)
	receive(t, "the first to ask back", asked)
	await(t, "the second to see the first", func() bool { return len(second.SeekCopies(t.Context())) == 1 })
	if got := first.Copies(); len(got) != 1 {
		t.Errorf("the first sees %+v", got)
	}
}

// On a link too slow for a reverse query, the first copy detects the second shortly afterwards.
func TestFirstCopyOnASlowLink(t *testing.T) {
	t.Parallel()
	key := testKey(t)
	hub, first := settledCopy(t, key)
	slowCopies(hub, reverseQueryTimeout*3/2)
	connect(t, startHost(t, withKey(key)), hub)
	await(t, "the first to see the second", func() bool { return len(first.Copies()) == 1 })
}

// Simultaneous reverse queries do not deadlock.
func TestReverseQueriesDoNotDeadlock(t *testing.T) {
	t.Parallel()
	c, hub := newCopyTracker(), peer.ID("hub")
	mine, _ := c.nextReverseQuery(hub, newChallenge())
	if mine == nil {
		t.Fatal("nobody asks back")
	}
	if again, wait := c.nextReverseQuery(hub, newChallenge()); again != nil || wait == nil {
		t.Errorf("a second question: asks again %v, waits %v", again != nil, wait != nil)
	}
	theirs, _ := newCopyTracker().nextReverseQuery(hub, newChallenge())
	for whose, q := range map[string]*copyQuery{"its own": mine, "that of a copy": theirs} {
		if again, wait := c.nextReverseQuery(hub, q.challenge); again != nil || wait != nil {
			t.Errorf("%s question: asks again %v, waits %v", whose, again != nil, wait != nil)
		}
	}
}

// Stale connections, as after a network change or restart, are not mistaken for copies.
func TestOneNodeIsNoCopy(t *testing.T) {
	t.Parallel()
	key := testKey(t)
	hub, h := startHost(t, nil), openHost(t, withKey(key))
	stop := run(t, h)
	connect(t, h, hub)
	at := infoOf(hub).Addrs[0]
	road := h.base.Network().(interface {
		TransportForDialing(ma.Multiaddr) transport.Transport
	}).TransportForDialing(at)
	left, err := road.Dial(t.Context(), at, hub.ID()) // nobody serves this end
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { left.Close() })
	await(t, "two connections", func() bool { return len(hub.base.Network().ConnsToPeer(h.ID())) == 2 })
	if got := h.SeekCopies(t.Context()); len(got) != 0 {
		t.Errorf("a node with a connection left behind sees %+v", got)
	}
	stop()
	if err := h.Close(); err != nil {
		t.Error(err)
	}
	again := startHost(t, withKey(key))
	connect(t, again, hub)
	if got := again.SeekCopies(t.Context()); len(got) != 0 {
		t.Errorf("after a restart a node sees %+v", got)
	}
}

// A peer cannot forge a copy with its own key, by replaying the node's response, or by changing the instance ID. An
// older peer without the request does no harm.
func TestCopiesCannotBeMadeUp(t *testing.T) {
	t.Parallel()
	victim, liar := startHost(t, nil), startHost(t, nil)
	claims(victim, "author", 1)
	connect(t, victim, liar)
	await(t, "the liar to be known", func() bool { return victim.isMember(liar.ID()) })
	own := func(ctx context.Context, from network.Conn, said []byte) ([]byte, error) {
		return liar.requestOnConn(ctx, from, opInstance, said)
	}
	answered := make(chan struct{}, 100)
	for name, answer := range map[string]func(context.Context, network.Conn, []byte) ([]byte, error){
		"its own key": func(_ context.Context, _ network.Conn, said []byte) ([]byte, error) {
			a := instanceResponse{instance: newInstanceID()}
			var err error
			a.signature, err = liar.cfg.Key.Sign(a.signed("test", challenge(said)))
			return a.encode(), err
		},
		"the node's own answer": own,
		"that with another number": func(ctx context.Context, from network.Conn, said []byte) ([]byte, error) {
			b, err := own(ctx, from, said)
			if err == nil {
				b[0]++
			}
			return b, err
		},
		"nothing": func(context.Context, network.Conn, []byte) ([]byte, error) { return nil, ErrUnknownOp },
	} {
		liar.server.add(opCopies, maxObservationSize, func(ctx context.Context, from network.Conn, said []byte) ([]byte, error) {
			b, err := answer(ctx, from, said)
			answered <- struct{}{}
			if err != nil {
				return nil, err
			}
			a, err := readInstance(b)
			return encodeObservations([]observation{{"/ip4/192.0.2.1/tcp/1", a}}), err
		})
		if got := victim.SeekCopies(t.Context()); len(got) != 0 {
			t.Errorf("a copy is made of %s: %+v", name, got)
		}
		<-answered
	}
}

// Copies on a LAN find each other directly and forget a copy that stops.
func TestLANCopies(t *testing.T) {
	t.Parallel()
	key := testKey(t)
	h, other := openHost(t, withKey(key)), openHost(t, withKey(key))
	claims(h, "author", 1)
	claims(other, "author", 1)
	seen := lanCopyFinder{t.Context(), h}
	// An address as that of the loopback leads each of them to itself.
	seen.HandlePeerFound(peer.AddrInfo{ID: other.copies.alias(), Addrs: append(infoOf(h).Addrs, infoOf(other).Addrs...)})
	got := h.Copies()
	if len(got) != 1 || !got[0].Near || !got[0].Speaks {
		t.Fatalf("found %+v", got)
	}
	seen.HandlePeerFound(peer.AddrInfo{ID: h.copies.alias(), Addrs: infoOf(h).Addrs}) // as from before a restart
	if got := h.SeekCopies(t.Context()); len(got) != 1 {
		t.Errorf("with its own address: %+v", got)
	}
	if err := other.Close(); err != nil {
		t.Error(err)
	}
	if got := h.SeekCopies(t.Context()); len(got) != 0 {
		t.Errorf("after the copy has gone: %+v", got)
	}
}

// Several copies that run at once all notice all the others.
func TestSeveralCopies(t *testing.T) {
	t.Parallel()
	key, hub := testKey(t), startHost(t, nil)
	var all []*Host
	for range 3 {
		all = append(all, startHost(t, withKey(key)))
	}
	for _, h := range all {
		connect(t, h, hub)
	}
	for _, h := range all {
		await(t, "both others to be found", func() bool { return len(h.SeekCopies(t.Context())) == 2 })
	}
}

// A copy that misses the common peer's deadline once is still found by the same search.
func TestSlowCopyIsFound(t *testing.T) {
	t.Parallel()
	key := testKey(t)
	hub, first := settledCopy(t, key)
	var stalled sync.Map // the challenges that first has left unanswered
	first.server.add(opInstance, MaxAnswer, func(ctx context.Context, from network.Conn, req []byte) ([]byte, error) {
		if _, again := stalled.LoadOrStore(challenge(req), true); !again {
			<-t.Context().Done()
			return nil, ErrBusy
		}
		return first.handleInstance(ctx, from, req)
	})
	hub.server.add(opCopies, maxObservationSize, hub.handleCopies)
	second := startHost(t, withKey(key))
	connect(t, second, hub)
	await(t, "the hub to be known", func() bool { return second.isMember(hub.ID()) })
	if got := second.SeekCopies(t.Context()); len(got) != 1 {
		t.Errorf("found %+v, want one copy", got)
	}
}

// A canceled search does not forget a copy on the LAN.
func TestCanceledSearchKeepsLANCopy(t *testing.T) {
	t.Parallel()
	key := testKey(t)
	h, other := openHost(t, withKey(key)), openHost(t, withKey(key))
	await(t, "the copy to be found", func() bool { // mDNS repeats its answers too
		lanCopyFinder{t.Context(), h}.HandlePeerFound(peer.AddrInfo{ID: other.copies.alias(), Addrs: infoOf(other).Addrs})
		return len(h.Copies()) == 1
	})
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if got := h.SeekCopies(canceled); len(got) != 1 {
		t.Errorf("the canceled search found %+v, want one copy", got)
	}
	if got := h.SeekCopies(t.Context()); len(got) != 1 {
		t.Errorf("the next search found %+v, want one copy", got)
	}
}
