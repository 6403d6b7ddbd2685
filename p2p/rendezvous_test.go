package p2p

import (
	"context"
	"encoding/hex"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

func TestRendezvous(t *testing.T) {
	t.Parallel()
	night := time.Date(2026, 12, 21, 23, 30, 0, 0, time.FixedZone("", 3600)) // 22:30 in UTC
	// printf 'dockchain rendezvous 1\npublic\n2026-12-21\n' | sha1sum
	if got := RendezvousOf("public", night); hex.EncodeToString(got[:]) != "80c918f28c1a0c855901c3354044fddb3e3f915e" {
		t.Errorf("%x", got)
	}
	if RendezvousOf("public", night) == RendezvousOf("other", night) || RendezvousOf("public", night) == RendezvousOf("public", night.Add(2*time.Hour)) {
		t.Error("other networks or days meet at the same place")
	}
}

func TestIsSafeToDial(t *testing.T) {
	t.Parallel()
	for s, want := range map[string]bool{
		"93.184.216.34:4747": true, "93.184.216.34:443": true, "93.184.216.34:1024": true, "[2606:4700::1]:4747": true, "11.0.0.1:65535": true,
		"93.184.216.34:0": false, "93.184.216.34:22": false, "93.184.216.34:80": false, "93.184.216.34:1023": false,
		"127.0.0.1:4747": false, "10.1.2.3:4747": false, "172.31.0.1:4747": false, "192.168.1.1:4747": false, "100.64.0.1:4747": false,
		"169.254.169.254:4747": false, "168.63.129.16:4747": false, "0.0.0.0:4747": false, "224.0.0.1:4747": false, "255.255.255.255:4747": false,
		"198.18.0.1:4747": false, "192.0.2.1:4747": false, "240.0.0.1:4747": false,
		"[::1]:4747": false, "[::]:4747": false, "[fe80::1]:4747": false, "[fe80::1%eth0]:4747": false, "[fd00::1]:4747": false, "[ff02::1]:4747": false,
		"[64:ff9b::a00:1]:4747": false, "[2002:a00:1::]:4747": false, "[2001:db8::1]:4747": false, "[::a00:1]:4747": false, "[2001::1]:4747": false,
	} {
		if got := isSafeToDial(netip.MustParseAddrPort(s)); got != want {
			t.Errorf("%s: %t", s, got)
		}
	}
	if isSafeToDial(netip.AddrPort{}) {
		t.Error("no address may be dialled")
	}
}

// world is a meeting place and what stands at its addresses.
type world struct {
	members atomic.Int64
	outages atomic.Int64
	waiting atomic.Bool // the node needs a server
	left    *signal
	fresh   bool // the node knows no peers to dial

	mu      sync.Mutex
	asked   []time.Time                  // guarded by mu; lookups
	told    map[Rendezvous]int           // guarded by mu; announcements by place
	visited map[netip.AddrPort]time.Time // guarded by mu
	knocks  []time.Time                  // guarded by mu
	now     int                          // guarded by mu; visits under way
	most    int                          // guarded by mu
	again   int                          // guarded by mu; visits to who had failed within a day
}

// seeker is one that finds the addresses given, at each of which visit is called.
func (w *world) seeker(port uint16, answer func() []netip.AddrPort, visit func(context.Context) error) *memberFinder {
	w.left, w.told, w.visited = newSignal(), map[Rendezvous]int{}, map[netip.AddrPort]time.Time{}
	return &memberFinder{
		network: "test", log: slog.New(slog.DiscardHandler),
		census:  func() census { return census{members: int(w.members.Load()), hasOutside: w.members.Load() > 0} },
		outages: w.outages.Load,
		state:   &searchState{wake: newSignal()}, needsServer: w.waiting.Load, searched: func() {},
		ports: func(time.Duration) publicPorts { return portsAt(port) }, lost: w.left.wait,
		knowsPeers:        func() bool { return !w.fresh },
		isSelfOrConnected: func(at netip.AddrPort) bool { return at == netip.MustParseAddrPort("11.9.9.9:4747") },
		find: func(_ context.Context, at Rendezvous, port uint16, heard func(netip.AddrPort)) error {
			w.mu.Lock()
			if port != 0 {
				w.told[at]++
				w.mu.Unlock()
				return nil
			}
			w.asked = append(w.asked, time.Now())
			w.mu.Unlock()
			for _, a := range answer() {
				heard(a)
			}
			return nil
		},
		dial: func(ctx context.Context, a ma.Multiaddr) error {
			defer w.enter(a)()
			return visit(ctx)
		},
	}
}

func (w *world) enter(a ma.Multiaddr) (leave func()) {
	addr, _ := manet.ToNetAddr(a)
	at := netip.MustParseAddrPort(addr.String())
	w.mu.Lock()
	defer w.mu.Unlock()
	if last, ok := w.visited[at]; ok && time.Since(last) < probeCooldown {
		w.again++
	}
	w.visited[at] = time.Now()
	w.knocks = append(w.knocks, time.Now())
	w.now++
	w.most = max(w.most, w.now)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.now--
	}
}

// start runs a seeker until the returned function is called.
func start(t *testing.T, f func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- f(ctx) }()
	return func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	}
}

// A node without peers starts lookups after five seconds and then backs off.
func TestLookupsBackOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, began := &world{}, time.Now()
		s := w.seeker(0, func() []netip.AddrPort { return nil }, nil)
		stop := start(t, s.run)
		time.Sleep(24 * time.Hour)
		stop()
		if first := w.asked[0].Sub(began); first != discoveryDelay {
			t.Errorf("asked first after %s", first)
		}
		if n := len(w.asked); n < 24 || n > 40 {
			t.Errorf("asked %d times in a day", n)
		}
		if last := w.asked[len(w.asked)-1].Sub(w.asked[len(w.asked)-2]); last != maxLookupInterval {
			t.Errorf("asks each %s at last", last)
		}
	})
}

