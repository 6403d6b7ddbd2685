package docfetch

import (
	"context"
	_ "crypto/sha256" // for package digest
	_ "crypto/sha512"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/reputation"
)

const (
	content        = "document"
	slowDelay      = 2 * time.Second
	peerTimeout    = 3 * time.Second
	lookupInterval = 10 * time.Second
)

func newRequest() Request {
	return Request{
		Op:      "op",
		Body:    []byte("body"),
		Digest:  digest.FromString(content),
		Timeout: peerTimeout,
		Penalty: reputation.BrokenPromise,
	}
}

// fakeSwarm implements Network and Peers. A peer's ID determines how it responds.
type fakeSwarm struct {
	lookups [][]peer.ID // the results of successive lookups of any key

	mu        sync.Mutex
	requests  int
	penalties []reputation.Event
	rewarded  int64 // bytes
}

func (s *fakeSwarm) Request(ctx context.Context, p peer.ID, op string, body []byte) ([]byte, error) {
	s.mu.Lock()
	s.requests++
	s.mu.Unlock()
	switch {
	case op != "op" || string(body) != "body" || p == "empty":
		return nil, api.ErrNotFound
	case p == "corrupt":
		return []byte("DOCUMENT"), nil
	case p == "good", p == "slow" && retry.Sleep(ctx, slowDelay):
		return []byte(content), nil
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *fakeSwarm) EachPeer(ctx context.Context, _ []byte, f func(peer.ID), enough func() bool) {
	for _, found := range s.lookups {
		var wg sync.WaitGroup
		for _, p := range found {
			wg.Go(func() { f(p) })
		}
		wg.Wait()
		if enough() || !retry.Sleep(ctx, lookupInterval) {
			return
		}
	}
}

func (s *fakeSwarm) Penalize(_ peer.ID, what reputation.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.penalties = append(s.penalties, what)
}

func (s *fakeSwarm) Reward(_ peer.ID, bytes int64, _ time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rewarded += bytes
}

// Only the right bytes are returned and rewarded, and only wrong bytes are penalized.
func TestFrom(t *testing.T) {
	size, wrongSize := int64(len(content)), int64(-1)
	reward := func(r *Request) { r.Reward = true }
	for _, tt := range []struct {
		name     string
		peer     peer.ID
		edit     func(*Request)
		err      error
		rewarded int64
	}{
		{"rewarded", "good", reward, nil, size},
		{"right size", "good", func(r *Request) { r.Size = &size }, nil, 0},
		{"SHA-512", "good", func(r *Request) { r.Digest = digest.SHA512.FromString(content) }, nil, 0},
		{"no timeout", "slow", func(r *Request) { r.Timeout = 0 }, nil, 0},
		{"wrong size", "good", func(r *Request) { r.Size = &wrongSize }, api.ErrMalformed, 0},
		{"invalid digest", "good", func(r *Request) { r.Digest = "x" }, api.ErrMalformed, 0},
		{"wrong bytes", "corrupt", reward, api.ErrMalformed, 0},
		{"not found", "empty", reward, api.ErrNotFound, 0},
		{"timeout", "silent", reward, context.DeadlineExceeded, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, req := &fakeSwarm{}, newRequest()
				tt.edit(&req)
				doc, err := New(s, s).From(t.Context(), tt.peer, req)
				if !errors.Is(err, tt.err) || (doc.Data != nil) != (err == nil) {
					t.Errorf("From = %q, %v; want error %v", doc.Data, err, tt.err)
				}
				var want []reputation.Event
				if errors.Is(tt.err, api.ErrMalformed) {
					want = append(want, req.Penalty)
				}
				if !slices.Equal(s.penalties, want) || s.rewarded != tt.rewarded {
					t.Errorf("penalties %v, reward %d; want %v, %d", s.penalties, s.rewarded, want, tt.rewarded)
				}
			})
		})
	}
}

// An outcome summarizes a fetch from several peers.
type outcome struct {
	sender   string // empty if the fetch failed
	requests int
	elapsed  time.Duration
}

// check runs fetch with a fake clock and compares its outcome with want.
func (s *fakeSwarm) check(t *testing.T, want outcome, fetch func(context.Context, Fetcher) (Document, error)) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		doc, err := fetch(t.Context(), New(s, s))
		if got := (outcome{string(doc.Peer), s.requests, time.Since(start)}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		wantData, wantErr := content, error(nil)
		if want.sender == "" {
			wantData, wantErr = "", ErrNoHolder
		}
		if string(doc.Data) != wantData || !errors.Is(err, wantErr) {
			t.Errorf("got %q, %v; want %q, %v", doc.Data, err, wantData, wantErr)
		}
	})
}

func TestSearch(t *testing.T) {
	lateHolder := [][]peer.ID{nil, {"empty"}, {"empty", "good"}, {"good"}}
	for _, tt := range []struct {
		name    string
		mode    SearchMode
		keys    int
		lookups [][]peer.ID
		want    outcome
	}{
		{"first valid response", Once, 1, [][]peer.ID{{"silent", "corrupt", "slow"}}, outcome{"slow", 3, slowDelay}},
		{"one request for two keys", Once, 2, [][]peer.ID{{"empty"}}, outcome{"", 1, 0}},
		{"no keys", Once, 0, [][]peer.ID{{"good"}}, outcome{}},
		{"Once", Once, 1, lateHolder, outcome{}},
		{"UntilAsked", UntilAsked, 1, lateHolder, outcome{"", 1, lookupInterval}},
		{"UntilFound", UntilFound, 1, lateHolder, outcome{"good", 3, 2 * lookupInterval}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := &fakeSwarm{lookups: tt.lookups}
			s.check(t, tt.want, func(ctx context.Context, f Fetcher) (Document, error) {
				return f.Search(ctx, newRequest(), tt.mode, make([][]byte, tt.keys)...)
			})
		})
	}
}
