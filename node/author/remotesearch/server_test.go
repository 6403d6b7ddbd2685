package remotesearch

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const oneResult = `{"text":"app","limit":1}`

func TestThreatQueryFloodFromOnePeer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newLog(t, "public").server()
		search := func(from peer.ID, want error) {
			t.Helper()
			if _, err := s.handleSearch(t.Context(), from, []byte(oneResult)); !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
		}
		for range peerBurst {
			search("flooder", nil)
		}
		search("flooder", sentinel.ErrPeerBusy)
		search("other", nil)
		time.Sleep(time.Second)
		search("flooder", nil)
		if diff := cmp.Diff(map[string]uint64{"admitted": peerBurst + 2, "refused": 1}, s.Requests()); diff != "" {
			t.Error(diff)
		}
	})
}

func TestThreatQueryFloodFromManyPeers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter()
		acquire := func(from peer.ID, want error) func() {
			t.Helper()
			release, err := l.acquire(t.Context(), from)
			if !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
			return release
		}
		acquire("a", nil)
		release := acquire("a", nil)
		acquire("a", sentinel.ErrPeerBusy)
		acquire("b", nil)
		acquire("c", nil)
		acquire("d", sentinel.ErrPeerBusy)
		acquire("d", sentinel.ErrPeerBusy)
		time.AfterFunc(queueTimeout/2, release)
		acquire("d", nil)
	})
}

func TestOrdinaryNodeAnswersNoSearch(t *testing.T) {
	t.Parallel()
	s := NewServer(ServerConfig{}, ServerDeps{}, discard)
	s.Announce(t.Context())
	for _, op := range s.Operations() {
		_, err := op.Answer(t.Context(), "a", []byte("{}"))
		if op.Name != opExcerpt && op.Name != opTexts && !errors.Is(err, api.ErrNotFound) {
			t.Errorf("%s: %v", op.Name, err)
		}
	}
}

func TestRebuildingNodeGetsNoQuery(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := newLog(t, "public", release("1", 0))
		log.lag.Total = 1
		if out := newLaptop(map[peer.ID]fakePeer{"a": log.peer()}).wantEntries(t); out.Asked != 0 {
			t.Errorf("outcome: %+v", out)
		}
	})
}

func TestTruncatedAnswerSaysSo(t *testing.T) {
	t.Parallel()
	s := newLog(t, "public", release("1", 0), release("2", 0)).server()
	for limit, due := range map[int]time.Time{1: time.Now().Add(time.Hour), 2: {}} {
		res, err := s.search(t.Context(), index.Query{Limit: limit}, due)
		if err != nil || len(res.Results) != 1 || !res.More {
			t.Errorf("limit %d: %d results, more %v, %v", limit, len(res.Results), res.More, err)
		}
	}
}

func TestRequestHasTheFiltersButNoTrust(t *testing.T) {
	t.Parallel()
	want := index.Query{
		Text: "a <b>", Author: "c", Repo: "d", Tag: "e", Platform: "f", Digest: "g", Infohash: "h",
		Labels: map[string]string{"i": "j"}, Group: true, Limit: maxResults,
	}
	q := want
	q.Authors, q.Among, q.Offset = []ledger.AuthorID{"friend"}, &index.Among{Names: []string{"mine"}}, 7
	got, err := decodeSearchRequest(peers.Encode(newSearchRequest(q)))
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

// A request gets a bounded answer or is malformed. No answer makes the client accept an entry that was not signed.
func FuzzWire(f *testing.F) {
	log := newLog(f, "public", release("1", 0))
	heads := fmt.Sprintf(`{"logs":[{"author":%q,"key_changes":0,"size":1}]}`, log.author)
	texts := fmt.Sprintf(`{"releases":[{"author":%q,"entry":1}]}`, log.author)
	for op, req := range map[string]string{opSearch: oneResult, opNewerHeads: heads, opTexts: texts} {
		res, _ := log.peer()(f.Context(), op, []byte(req))
		f.Add([]byte(req))
		f.Add(res)
	}
	f.Add([]byte(`{"limit":-1}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		s := log.server()
		check := func(res []byte, err error) {
			if len(res) > maxResponse || err != nil && !errors.Is(err, api.ErrMalformed) && !errors.Is(err, sentinel.ErrPeerBusy) {
				t.Errorf("%d bytes, %v", len(res), err)
			}
		}
		check(s.handleSearch(t.Context(), "a", b))
		check(s.handleNewerHeads(t.Context(), "a", b))
		check(s.handleTexts(t.Context(), "a", b))

		l := newLaptop(map[peer.ID]fakePeer{"a": log.peer().answering(always, b)})
		a, _ := l.ask(t.Context(), "a", index.Query{})
		for _, r := range a.results {
			if diff := cmp.Diff(release("1", 0).Image, r.Entry.Release.Image); diff != "" {
				t.Error(diff)
			}
		}
		_ = l.addTexts(t.Context(), "a", a.results)
		_ = l.askNewerHeads(t.Context(), "a", map[ledger.AuthorID]bool{log.author: true})
		if size := l.MinLogSize(log.author); size > 2 {
			t.Errorf("accepted a head of size %d", size)
		}
	})
}
