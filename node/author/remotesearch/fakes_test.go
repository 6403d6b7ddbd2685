package remotesearch

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/descriptions"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/reputation"
)

var discard = slog.New(slog.DiscardHandler)

// testLog is one version of the log of the same author. As an index, it finds all releases, even revoked ones.
type testLog struct {
	*ledger.Ledger
	author ledger.AuthorID
	hits   []index.Hit
	lag    api.LogLag
}

func keySet(n uint64) ledger.KeySet {
	return ledger.KeySet{
		Keys: []ledger.PublicKey{ledgertest.Key(n).Public()}, Threshold: 1,
		Next: []string{ledgertest.Key(n + 1).Public().Fingerprint()}, NextThreshold: 1,
	}
}

func newLog(t testing.TB, network string, statements ...ledger.Statement) *testLog {
	t.Helper()
	l, keys, key := &testLog{Ledger: ledger.New(ledger.NewMem(), network)}, keySet(1), ledgertest.Key(1)
	in := ledger.Inception{Network: network, Keys: keys.Keys, Threshold: 1, Next: keys.Next, NextThreshold: 1}
	var err error
	if l.author, err = l.Incept(t.Context(), in, key); err != nil {
		t.Fatal(err)
	}
	for _, s := range statements {
		if _, ok := s.(*ledger.Recover); ok {
			key = ledgertest.Key(2)
		}
		p, err := l.Append(t.Context(), l.author, []ledger.Key{key}, s)
		if err != nil {
			t.Fatal(err)
		}
		l.hits = append(l.hits, index.Hit{Record: index.Record{Author: l.author, Index: p.Index}, OtherTags: 999})
	}
	return l
}

func release(tag string, n int) *ledger.Release { return new(ledgertest.Release("app", tag, n)) }

func (l *testLog) Search(context.Context, index.Query) ([]index.Hit, int, error) {
	return l.hits, len(l.hits), nil
}

func (l *testLog) Rank(_ context.Context, _ index.Query, hits []index.Hit) ([]index.Hit, error) {
	return hits, nil
}

func (l *testLog) OfEntry(*ledger.Entry) *api.Block { return nil }

func (l *testLog) server() *Server {
	deps := ServerDeps{Ledger: l.Ledger, Index: l, Blocks: l, Lag: func() api.LogLag { return l.lag }}
	deps.Descriptions = descriptions.NewFinder(l.Ledger)
	deps.Excerpts = NewExcerpts(ServerConfig{}, ExcerptsDeps{}, discard)
	return NewServer(ServerConfig{FullIndex: true}, deps, discard)
}

// A fakePeer answers requests.
type fakePeer func(ctx context.Context, op string, req []byte) ([]byte, error)

func (l *testLog) peer() fakePeer {
	ops := l.server().Operations()
	return func(ctx context.Context, op string, req []byte) ([]byte, error) {
		i := slices.IndexFunc(ops, func(o peers.Operation) bool { return o.Name == op })
		return ops[i].Answer(ctx, "laptop", req)
	}
}

// slow returns a peer that delays the operations for which slow reports true.
func (p fakePeer) slow(d time.Duration, slow func(op string, req []byte) bool) fakePeer {
	return func(ctx context.Context, op string, req []byte) ([]byte, error) {
		if slow(op, req) && !retry.Sleep(ctx, d) {
			return nil, ctx.Err()
		}
		return p(ctx, op, req)
	}
}

func always(string, []byte) bool              { return true }
func isSearch(op string, _ []byte) bool       { return op == opSearch }
func isCrossCheck(op string, req []byte) bool { return op == opNewerHeads && string(req) != "{}" }

// answering returns a peer that gives a fixed response to the requests that match.
func (p fakePeer) answering(match func(string, []byte) bool, res []byte) fakePeer {
	return func(ctx context.Context, op string, req []byte) ([]byte, error) {
		if match(op, req) {
			return res, nil
		}
		return p(ctx, op, req)
	}
}

// laptop is a Client with its fake dependencies.
type laptop struct {
	*Client
	nodes           map[peer.ID]fakePeer
	dhtDelay        time.Duration
	quota           uint64
	revoked         uint64 // the index of an entry
	blocked, frozen bool
}

func newLaptop(nodes map[peer.ID]fakePeer) *laptop {
	l := &laptop{nodes: nodes}
	l.Client = NewClient(ClientDeps{
		Net:       l,
		Peers:     peers.New(peers.Deps{Reputation: reputation.New(reputation.Config{})}, discard),
		Ledger:    ledger.New(ledger.NewMem(), "public"),
		Validator: l,
		Quotas:    l,
	}, discard)
	return l
}

func (l *laptop) LacksEntries() bool            { return true }
func (l *laptop) IsFrozen(ledger.AuthorID) bool { return l.frozen }
func (l *laptop) IsMember(ledger.AuthorID) bool { return false }

func (l *laptop) MaxEntries(context.Context, *ledger.Proved) uint64 { return cmp.Or(l.quota, 8000) }
func (l *laptop) IsInUse(ledger.AuthorID) bool                      { return false }

func (l *laptop) ExpectHead(ledger.AuthorID, notices.Version, time.Duration) {}

func (l *laptop) VerdictOnCurrent(ctx context.Context, c ledger.Claim) ledger.Verdict {
	if l.blocked || c.Proved.Index == l.revoked {
		return ledger.Verdict{Reasons: []ledger.Reason{{Rule: "allowed"}}}
	}
	return l.deps.Ledger.Verdict(ctx, c)
}

func (l *laptop) Request(ctx context.Context, to peer.ID, op string, req []byte) ([]byte, error) {
	return l.nodes[to](ctx, op, req)
}

func (l *laptop) FindProviders(ctx context.Context, _ []byte, _ int) <-chan peer.AddrInfo {
	found := make(chan peer.AddrInfo, len(l.nodes))
	defer close(found)
	if retry.Sleep(ctx, l.dhtDelay) {
		for p := range l.nodes {
			found <- peer.AddrInfo{ID: p}
		}
	}
	return found
}

// wantEntries searches in a synctest bubble, and checks the log indexes of the results.
func (l *laptop) wantEntries(t *testing.T, want ...uint64) Outcome {
	t.Helper()
	start := time.Now()
	out := l.Search(t.Context(), index.Query{Text: "app"})
	var got []uint64
	for _, r := range out.Results {
		got = append(got, r.Entry.Index)
	}
	if took := time.Since(start); !slices.Equal(got, want) || took >= 2*time.Second {
		t.Errorf("found entries %v in %v, want %v within two seconds", got, took, want)
	}
	return out
}
