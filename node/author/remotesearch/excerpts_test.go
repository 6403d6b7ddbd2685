package remotesearch

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// floodedQuotas refuses entries of one log all the time.
type floodedQuotas struct {
	author ledger.AuthorID
	free   int64
}

func (q floodedQuotas) FreeBytes() int64 { return q.free }

func (q floodedQuotas) Oversized() map[ledger.AuthorID]time.Time {
	return map[ledger.AuthorID]time.Time{q.author: time.Now()}
}

// newExcerpts returns the excerpts of an index node that stores part, after one refresh.
func newExcerpts(t *testing.T, part *testLog, free int64, sources map[peer.ID]fakePeer) *Excerpts {
	l := newLaptop(sources)
	l.deps.Ledger = part.Ledger
	x := NewExcerpts(ServerConfig{FullIndex: true}, ExcerptsDeps{
		Client:  l.Client,
		Records: &kv.Mem{},
		Quotas:  floodedQuotas{part.author, free},
		Sources: func(context.Context, ledger.AuthorID, int) iter.Seq[peer.ID] {
			return slices.Values(slices.Sorted(maps.Keys(sources)))
		},
	}, discard)
	t.Cleanup(x.closeIndex)
	if err := newRefresher(x).refreshNext(t.Context()); err != nil {
		t.Fatal(err)
	}
	return x
}

func (l *testLog) excerpt(t testing.TB) wireExcerpt {
	v, _ := storedVersion(l.Ledger, l.author)
	x, err := l.server().buildExcerpt(t.Context(), logVersion{l.author, v})
	if err != nil {
		t.Fatal(err)
	}
	return x.wire
}

func TestExcerptFitsIntoOneResponse(t *testing.T) {
	t.Parallel()
	var releases []ledger.Statement
	for n := range maxExcerptProofs {
		releases = append(releases, release(fmt.Sprint(n), n))
	}
	log := newLog(t, "public", releases...)
	log.hits = log.hits[:1] // the best tag is the oldest
	x, err := newLaptop(nil).decodeExcerpt(t.Context(), log.author, peers.Encode(log.excerpt(t)))
	if err != nil {
		t.Fatal(err)
	}
	if best, next := x.results[0].Entry.Index, x.results[1].Entry.Index; best != 1 || next != maxExcerptProofs {
		t.Errorf("the excerpt begins with the entries %d and %d", best, next)
	}
	t.Log(len(x.results), "proofs")
}

func TestExcerptsAreVerifiedAndBounded(t *testing.T) {
	t.Parallel()
	for free, want := range map[int64]int{maxResponse: 1, 1000: 0} {
		t.Run(fmt.Sprint(free, " bytes free"), func(t *testing.T) {
			part := newLog(t, "public", release("latest", 0))
			whole := newLog(t, "public", release("latest", 0), release("latest", 1))
			head, honest := whole.excerpt(t).Head, whole.peer()
			x := newExcerpts(t, part, free, map[peer.ID]fakePeer{
				"1 replays":   honest.answering(always, peers.Encode(wireExcerpt{head, part.excerpt(t).Proofs})),
				"2 omits":     honest.answering(always, peers.Encode(wireExcerpt{Head: head})),
				"3 is honest": honest,
			})
			found, _, err := x.Search(t.Context(), index.Query{Text: "app"})
			if err != nil || len(found) != want || want > 0 && found[0].Entry.Index != 2 {
				t.Errorf("found %+v, %v", found, err)
			}
		})
	}
}

func TestSavedExcerptGainsTheTextsOfARevokedTag(t *testing.T) {
	t.Parallel()
	first, second, revocation := release("1", 0), release("2", 1), &ledger.Revoke{Repo: "app", Tag: "1"}
	first.Description, second.Description = "walrus", ""
	part, whole := newLog(t, "public", first, revocation), newLog(t, "public", first, revocation, second)
	sendsNoTexts := whole.peer().answering(func(op string, _ []byte) bool { return op == opTexts }, []byte("{}"))
	sources := map[peer.ID]fakePeer{"author": sendsNoTexts}
	x := newExcerpts(t, part, maxResponse, sources)
	wantFound := func(want int) {
		t.Helper()
		if found, _, err := x.Search(t.Context(), index.Query{Text: "walrus"}); err != nil || len(found) != want {
			t.Errorf("found %d releases, want %d (%v)", len(found), want, err)
		}
	}
	wantFound(0)
	sources["author"] = whole.peer()
	if err := newRefresher(x).refreshNext(t.Context()); err != nil { // as after a restart
		t.Fatal(err)
	}
	wantFound(1)
}

func TestOldPartOfOversizedLogIsMarked(t *testing.T) {
	t.Parallel()
	part, whole := newLog(t, "public", release("1", 0)), newLog(t, "public", release("1", 0), release("1", 1))
	s := part.server()
	s.deps.Excerpts = newExcerpts(t, part, maxResponse, map[peer.ID]fakePeer{"author": whole.peer()})
	res, err := s.handleSearch(t.Context(), "laptop", []byte(`{"text":"old","limit":50}`))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		l := newLaptop(map[peer.ID]fakePeer{"index": part.peer().answering(isSearch, res)})
		if out := l.wantEntries(t, 2, 1); out.Results[0].IsBehind || !out.Results[1].IsBehind {
			t.Errorf("found %+v", out.Results)
		}
		l = newLaptop(map[peer.ID]fakePeer{"index": l.nodes["index"], "whole": whole.peer()})
		l.wantEntries(t, 2, 2) // the old entry could be a replay
		l.quota = 2
		l.wantEntries(t, 2, 1, 2)
	})
}

func TestOldPartIsSentAfterARevocationInTheExcerpt(t *testing.T) {
	t.Parallel()
	first := release("1", 0)
	part, whole := newLog(t, "public", first), newLog(t, "public", first, release("2", 1), release("3", 2))
	for revoked := uint64(1); revoked <= 3; revoked++ {
		s := part.server()
		s.deps.Excerpts = newExcerpts(t, part, maxResponse, map[peer.ID]fakePeer{"author": whole.peer()})
		s.deps.Excerpts.deps.Client.deps.Validator.(*laptop).revoked = revoked
		p := prover{server: s, hasSent: map[ledger.AuthorID]bool{}}
		if proofs := p.proofsOf(t.Context(), part.hits[0]); len(proofs) != 2 {
			t.Errorf("without entry %d, there are %d proofs", revoked, len(proofs))
		}
	}
}

func TestRefreshesOfOneLogAreLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		count := func(context.Context, string, []byte) ([]byte, error) {
			requests.Add(1)
			return []byte("{}"), nil
		}
		go newExcerpts(t, newLog(t, "public"), maxResponse, map[peer.ID]fakePeer{"author": count}).Run(t.Context())
		time.Sleep(time.Hour)
		if n, want := requests.Load(), refreshBurst+int32(time.Hour/refreshInterval); n != want {
			t.Errorf("%d requests in an hour, want %d", n, want)
		}
	})
}

func FuzzExcerpt(f *testing.F) {
	log := newLog(f, "public", release("1", 0))
	f.Add(peers.Encode(excerptRequest{logVersion: logVersion{Author: log.author}}))
	f.Add(peers.Encode(log.excerpt(f)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if res, _ := log.server().handleExcerpt(t.Context(), "a", b); len(res) > maxResponse {
			t.Errorf("a response of %d bytes", len(res))
		}
		if x, _ := newLaptop(nil).decodeExcerpt(t.Context(), log.author, b); x != nil && len(x.results) > 1 {
			t.Errorf("invented results: %+v", x.results)
		}
	})
}
