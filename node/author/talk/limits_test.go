package talk

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// docs/talk.md, "For authors": the inbox takes 100 private texts of strangers, and more from trusted people.
// One writer can fill only 20 places. A refused text waits on its writer's node until there is space.
func TestPrivateLimit(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name             string
		byOthers, byBob  int // texts in the inbox
		trusted, arrives bool
	}{
		{name: "100th text", byOthers: 99, arrives: true},
		{name: "101st text", byOthers: 100},
		{name: "101st text, trusted", byOthers: 100, trusted: true, arrives: true},
		{name: "writer's 20th text", byBob: 19, arrives: true},
		{name: "writer's 21st text", byBob: 20},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice, bob := w.node("alice"), w.node("bob")
			if tt.trusted {
				alice.trust("bob")
			}
			var last string
			for i := range tt.byOthers {
				last = w.node(fmt.Sprint("stranger", i%5)).say(api.SayRequest{Text: "earlier", Private: true})
			}
			for range tt.byBob {
				last = bob.say(api.SayRequest{Text: "earlier", Private: true})
			}
			id := bob.say(api.SayRequest{Text: "secret", Private: true})
			if got := slices.Contains(alice.threadIDs(), id); got != tt.arrives {
				t.Errorf("arrived = %t, want %t", got, tt.arrives)
			}
			alice.respond(last, api.ReplyRequest{Close: true})
			bob.runFor(time.Minute)
			if !slices.Contains(alice.threadIDs(), id) {
				t.Error("the text did not arrive after another one was deleted")
			}
		})
	}
}

func (n *testNode) threadIDs() (ids []string) {
	for _, th := range n.threads().Threads {
		ids = append(ids, th.ID)
	}
	return ids
}

// post appends count texts to the node's log, a second apart, and returns their IDs. They form one thread, or each
// starts its own.
func (n *testNode) post(count int, oneThread bool) (ids []string) {
	doc := ledger.TalkText{By: n.me.ID, Repo: string(n.me.ID) + "/app", Text: "text"}
	b := doc.Encode()
	_, err := n.public.Put(b)
	n.world.check(err)
	entry := ledger.Talk{Repo: doc.Repo, Size: int64(len(b)), Text: digest.FromBytes(b)}
	for i := range count {
		time.Sleep(time.Second)
		entry.At = time.Now().UTC()
		index, err := n.world.Append(n.me, entry.Attest())
		n.world.check(err)
		key := ledger.TalkPlace(n.me.ID, index)
		if oneThread && i == 0 {
			entry.Thread, entry.Reply = key, key
		}
		ids = append(ids, idOf(key))
	}
	return ids
}

// docs/talk.md, "Limits": a repository shows its newest 500 threads. Users still see older ones that they wrote in.
func TestThreadLimit(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, reader string
		shown        int
	}{
		{"public threads", "carol", 500},
		{"own threads", "alice", 501},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			ids := w.node("alice").post(501, false)
			slices.Reverse(ids)
			if got := w.node(tt.reader).threadIDs(); !slices.Equal(got, ids[:tt.shown]) {
				t.Errorf("got %d threads, want the newest %d in order", len(got), tt.shown)
			}
		})
	}
}

// docs/talk.md, "Limits": a thread shows its first text and the last 199.
func TestThreadLength(t *testing.T) {
	t.Parallel()
	for _, count := range []int{200, 201, 210} {
		run(t, fmt.Sprint(count, " texts"), func(t *testing.T, w *world) {
			ids := w.node("alice").post(count, true)
			var got []string
			for _, x := range w.node("carol").threads().Threads[0].Texts {
				got = append(got, x.ID)
			}
			if !slices.Equal(got, slices.Concat(ids[:1], ids[count-199:])) {
				t.Errorf("got %d texts, want the first and the last 199 in order", len(got))
			}
		})
	}
}

// docs/talk.md, "Limits": a node keeps 256 MiB of texts. Beyond that, the least trusted go first.
func TestStorageLimit(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		size int64 // of each rank's texts
		kept []int
	}{
		{"at the limit", 64 << 20, []int{rankOwn, rankTrusted, rankPublic, rankUntrusted}},
		{"strangers go first", 64<<20 + 1, []int{rankOwn, rankTrusted, rankPublic}},
		{"public texts go next", 128 << 20, []int{rankOwn, rankTrusted}},
		{"own texts always stay", 257 << 20, []int{rankOwn}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var boards []boardView
			for _, rank := range []int{rankPublic, rankUntrusted, rankOwn, rankTrusted} {
				th := threadView{messages: []message{{Talk: ledger.Talk{Size: tt.size}, rank: rank}}}
				boards = append(boards, boardView{threads: []threadView{th}})
			}
			var got []int
			for _, x := range withinQuota(boards) {
				got = append(got, x.rank)
			}
			if !slices.Equal(got, tt.kept) {
				t.Errorf("kept ranks %v, want %v", got, tt.kept)
			}
		})
	}
}
