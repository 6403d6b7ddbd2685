//go:build e2e

package authors

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// talkers know alice, who has published app:1.0.
func talkers(t *testing.T, names ...string) []shellUser {
	all := acquainted(t, testnet.New(t, len(names)+1).Start().Connect().AwaitPeers(len(names)), append([]string{"alice"}, names...)...)
	p := all[0].Publish("app:1.0", fixture.TinyImage(5100))
	for _, u := range all[1:] {
		u.AwaitSearch("app", p.Digest)
	}
	return all
}

// says writes a text, and gives its thread.
func (u shellUser) says(to, text string) string {
	u.t.Helper()
	out := strings.Fields(u.types(fmt.Sprintf("dockchain talk %s '%s' --yes -o name", to, text), 0))
	return out[len(out)-1] // after the audience, which goes to stderr
}

// sees waits until a user sees these texts about alice's image, and no other; then nothing else is on his shelf either.
func (u shellUser) sees(repo string, texts ...string) {
	u.t.Helper()
	testnet.AwaitNil(u.t, fmt.Sprint(u.Node, " to see ", texts), func() error {
		list, err := fixture.APIOf(u.Node).Threads(u.t.Context(), api.TalkRequest{Repo: repo})
		var got []string
		for _, th := range list.Threads {
			for _, text := range th.Texts {
				got = append(got, text.Text)
			}
		}
		files, _ := os.ReadDir(filepath.Join(u.Home(), "talk"))
		if slices.Sort(got); err == nil && (!slices.Equal(got, slices.Sorted(slices.Values(texts))) || len(files) != len(texts)) {
			err = fmt.Errorf("it sees %q, and has %d files", got, len(files))
		}
		return err
	})
}

func TestAskAnswerRead(t *testing.T) {
	t.Parallel()
	people := talkers(t, "bob", "carol", "dave")
	alice, bob, carol, dave := people[0], people[1], people[2], people[3]
	const question, answer = "It does not start on arm64", "Fixed in 1.2"
	alice.types("(dockchain talk --follow -o jsonl > followed 2>&1 & echo $! > pid)", 0)
	defer alice.try("kill $(cat pid)")
	bob.types("setsid dockchain talk alice/app '"+question+"'", 2, "can read your text once it is answered", "nothing was sent: confirm with --yes")
	bob.types("dockchain talk alice/ap x --yes", 10, "alice has no repository ap")
	bob.types(`dockchain talk alice/app "$(printf 'a\377')" --yes`, 2, "not UTF-8")
	thread := bob.says("alice/app", question)
	alice.Publish("app:1.2", fixture.TinyImage(5101))
	alice.awaits("cat followed", 0, `"text":"`+question+`"`)
	alice.types("dockchain status && dockchain news | grep -q question", 0, "1 question about your images")
	alice.types("dockchain talk", 0, thread+" me/app:1.0 bob", question+" (the newest is 1.2)")
	bob.types("dockchain talk", 0, "waits for alice")
	carol.awaits("dockchain ledger log bob", 0, "talk about")
	carol.types("dockchain talk alice/app", 0, "nothing was said that you can see")
	if onDisk(t, carol.Node, question) || onDisk(t, dave.Node, question) || !onDisk(t, alice.Node, question) {
		t.Error("a stranger's question is on other disks than two")
	}

	spam, err := testnet.MakeUp(t.Context(), alice.Primary()) // it is in the thread when she answers
	if err == nil {
		doc := ledger.TalkText{By: spam.ID, Repo: alice.id() + "/app", Text: "spam"}
		err = spam.Talks(t.Context(), ledger.Talk{Repo: doc.Repo, Thread: bob.id() + "/1", Reply: bob.id() + "/1"}, doc.Encode())
	}
	if err != nil {
		t.Fatal(err)
	}
	alice.says(strings.ToUpper(thread), answer)
	alice.types("dockchain status | grep -c question", 1)
	bob.awaits("dockchain status", 0, "1 answer for you")
	bob.types("dockchain talk "+thread+" && ! dockchain status | grep answer", 0, "alice (the image's author), who says", "| "+answer)
	carol.awaits("dockchain search app", 0, "[1 thread]")
	carol.types("dockchain show alice/app:1.0", 0, "1 thread: dockchain talk alice/app")
	carol.sees("alice/app", question, answer)

	// The asker and the author are away, and a reader gives the texts.
	dave.awaits("dockchain show alice/app:1.0", 0, "1 thread")
	bob.Stop()
	alice.Stop()
	dave.sees("alice/app", question, answer)
	alice.Start().Connect(carol.Node)
	bob.Start().Connect(alice.Node)

	carol.types("dockchain talk "+thread+" --close", 4, "only the author of alice/app")
	alice.types("dockchain talk "+thread+" --hide", 0)
	carol.sees("alice/app")
	alice.says(thread, "Back again")
	alice.types("dockchain talk "+thread+" --close && dockchain talk", 0, "nothing waits for you")
	carol.sees("alice/app", question, answer, "Back again")
	carol.awaits("dockchain talk alice/app", 0, "closed")
	carol.types("dockchain talk "+thread+" more --yes", 4, "has closed this thread")

	// Taking back reaches the nodes that are on, and one that comes later.
	dave.Stop()
	bob.types("dockchain talk "+thread+" --take-back", 0)
	dave.Start().Connect(alice.Node)
	for _, u := range people {
		testnet.Await(t, fmt.Sprint("the words to leave ", u.Node), func() bool { return !onDisk(t, u.Node, question) })
	}
	dave.sees("alice/app", answer, "Back again")
	dave.types("dockchain talk "+thread, 0, answer) // it keeps its id

	alice.types("dockchain talk me/app --elsewhere https://example.org/issues", 0)
	carol.awaits("dockchain talk alice/app", 0, "takes questions at https://example.org/issues")
	carol.types("dockchain talk alice/app why --yes", 4, "https://example.org/issues")
	alice.types("dockchain talk me/app --off", 0)
	carol.awaits("dockchain talk alice/app why --yes", 4, "takes no questions")
	alice.types("dockchain talk me/app --on", 0)
	carol.awaits(`printf 'one\r\ntwo\r\n' | dockchain talk alice/app - --yes`, 0, "it waits for alice")
	alice.awaits("dockchain talk me/app", 0, "| one\n  | two\n")
	alice.types("echo 'long and secret words' > words; dockchain backup b --passphrase-file words && dockchain restore b --passphrase-file words --home new && dockchain talk --home new", 0, "one two")
	for range 19 {
		if _, err := fixture.APIOf(carol.Node).Say(t.Context(), api.SayRequest{Repo: "alice/app", Text: "again"}); err != nil {
			t.Fatal(err)
		}
	}
	carol.types("dockchain talk alice/app again", 4, "20 texts a day")
	alice.types("dockchain transfer me/app --to bob", 0)
	carol.awaits("dockchain talk", 0, "waits for alice, who gave the repository away: ask about bob/app")
}

