package talk

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// docs/talk.md, "Who sees a text": until the author answers, only the author and those who trust the writer do.
func TestVisibility(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name           string
		writer, reader string
		answered       bool
		want           string
	}{
		{"by the author", "alice", "carol", false, "Q"},
		{"own text", "bob", "bob", false, "Q"},
		{"by a trusted writer", "bob", "friend", false, "Q"},
		{"to the author", "bob", "alice", false, "Q"},
		{"unanswered", "bob", "carol", false, ""},
		{"answered", "bob", "carol", true, "Q A"},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			w.node("friend").trust("bob")
			w.node(tt.reader).threads() // cache the empty board
			id := w.node(tt.writer).say(api.SayRequest{Text: "Q"})
			if tt.answered {
				w.node("alice").respond(id, api.ReplyRequest{Text: "A"})
			}
			if got := w.node(tt.reader).texts(); got != tt.want {
				t.Errorf("texts = %#v, want %#v", got, tt.want)
			}
		})
	}
}

// docs/talk.md, "Who sees a text": an answer publishes what the asker has written so far. Anyone else's text needs an
// answer to its own ID.
func TestAnswerPublishes(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		answered int // index of the text
		want     string
	}{
		{"thread", 0, "Q more A"},
		{"another writer's text", 2, "Q aside A"},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice, bob := w.node("alice"), w.node("bob")
			id := bob.say(api.SayRequest{Text: "Q"})
			bob.respond(id, api.ReplyRequest{Text: "more"})
			w.node("friend").trust("bob")
			w.node("friend").respond(id, api.ReplyRequest{Text: "aside"})
			alice.respond(alice.threads().Threads[0].Texts[tt.answered].ID, api.ReplyRequest{Text: "A"})
			bob.respond(id, api.ReplyRequest{Text: "later"})
			if got := w.node("carol").texts(); got != tt.want {
				t.Errorf("texts = %#v, want %#v", got, tt.want)
			}
		})
	}
}

// docs/talk.md, "For authors": --close deletes unanswered texts, --hide unpublishes a thread, and a new text of the
// author reopens it.
func TestModeration(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name           string
		actions        []api.ReplyRequest
		author, public string
		reply          error
	}{
		{"open", nil, "Q A more", "Q A", nil},
		{"closed", []api.ReplyRequest{{Close: true}}, "Q A", "Q A", api.ErrNoQuestions},
		{"hidden", []api.ReplyRequest{{Hide: true}}, "Q A", "", nil},
		{"reopened", []api.ReplyRequest{{Close: true}, {Hide: true}, {Text: "B"}}, "Q A more B", "Q A B", nil},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice, bob := w.node("alice"), w.node("bob")
			id := bob.say(api.SayRequest{Text: "Q"})
			alice.respond(id, api.ReplyRequest{Text: "A"})
			bob.respond(id, api.ReplyRequest{Text: "more"})
			w.node("carol").threads()
			for _, req := range tt.actions {
				alice.respond(id, req)
			}
			if got := alice.texts(); got != tt.author {
				t.Errorf("author's texts = %#v, want %#v", got, tt.author)
			}
			if got := w.node("carol").texts(); got != tt.public {
				t.Errorf("public texts = %#v, want %#v", got, tt.public)
			}
			if _, err := bob.Reply(t.Context(), id, api.ReplyRequest{Text: "again"}); !errors.Is(err, tt.reply) {
				t.Errorf("Reply: got %v, want %v", err, tt.reply)
			}
			if _, err := bob.Reply(t.Context(), id, api.ReplyRequest{Hide: true}); !errors.Is(err, api.ErrNotYours) {
				t.Errorf("hiding by the asker: got %v, want %v", err, api.ErrNotYours)
			}
		})
	}
}

// docs/talk.md, "For authors": the inbox takes 100 questions of strangers, those with the most vouches first, and all
// questions of trusted people.
func TestInboxLimit(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name                 string
		trusted              bool
		vouches, shown, more int
	}{
		{"stranger", false, 0, 0, 1},
		{"stranger with more vouches", false, 2, 1, 1},
		{"trusted", true, 0, 1, 0},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice, bob := w.node("alice"), w.node("bob")
			alice.vouches = map[ledger.AuthorID]int{bob.me.ID: tt.vouches}
			for i := range 100 {
				stranger := w.node(fmt.Sprint("stranger", i%5))
				alice.vouches[stranger.me.ID] = 1
				stranger.say(api.SayRequest{Text: "spam"})
			}
			if tt.trusted {
				alice.trust("bob")
			}
			bob.say(api.SayRequest{Text: "Q"})
			in, err := alice.Threads(t.Context(), api.TalkRequest{})
			w.check(err)
			shown := len(slices.DeleteFunc(in.Threads, func(th api.Thread) bool { return th.Texts[0].Name != "bob" }))
			if shown != tt.shown || in.More != tt.more {
				t.Errorf("got %d of bob's threads and %d left out, want %d and %d", shown, in.More, tt.shown, tt.more)
			}
		})
	}
}

func TestBoardCacheKeepsPinnedBoards(t *testing.T) {
	t.Parallel()
	c := newBoardCache()
	tracked, untracked := c.get("tracked"), c.get("untracked")
	c.pin("tracked")
	for i := range maxBoards {
		c.get(fmt.Sprint(i))
	}
	if c.get("tracked") != tracked {
		t.Error("the pinned board was evicted")
	}
	if c.get("untracked") == untracked {
		t.Error("the oldest board was not evicted")
	}
	if got := len(c.matching("")); got != maxBoards+1 {
		t.Errorf("got %d boards, want %d", got, maxBoards+1)
	}
}
