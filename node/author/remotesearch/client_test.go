package remotesearch

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func inBubble(t *testing.T, name string, f func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, f) })
}

// uncheckedProof proves the state of release("1", 0) at entry 1, even if that state is "revoked".
func uncheckedProof(t *testing.T, l *testLog) json.RawMessage {
	t.Helper()
	log, err := l.ProveSigned(t.Context(), l.author, release("1", 0).Image.Digest, 1)
	if err != nil {
		t.Fatal(err)
	}
	var signed struct{ Logs []json.RawMessage }
	if err := json.Unmarshal((&ledger.Signed{Logs: []ledger.SignedLog{*log}}).Encode(), &signed); err != nil {
		t.Fatal(err)
	}
	return signed.Logs[0]
}

func TestThreatLyingIndexNode(t *testing.T) {
	t.Parallel()
	first := release("1", 0)
	good := wireResult{Proof: uncheckedProof(t, newLog(t, "public", first))}
	with := func(proof []byte) []byte {
		return peers.Encode(searchResponse{Results: []wireResult{good, {Proof: proof}}})
	}
	for name, res := range map[string][]byte{
		"garbage":       []byte("<html>"),
		"no proof":      with([]byte("null")),
		"altered":       with(bytes.Replace(good.Proof, []byte(`\n2\n`), []byte(`\n3\n`), 1)),
		"revoked":       with(uncheckedProof(t, newLog(t, "public", first, &ledger.Revoke{Repo: "app", Tag: "1"}))),
		"superseded":    with(uncheckedProof(t, newLog(t, "public", first, release("1", 1)))),
		"other network": with(uncheckedProof(t, newLog(t, "other", first))),
		"flood":         peers.Encode(searchResponse{Results: slices.Repeat([]wireResult{good}, minResults+1)}),
	} {
		inBubble(t, name, func(t *testing.T) {
			honest := newLog(t, "public", first).peer()
			l := newLaptop(map[peer.ID]fakePeer{"honest": honest, "liar": honest.answering(isSearch, res)})
			if out := l.wantEntries(t, 1); out.Asked != 2 || !slices.Equal(out.Answered, []peer.ID{"honest"}) {
				t.Errorf("outcome: %+v", out)
			}
			if score := l.deps.Peers.PeerScore; score("liar") >= 0 || score("honest") < 0 {
				t.Errorf("scores: liar %v, honest %v", score("liar"), score("honest"))
			}
			// The liar gets no further query, although the others are slower.
			l.nodes["b"], l.nodes["c"] = honest.slow(handicap/2, always), honest.slow(handicap/2, always)
			l.wantEntries(t, 1, 1, 1)
		})
	}
}

func TestThreatLyingIndexNodeCannotHideOthersResults(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := newLog(t, "public", release("1", 0))
		head, err := log.Prove(t.Context(), log.author, 1)
		if err != nil {
			t.Fatal(err)
		}
		head.Checkpoint = bytes.Replace(head.Checkpoint, []byte("\n2\n"), []byte("\n9\n"), 1)
		forged := peers.Encode(headsResponse{Heads: []json.RawMessage{head.Encode()}})
		liar := newLog(t, "public").peer().answering(isCrossCheck, forged)
		l := newLaptop(map[peer.ID]fakePeer{"honest": log.peer(), "liar": liar})
		l.wantEntries(t, 1)
		if l.deps.Peers.PeerScore("liar") >= 0 {
			t.Error("a forged head costs no reputation")
		}
	})
}