// Users who trust different authors see different discussions.
func TestTalkAmongFriends(t *testing.T) {
	t.Parallel()
	people := talkers(t, "bob", "carol", "dave", "erin")
	alice, bob, carol, dave, erin := people[0], people[1], people[2], people[3], people[4]
	alice.Stop() // gone
	carol.types("dockchain trust add bob", 0)
	dave.types("dockchain trust add erin", 0)
	thread := bob.says("alice/app", "of bob")
	erin.says("alice/app", "of erin")
	carol.sees("alice/app", "of bob")
	dave.sees("alice/app", "of erin")
	carol.says(thread, "of carol")
	bob.types("dockchain trust add carol", 0)
	bob.awaits("dockchain status", 0, "1 answer for you")

	erin.types("dockchain judgement bob", 0)
	dave.sees("alice/app", "of erin", "of bob")
	dave.types("dockchain talk --mute bob && dockchain talk", 0, "muted: bob")
	if onDisk(t, dave.Node, "of bob") {
		t.Error("a muted text is on the disk")
	}
	dave.Restart().Connect(bob.Node)
	dave.sees("alice/app", "of erin")
	dave.types("dockchain talk --unmute bob", 0)
	dave.sees("alice/app", "of erin", "of bob")
}

// A private message is held until a node proves that it has the author's key, and appears in no log.
func TestPrivateTalk(t *testing.T) {
	t.Parallel()
	people := talkers(t, "bob", "mallory")
	alice, bob, mallory := people[0], people[1], people[2]
	var mu sync.Mutex
	var heard []byte
	mallory.Primary().Host.Handle("talk-private", 4096, func(ctx context.Context, _ peer.ID, req []byte) ([]byte, error) {
		mu.Lock()
		heard = append(heard, req...)
		mu.Unlock()
		return mallory.Primary().Host.Request(ctx, alice.ID(), "talk-private", req) // she passes on what alice answers
	})
	bob.types("dockchain talk alice/app --private 'a hole'", 0, "a node of alice has it, and nobody else")
	id := alice.ID()
	mallory.Primary().Host.Handle("talk-private", 4096, func(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
		mu.Lock()
		defer mu.Unlock()
		heard = append(heard, req...)
		return []byte(id), nil
	})
	alice.Stop()
	bob.types("dockchain talk alice/app --private 'another hole'", 0, "it waits on your node")
	bob.Restart()
	alice.Start().Connect(bob.Node)
	alice.awaits("dockchain status", 0, "2 questions about your images")
	first := strings.Fields(alice.types("dockchain talk -o name", 0))[0]
	alice.types("dockchain talk "+first, 0, "(private)", "hole")
	alice.types("dockchain talk "+first+" thanks --yes", 2, "a private text has no thread")
	alice.types("dockchain talk "+first+" --close && dockchain talk --mute bob && dockchain talk", 0, "nothing waits")
	mu.Lock()
	defer mu.Unlock()
	if !strings.Contains(string(heard), "nonce") || strings.Contains(string(heard), `"text"`) || onDisk(t, mallory.Node, "hole") || onDisk(t, alice.Node, "a hole") || len(logOf(t, bob.Node)) != 1 {
		t.Errorf("a private text is elsewhere; mallory heard %s", heard)
	}
}

