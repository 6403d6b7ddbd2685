package meeting

import (
	"context"
	"encoding/hex"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/internal/sentinel"
)

func TestKeysOf(t *testing.T) {
	t.Parallel()
	author, callers := KeysOf("public", "12D3KooW")
	// printf 'dockchain meeting 1\npublic\n12D3KooW\n' | sha1sum
	if got := hex.EncodeToString(author[:]); got != "3832dc907e8d60e938202e774ff2012cbeb23923" || callers[19] != author[19]^1 || [19]byte(callers[:]) != [19]byte(author[:]) {
		t.Errorf("got %s and %x", got, callers)
	}
}

// internet simulates eight DHT nodes, and homes whose routers let in packets from where they have recently sent one.
type internet struct {
	mu      sync.Mutex
	lists   map[listKey]map[netip.AddrPort]time.Time // when each address was announced
	silent  int                                      // DHT nodes that do not answer
	lying   int                                      // further ones that name random addresses
	isAimed bool                                     // the liars do so only under the keys of the meeting
	homes   map[netip.AddrPort]*home
	queries int
	stray   int // full knocks and dials that went to no home
}

// announcementLifetime is how long the strictest DHT nodes keep an announcement.
const announcementLifetime = 30 * time.Minute

type listKey struct {
	node netip.AddrPort
	key  Key
}

type home struct {
	*Service
	net    *internet
	addr   netip.AddrPort
	opened map[netip.AddrPort]time.Time
	knocks int // in full
}

func newInternet() *internet {
	return &internet{lists: map[listKey]map[netip.AddrPort]time.Time{}, homes: map[netip.AddrPort]*home{}}
}

func addrOf(subnet, host int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{11, byte(subnet), byte(host >> 8), byte(host)}), 4747)
}

func (n *internet) set(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
}

func (n *internet) newHome() *home {
	h := &home{net: n, opened: map[netip.AddrPort]time.Time{}}
	h.Service = New(Config{DHT: h, Knocker: h, MayDial: func(netip.AddrPort) bool { return true }, Log: slog.New(slog.DiscardHandler)})
	h.move()
	return h
}

func (h *home) move() {
	h.net.set(func() {
		h.addr = addrOf(1, len(h.net.homes))
		h.net.homes[h.addr] = h
	})
}

func (h *home) Lookup(ctx context.Context, key Key, heard func(netip.AddrPort, []netip.AddrPort)) (nodes []netip.AddrPort) {
	for i := range 8 {
		if answer, err := h.Ask(ctx, addrOf(0, i), key); err == nil {
			nodes = append(nodes, addrOf(0, i))
			heard(addrOf(0, i), answer.Peers)
		}
	}
	return nodes
}

func (h *home) Ask(_ context.Context, node netip.AddrPort, key Key) (answer Answer, err error) {
	time.Sleep(100 * time.Millisecond)
	authorKey, callersKey := KeysOf("", "author")
	isMeetingKey := key == authorKey || key == callersKey
	h.net.set(func() {
		h.net.queries++
		switch i := int(node.Addr().As4()[3]); {
		case i < h.net.silent:
			err = errors.New("no answer")
		case i < h.net.silent+h.net.lying && (isMeetingKey || !h.net.isAimed):
			for range 200 {
				answer.Peers = append(answer.Peers, addrOf(2, rand.IntN(1<<16)))
			}
		default:
			answer.SeenAs = h.addr
			for at, announced := range h.net.lists[listKey{node, key}] {
				if time.Since(announced) < announcementLifetime {
					answer.Peers = append(answer.Peers, at)
				}
			}
		}
	})
	return answer, err
}

func (h *home) Announce(ctx context.Context, node netip.AddrPort, key Key) error {
	_, err := h.Ask(ctx, node, key)
	h.net.set(func() {
		h.net.queries++
		list := listKey{node, key}
		if h.net.lists[list] == nil {
			h.net.lists[list] = map[netip.AddrPort]time.Time{}
		}
		h.net.lists[list][h.addr] = time.Now()
	})
	return err
}

// send returns the home that a packet reaches, or nil.
func (h *home) send(to netip.AddrPort, isShort bool) (reached *home, from netip.AddrPort) {
	h.net.set(func() {
		h.opened[to], from = time.Now(), h.addr
		switch other := h.net.homes[to]; {
		case isShort:
		case other == nil:
			h.net.stray++
		case other.addr == to && time.Since(other.opened[from]) < 30*time.Second:
			reached = other
		}
	})
	return reached, from
}

func (h *home) Knock(to netip.AddrPort, isShort bool) error {
	if !isShort {
		h.net.set(func() { h.knocks++ })
	}
	if other, from := h.send(to, isShort); other != nil {
		other.HandleKnock(from)
	}
	return nil
}

func (h *home) listen(t *testing.T) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.Listen(t.Context(), "author", func() bool { return true })
	}()
	t.Cleanup(func() { <-done })
	time.Sleep(time.Minute)
}

