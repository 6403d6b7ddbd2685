package notices

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
)

// A fakeNode is a Service with its view of the network. Its walks visit route, and then wait for a node that has left.
type fakeNode struct {
	*Service
	isFar             bool
	route             []*fakeNode   // nil stands for an earlier release
	hop               time.Duration // between two nodes of the route
	offers, penalties atomic.Int32
}

func (n *fakeNode) start(s *Store, kept ledger.AuthorID) *fakeNode {
	n.Service = New(time.Hour, Deps{
		Store:     s,
		Router:    n,
		Net:       n,
		Now:       time.Now,
		Kept:      func() map[ledger.AuthorID]bool { return map[ledger.AuthorID]bool{kept: true} },
		OnChange:  func(ledger.AuthorID) {},
		OnForgery: func(peer.ID) { n.penalties.Add(1) },
	}, slog.New(slog.DiscardHandler))
	return n
}

func (n *fakeNode) runFor(t *testing.T, d time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	n.Run(ctx)
}

func (n *fakeNode) IsClosest([]byte) bool { return !n.isFar }
func (*fakeNode) IsOutside(peer.ID) bool  { return true }
func (*fakeNode) ExpectsOutside() bool    { return false }
func (*fakeNode) Connected() []peer.ID    { return []peer.ID{"0"} }

func (n *fakeNode) Nearest([]byte, int) (all []peer.ID) {
	for i := range n.route {
		all = append(all, peer.ID(strconv.Itoa(i)))
	}
	return all
}

func (n *fakeNode) Walk(ctx context.Context, _ []byte, visit func(peer.ID, bool)) {
	for i := range n.route {
		visit(peer.ID(strconv.Itoa(i)), false)
		retry.Sleep(ctx, n.hop)
	}
	<-ctx.Done()
}

func (n *fakeNode) Request(ctx context.Context, to peer.ID, _ string, req []byte) ([]byte, error) {
	if q, _ := decodeRequest(req); q.Offer {
		n.offers.Add(1)
	}
	i, err := strconv.Atoi(string(to))
	if err != nil || n.route[i] == nil {
		return nil, errors.New("unknown operation")
	}
	return n.route[i].Handle(ctx, "sender", req)
}

// newCustodian returns a node with a revocation, and the log before it.
func newCustodian(t *testing.T) (*fakeNode, *history) {
	s := write(t, 100, "").open(&kv.Mem{})
	write(t, 1, "release:1 revoke:1").sendTo(s)
	return new(fakeNode).start(s, ""), write(t, 1, "release:1")
}

func TestLookupWaitsForACustodian(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		custodian, local := newCustodian(t)
		neighbour := (&fakeNode{isFar: true}).start(write(t, 200, "").open(&kv.Mem{}), "")
		for _, c := range []struct {
			name  string
			route []*fakeNode
			want  bool
			wait  time.Duration
		}{
			{"at once", []*fakeNode{custodian}, true, minQuiet},
			{"after a fast neighbour", []*fakeNode{neighbour, custodian}, true, time.Second + minQuiet},
			{"after an earlier release", []*fakeNode{nil, custodian}, true, time.Second + minQuiet},
			{"never", []*fakeNode{neighbour}, false, farQuiet},
		} {
			s, began := local.open(&kv.Mem{}), time.Now()
			n := (&fakeNode{route: c.route, hop: time.Second}).start(s, "")
			n.LookUp(local.author).Wait(t.Context())
			st, took := s.Status(local.author), time.Since(began)
			isPending, _ := s.Pending(local.author)
			if isPending != c.want || st.LookedUp.IsZero() == c.want || took != c.wait || n.penalties.Load() > 0 {
				t.Errorf("%s: revoked %v as of %v, after %v", c.name, isPending, st.LookedUp, took)
			}
			n.runFor(t, 0)
		}
	})
}

// After a restart, a node republishes what it was offered, and never what it has looked up.
func TestRepublishingIgnoresTrust(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		custodian, local := newCustodian(t)
		for i := range 8 {
			isTrusted, wasOffered, isFarNow := i&1 > 0, i&2 > 0, i&4 > 0
			var kept ledger.AuthorID
			if isTrusted {
				kept = local.author
			}
			records := &kv.Mem{}
			n := (&fakeNode{route: []*fakeNode{custodian}}).start(local.open(records), kept)
			if isTrusted {
				n.LookUp(local.author).Wait(t.Context())
			}
			if wasOffered {
				n.acceptOffer(t.Context(), "0", request{Author: local.author})
			}
			n.runFor(t, 0)
			n.isFar = isFarNow
			n.start(local.open(records), kept).runFor(t, 2*time.Hour)
			if got := n.offers.Load(); (got > 0) != wasOffered {
				t.Errorf("trusted %v, offered %v, far %v: %d offers", isTrusted, wasOffered, isFarNow, got)
			}
		}
	})
}

// A custodian makes one offer to a new node, and soon gives up on an earlier release. A mere lookup causes none.
func TestHandover(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		newcomer := new(fakeNode).start(write(t, 200, "").open(&kv.Mem{}), "")
		for _, c := range []struct {
			joins      *fakeNode
			hasCustody bool
			want       int32
		}{{newcomer, true, 1}, {nil, true, 1 + maxHandoverRetries}, {newcomer, false, 0}} {
			n, local := newCustodian(t)
			if c.hasCustody {
				n.takeCustody(local.author, true)
			}
			n.route = append(n.route, c.joins)
			n.runFor(t, 10*time.Minute)
			if got := n.offers.Load(); got != c.want {
				t.Errorf("%+v: %d offers", c, got)
			}
		}
	})
}