// flooder gives the texts of made-up authors, and notes who asks.
type flooder struct {
	mu    sync.Mutex
	texts map[digest.Digest][]byte
	asked map[peer.ID]int
}

func floodFrom(n *testnet.Node) *flooder {
	f := &flooder{texts: map[digest.Digest][]byte{}, asked: map[peer.ID]int{}}
	n.Primary().Host.Handle("talk", 1<<20, func(_ context.Context, from peer.ID, req []byte) ([]byte, error) {
		var q struct{ Digest digest.Digest }
		f.mu.Lock()
		defer f.mu.Unlock()
		if json.Unmarshal(req, &q) != nil || f.texts[q.Digest] == nil {
			return nil, p2p.ErrNotFound
		}
		f.asked[from]++
		return f.texts[q.Digest], nil
	})
	return f
}

func (f *flooder) gives(document []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.texts[digest.FromBytes(document)] = document
}

// says has a new author sign a document in the logs of some nodes.
func (f *flooder) says(t *testing.T, at *testnet.Node, repo string, document func(by ledger.AuthorID) []byte) {
	m, err := testnet.MakeUp(t.Context(), at.Primary())
	if err == nil {
		b := document(m.ID)
		f.gives(b)
		err = m.Talks(t.Context(), ledger.Talk{Repo: repo}, b)
	}
	if err != nil {
		t.Error(err)
	}
}

// A thousand made-up authors flood a repository.
func TestThreatFloodOfQuestions(t *testing.T) {
	t.Parallel()
	people := talkers(t, "friend", "mallory")
	alice, friend := people[0], people[1]
	alice.types("dockchain trust add friend", 0)
	f, repo := floodFrom(people[2].Node), alice.id()+"/app"
	friend.says("alice/app", "a real question")
	var wg sync.WaitGroup
	for i := range 20 {
		wg.Go(func() {
			for range 50 { // the reader gets some by himself, whatever nodes pass on
				f.says(t, people[i/19].Node, repo, func(by ledger.AuthorID) []byte { return ledger.TalkText{By: by, Repo: repo, Text: "buy now"}.Encode() })
			}
		})
	}
	wg.Wait()
	testnet.AwaitNil(t, "a full inbox", func() error {
		list, err := fixture.APIOf(alice.Node).Threads(t.Context(), api.TalkRequest{})
		files, _ := os.ReadDir(filepath.Join(alice.Home(), "talk"))
		if err == nil && (len(list.Threads) != 101 || list.More < 850 || list.Threads[0].Texts[0].Text != "a real question" || len(files) != 101) {
			err = fmt.Errorf("%d threads, %d more, %d files", len(list.Threads), list.More, len(files))
		}
		return err
	})
	friend.sees("alice/app", "a real question")
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.asked) != 1 || f.asked[alice.ID()] == 0 {
		t.Errorf("others than the author fetched spam: %v", f.asked)
	}
}

// Posts that cannot be displayed are omitted and not stored.
func TestBadTexts(t *testing.T) {
	t.Parallel()
	people := talkers(t, "mallory")
	alice := people[0]
	f, repo := floodFrom(people[1].Node), alice.id()+"/app"
	for _, text := range []string{`\u001b[2J`, `\u202eevil`, "\xff", strings.Repeat("x", ledger.MaxTalk+1), `", "by":"` + alice.id(), `", "repo":"another`, `good\nabcdef  me/app\n  alice (the image's author)`} {
		f.says(t, alice.Node, repo, func(by ledger.AuthorID) []byte {
			return fmt.Appendf(nil, `{"by":%q,"repo":%q,"text":"x%s"}`, by, repo, text)
		})
	}
	f.says(t, alice.Node, repo, func(ledger.AuthorID) []byte { return []byte("no JSON") })
	alice.sees("me/app", "xgood\nabcdef  me/app\n  alice (the image's author)")
	alice.types("dockchain talk me/app", 0, "| abcdef me/app | alice (the image's author)")

	// A stranger holds his second text back, in the hope that the answer to the third publishes it.
	m, err := testnet.MakeUp(t.Context(), alice.Primary())
	for i, text := range []string{"first", "held back", "third"} {
		b, said := ledger.TalkText{By: m.ID, Repo: repo, Text: text}.Encode(), ledger.Talk{Repo: repo}
		if i > 0 {
			said.Thread = ledger.TalkPlace(m.ID, 1)
		}
		if i != 1 {
			f.gives(b)
		}
		if err := errors.Join(err, m.Talks(t.Context(), said, b)); err != nil {
			t.Fatal(err)
		}
	}
	alice.awaits("dockchain talk me/app | grep -c -e '| first' -e '| third'", 0, "2")
	thread := strings.Fields(alice.types("dockchain talk | grep "+string(m.ID[:20]), 0))[0]
	alice.says(thread, "an answer")
	alice.types("dockchain talk "+thread+" | grep -c 'not public'", 0, "2")
}