// call returns nil if it meets the author in time, and otherwise the last reported reason.
func (h *home) call(t *testing.T, timeout time.Duration) (reason error) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	err := h.Call(ctx, "author", func(_ context.Context, addrs []netip.AddrPort) error {
		for _, at := range addrs {
			if other, _ := h.send(at, false); other != nil {
				return nil
			}
		}
		return errors.New("no answer")
	}, func(err error) { reason = err })
	if err == nil {
		return nil
	}
	return reason
}

func TestCalls(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change  func(t *testing.T, author, caller *home)
		timeout time.Duration
		want    error
	}{
		"within one poll": {func(*testing.T, *home, *home) {}, pollInterval + time.Second, nil},
		"most DHT nodes have left": {func(_ *testing.T, author, _ *home) {
			author.net.set(func() { author.net.silent = 7 })
		}, pollInterval + 2*time.Second, nil},
		"the router has a new address": {func(_ *testing.T, author, _ *home) {
			author.move()
			time.Sleep(2 * pollInterval)
		}, 8 * (pollInterval + time.Second), nil},
		"a second call gets no full knock": {func(t *testing.T, author, caller *home) {
			if err := caller.call(t, time.Minute); err != nil {
				t.Error(err)
			}
			time.Sleep(10 * time.Minute)
			author.net.set(func() {
				if author.knocks != 1 {
					t.Errorf("%d full knocks", author.knocks)
				}
			})
		}, knockTimeout + time.Second, nil},
		"no DHT node answers": {func(_ *testing.T, author, _ *home) {
			author.net.set(func() { author.net.silent = 8 })
		}, time.Minute, sentinel.ErrDHTSilent},
		"the author is not listed": {func(_ *testing.T, author, _ *home) {
			author.net.set(func() { clear(author.net.lists) })
		}, time.Minute, sentinel.ErrAuthorNotListed},
		"no packet gets through": {func(_ *testing.T, author, _ *home) {
			author.net.set(func() { clear(author.net.homes) })
		}, time.Minute, sentinel.ErrRoutersBlock},
		"no packet gets through, and one of two DHT nodes invents peers": {func(_ *testing.T, author, _ *home) {
			author.net.set(func() {
				clear(author.net.homes)
				author.net.silent = 6
				author.net.lying = 1
			})
		}, time.Minute, sentinel.ErrRoutersBlock},
		"a DHT node invents peers": {func(_ *testing.T, author, _ *home) {
			author.net.set(func() { author.net.lying = 1 })
		}, 2*pollInterval + time.Second, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := newInternet()
				author, caller := net.newHome(), net.newHome()
				author.listen(t)
				tt.change(t, author, caller)
				if err := caller.call(t, tt.timeout); !errors.Is(err, tt.want) {
					t.Errorf("got %v, want %v", err, tt.want)
				}
			})
		})
	}
}

// DHT nodes forget announcements, so the author must renew hers in time.
func TestAuthorStaysListed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := newInternet()
		net.newHome().listen(t)
		for began := time.Now(); time.Since(began) < 3*time.Hour; time.Sleep(5 * time.Minute) {
			if err := net.newHome().call(t, 20*time.Second); err != nil {
				t.Fatalf("a call after %s: %v", time.Since(began).Round(time.Minute), err)
			}
		}
	})
}

func TestInventedPeersAreNoAuthor(t *testing.T) {
	t.Parallel()
	for _, lying := range []int{1, 8} {
		synctest.Test(t, func(t *testing.T) {
			net := newInternet()
			net.lying = lying
			if err := net.newHome().call(t, time.Minute); !errors.Is(err, sentinel.ErrAuthorNotListed) {
				t.Errorf("with %d liars: got %v, want %v", lying, err, sentinel.ErrAuthorNotListed)
			}
			if net.stray > 0 {
				t.Errorf("with %d liars: the caller dialled %d strangers, want none", lying, net.stray)
			}
		})
	}
}

// However much DHT nodes lie, an hour of listening and calling sends strangers a bounded number of packets.
func TestLiarsCauseFewPackets(t *testing.T) {
	t.Parallel()
	// These limits do not derive from the package's constants, so that raising one of those fails the test.
	const maxDials, maxKnocks = 80, 4200
	synctest.Test(t, func(t *testing.T) {
		net := newInternet()
		net.lying = 8
		net.isAimed = true
		_ = net.newHome().call(t, time.Hour)
		if net.stray == 0 || net.stray > maxDials {
			t.Errorf("a caller dialled %d strangers, want 1 to %d", net.stray, maxDials)
		}
		net.stray = 0
		net.newHome().listen(t)
		time.Sleep(time.Hour - time.Minute)
		net.set(func() {
			if net.stray == 0 || net.stray > maxKnocks {
				t.Errorf("the author knocked at %d strangers, want 1 to %d", net.stray, maxKnocks)
			}
		})
	})
}

// A query and its answer have about 460 bytes, and the author's searches for a server add 2 kB a minute.
func TestWaitingIsCheap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := newInternet()
		net.newHome().listen(t)
		time.Sleep(24 * time.Hour)
		net.set(func() {
			if month := 30 * (net.queries*460 + 24*60*2000); month > 320e6 {
				t.Errorf("%d queries a day make %d MB a month", net.queries, month/1e6)
			}
		})
	})
}