// A node with no known peers waits only for mDNS before its first lookup.
func TestNewNodeAsksSoon(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, began := &world{fresh: true}, time.Now()
		s := w.seeker(0, func() []netip.AddrPort { return nil }, nil)
		stop := start(t, s.run)
		time.Sleep(discoveryDelayNoPeers + 1)
		stop()
		if len(w.asked) != 1 || w.asked[0].Sub(began) != discoveryDelayNoPeers {
			t.Errorf("asked at %v", w.asked)
		}
	})
}

// A node with an outside peer dials few bogus addresses, and none twice in a day.
func TestLiarsHaveFewDialled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, lies := &world{}, []netip.AddrPort{
			netip.MustParseAddrPort("11.9.9.9:4747"), netip.MustParseAddrPort("127.0.0.1:4747"), netip.MustParseAddrPort("11.0.0.1:0"), netip.MustParseAddrPort("11.0.0.1:25"),
		}
		w.members.Store(1)
		for i := range 5000 { // of 200 networks
			lies = append(lies, netip.AddrPortFrom(netip.AddrFrom4([4]byte{11, 1, byte(i % 200), byte(i / 200)}), 4747))
		}
		s := w.seeker(0, func() []netip.AddrPort { return lies }, func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() })
		stop := start(t, s.run)
		time.Sleep(3 * 24 * time.Hour)
		stop()
		for i, from := range w.knocks {
			n := 0
			for _, k := range w.knocks[i:] {
				if k.Sub(from) < time.Hour {
					n++
				}
			}
			if n > 64 {
				t.Fatalf("%d dials within an hour", n)
			}
		}
		first := slices.IndexFunc(w.knocks, func(k time.Time) bool { return !k.Before(w.asked[1]) })
		if w.most != maxConcurrentProbes || w.again != 0 || first > maxFound || len(w.knocks) < 2*64 {
			t.Errorf("%d dials, %d at once, %d of the first lookup, %d to who had failed", len(w.knocks), w.most, first, w.again)
		}
		for at := range w.visited {
			if at.Addr().As4()[1] != 1 {
				t.Errorf("dialled %s", at)
			}
		}
	})
}

// seen is when the node asked and dialled, while it runs.
func (w *world) seen() (asked, knocks []time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.asked), slices.Clone(w.knocks)
}

// An identified peer whose dial fails is retried a few times, since it may be the only member.
func TestMissedPeerIsDialledAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{}
		s := w.seeker(0, func() []netip.AddrPort { return []netip.AddrPort{netip.MustParseAddrPort("11.0.0.1:4747")} }, func(context.Context) error {
			return &peerDialError{context.DeadlineExceeded}
		})
		w.members.Store(1)
		defer start(t, s.run)()
		for _, passes := range []time.Duration{time.Minute, 10 * time.Hour} {
			time.Sleep(passes)
			if _, knocks := w.seen(); len(knocks) != maxMisses {
				t.Errorf("%d dials after %s more, want %d", len(knocks), passes, maxMisses)
			}
		}
	})
}

// Lookups stop with enough members and resume when they leave. A flapping peer does not cause constant lookups.
func TestMembersEndTheSearch(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &world{}
		s := w.seeker(0, func() []netip.AddrPort { return []netip.AddrPort{netip.MustParseAddrPort("11.0.0.1:4747")} }, func(context.Context) error {
			w.members.Store(minMembers)
			return nil
		})
		stop := start(t, s.run)
		time.Sleep(10 * time.Hour)
		if asked, knocks := w.seen(); len(asked) != 1 || len(knocks) != 1 {
			t.Errorf("%d lookups, %d dials", len(asked), len(knocks))
		}
		gone := time.Now()
		w.members.Store(0)
		w.outages.Add(1)
		w.left.broadcast()
		time.Sleep(time.Minute)
		if asked, _ := w.seen(); len(asked) != 2 || asked[1].Sub(gone) != discoveryDelay {
			t.Errorf("%d lookups", len(asked))
		}
		for range 24 * 60 {
			w.members.Store(0)
			w.outages.Add(1)
			w.left.broadcast()
			time.Sleep(30 * time.Second)
			w.members.Store(1)
			time.Sleep(30 * time.Second)
		}
		stop()
		if n := len(w.asked); n > 24*6*10 {
			t.Errorf("%d lookups in a day with one who comes and goes", n)
		}
	})
}

// Around midnight a node is announced for both days; one that nobody can dial never is.
func TestAnnouncedForTomorrow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, port := range []uint16{4747, 443, 25, 0} { // the clock starts at midnight in UTC
			w := &world{}
			s, today := w.seeker(port, nil, nil), time.Now()
			stop := start(t, s.announce)
			time.Sleep(24*time.Hour - time.Second)
			stop()
			now, next := w.told[RendezvousOf("test", today)], w.told[RendezvousOf("test", today.Add(24*time.Hour))]
			if want := 4 * 24; port >= 1024 || port == 443 {
				if now != want || next != want/4 {
					t.Errorf("port %d: announced %d times for today, %d for tomorrow", port, now, next)
				}
			} else if now+next != 0 {
				t.Errorf("port %d is announced", port)
			}
			time.Sleep(time.Second)
		}
	})
}