func TestThreatReplayedResult(t *testing.T) {
	t.Parallel()
	type log = []ledger.Statement
	first := release("1", 0)
	for name, tt := range map[string]struct {
		replayed, current log
		want              []uint64
	}{
		"revoked":    {log{first}, log{first, &ledger.Revoke{Repo: "app", Tag: "1"}}, nil},
		"superseded": {log{first}, log{first, release("1", 1)}, []uint64{2}},
		"a thief's longer log": {
			log{first, release("2", 0), release("3", 0)},
			log{first, &ledger.Recover{KeySet: keySet(2), VoidFrom: 1}},
			nil,
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			current := newLog(t, "public", tt.current...)
			l := newLaptop(map[peer.ID]fakePeer{
				"honest":   current.peer().slow(100*time.Millisecond, always),
				"replayer": newLog(t, "public", tt.replayed...).peer().slow(answerTimeout-1, isSearch),
			})
			if out := l.wantEntries(t, tt.want...); len(out.Answered) != 2 {
				t.Errorf("answered: %v", out.Answered)
			}
			l.nodes["honest"] = l.nodes["replayer"]
			l.wantEntries(t) // the newest head is remembered
			if got := l.MinLogSize(current.author); got != 3 {
				t.Errorf("a fetch needs %d entries, want 3", got)
			}
			l.deps.Ledger = current.Ledger
			if got := l.MinLogSize(current.author); got != 0 {
				t.Errorf("MinLogSize of a current log = %d", got)
			}
		})
	}
}

func TestThreatHangingIndexNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		empty := newLog(t, "public").peer()
		l := newLaptop(map[peer.ID]fakePeer{
			"honest":      newLog(t, "public", release("1", 0)).peer().slow(100*time.Millisecond, always),
			"search":      empty.slow(time.Hour, isSearch),
			"cross-check": empty.slow(time.Hour, isCrossCheck),
		})
		for i := range 20 { // nodes that have left take no place among the three
			l.nodes[peer.ID(rune('a'+i))] = empty.slow(time.Hour, always)
		}
		l.wantEntries(t, 1)
		if l.deps.Peers.PeerScore("search") >= 0 {
			t.Error("hanging costs no reputation")
		}
	})
}

func TestResultsOutlastAFailedRequestForTexts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		honest, asked := newLog(t, "public", release("1", 0)).peer(), 0
		l := newLaptop(map[peer.ID]fakePeer{"index": func(ctx context.Context, op string, req []byte) ([]byte, error) {
			if op != opTexts {
				return honest(ctx, op, req)
			}
			asked++
			return nil, io.ErrUnexpectedEOF
		}})
		out := l.Search(t.Context(), index.Query{Text: "database"})
		if score := l.deps.Peers.PeerScore("index"); asked != 1 || len(out.Results) != 1 || score < 0 {
			t.Errorf("after %d requests for texts: %d results, and the score %v", asked, len(out.Results), score)
		}
	})
}

func TestOnlyThreeNodesGetTheQuery(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newLog(t, "public", release("1", 0)).peer()
		out := newLaptop(map[peer.ID]fakePeer{"a": p, "b": p, "c": p, "d": p, "e": p}).wantEntries(t, 1, 1, 1)
		if out.Asked != 3 || out.Results[0].OtherTags != 0 {
			t.Errorf("got %+v, want 3 asked, and no more tags than the log has entries", out)
		}
	})
}

func TestLocalKnowledgeApplies(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]func(*laptop, *testLog){
		"blocked":    func(l *laptop, _ *testLog) { l.blocked = true },
		"frozen":     func(l *laptop, _ *testLog) { l.frozen = true },
		"no member":  func(l *laptop, _ *testLog) { l.deps.Members = l },
		"log stored": func(l *laptop, log *testLog) { l.deps.Ledger = log.Ledger },
	} {
		inBubble(t, name, func(t *testing.T) {
			log := newLog(t, "public", release("1", 0))
			l := newLaptop(map[peer.ID]fakePeer{"a": log.peer()})
			set(l, log)
			if out := l.wantEntries(t); len(out.Answered) != 1 || l.deps.Peers.PeerScore("a") < 0 {
				t.Errorf("the index node is blamed: %+v", out)
			}
		})
	}
}

func TestSlowDHTIsSearchedInTheBackground(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := newLog(t, "public", release("1", 0))
		joins := time.Now().Add(time.Hour)
		isAway := func(string, []byte) bool { return time.Now().Before(joins) }
		l := newLaptop(map[peer.ID]fakePeer{"a": log.peer().slow(time.Hour, isAway)})
		l.dhtDelay = 5 * time.Second
		go l.Run(t.Context())
		time.Sleep(time.Hour)
		l.wantEntries(t)
		time.Sleep(discoverPause)
		l.wantEntries(t, 1)
	})
}
