package talk

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
)

// docs/talk.md, "For authors": --off and --elsewhere refuse questions until --on.
func TestQuestionsOff(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name     string
		settings []api.SayRequest
		want     error
	}{
		{"off", []api.SayRequest{{Off: true}}, api.ErrNoQuestions},
		{"elsewhere", []api.SayRequest{{Elsewhere: "https://example.org/issues"}}, api.ErrNoQuestions},
		{"on again", []api.SayRequest{{Off: true}, {On: true}}, nil},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			for _, req := range tt.settings {
				w.node("alice").say(req)
			}
			_, err := w.node("bob").Say(t.Context(), api.SayRequest{Repo: testRepo, Text: "Q"})
			if !errors.Is(err, tt.want) {
				t.Errorf("Say: got %v, want %v", err, tt.want)
			}
		})
	}
}

// docs/talk.md, "Delete or mute texts": --take-back deletes texts on every node, and --mute only on yours.
func TestTakeBackAndMute(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name         string
		takeBack     bool
		byCarol      []api.SayRequest
		alice, carol string
	}{
		{"taken back", true, nil, "A", "A"},
		{"muted", false, []api.SayRequest{{Mute: "bob"}}, "Q A", "A"},
		{"unmuted", false, []api.SayRequest{{Mute: "bob"}, {Unmute: "bob"}}, "Q A", "Q A"},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice, bob, carol := w.node("alice"), w.node("bob"), w.node("carol")
			id := bob.say(api.SayRequest{Text: "Q"})
			alice.respond(id, api.ReplyRequest{Text: "A"})
			carol.threads()
			if tt.takeBack {
				_, err := bob.TakeBack(t.Context(), id, api.Way{})
				w.check(err)
			}
			for _, req := range tt.byCarol {
				carol.say(req)
			}
			if got := alice.texts(); got != tt.alice {
				t.Errorf("alice's texts = %#v, want %#v", got, tt.alice)
			}
			if got := carol.texts(); got != tt.carol {
				t.Errorf("carol's texts = %#v, want %#v", got, tt.carol)
			}
		})
	}
}

// docs/talk.md, "Limits": you can write 20 texts a day (UTC) about a repository that is not yours.
func TestDailyLimit(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		writer string
		wait   time.Duration
		want   error
	}{
		{"same day", "bob", 59 * time.Minute, api.ErrNoQuestions},
		{"after midnight", "bob", time.Hour, nil},
		{"own repository", "alice", 0, nil},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			n := w.node(tt.writer)
			time.Sleep(23 * time.Hour)
			for range 20 {
				n.say(api.SayRequest{Text: "Q"})
			}
			time.Sleep(tt.wait)
			if _, err := n.Say(t.Context(), api.SayRequest{Repo: testRepo, Text: "Q"}); !errors.Is(err, tt.want) {
				t.Errorf("Say: got %v, want %v", err, tt.want)
			}
		})
	}
}

// docs/talk.md, "Limits": a text is UTF-8 of up to 16 KiB, without control characters or direction overrides.
func TestTextLimits(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		text string
		want error
	}{
		{"16 KiB", strings.Repeat("x", 16<<10), nil},
		{"too long", strings.Repeat("x", 16<<10+1), api.ErrBadRequest},
		{"Windows line ends", "a\r\nb", nil},
		{"not UTF-8", "\xff", api.ErrBadRequest},
		{"control character", "\x1b[31m", api.ErrBadRequest},
		{"direction override", "a\u202eb", api.ErrBadRequest},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			_, err := w.node("bob").Say(t.Context(), api.SayRequest{Repo: testRepo, Text: tt.text})
			if !errors.Is(err, tt.want) {
				t.Errorf("Say: got %v, want %v", err, tt.want)
			}
		})
	}
}

// docs/talk.md, on --private: the text goes into no log, and waits for a node that proves the author's key.
func TestPrivateDelivery(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name    string
		prepare func(alice *testNode)
		want    string
	}{
		{"online", func(*testNode) {}, "secret"},
		{"returns later", func(n *testNode) { n.offlineUntil = time.Now().Add(54 * time.Minute) }, "secret"},
		{"questions off", func(n *testNode) { n.say(api.SayRequest{Off: true}) }, "secret"},
		{"writer muted", func(n *testNode) { n.say(api.SayRequest{Mute: "bob"}) }, ""},
		{"wrong key", func(n *testNode) { n.me.Key = n.world.Named("carol").Key }, ""},
	} {
		run(t, tt.name, func(t *testing.T, w *world) {
			alice, bob, carol := w.node("alice"), w.node("bob"), w.node("carol")
			carol.trust("bob") // so she would see an entry in his log
			tt.prepare(alice)
			bob.say(api.SayRequest{Text: "secret", Private: true})
			bob.runFor(time.Hour)
			if got := alice.texts(); got != tt.want {
				t.Errorf("alice's texts = %#v, want %#v", got, tt.want)
			}
			if got := carol.texts(); got != "" {
				t.Errorf("carol's texts = %#v, want %#v", got, "")
			}
		})
	}
}
