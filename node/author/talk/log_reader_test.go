package talk

import (
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
)

// countingLogs counts the log entries and index keys that a node reads.
type countingLogs struct {
	*world
	reads int
}

func (c *countingLogs) EntryAt(at store.EntryAt) (*ledger.Entry, string, error) {
	c.reads++
	return c.world.EntryAt(at)
}

func (c *countingLogs) EachAbout(subject string, by ledger.AuthorID, yield func(store.EntryAt) bool) error {
	return c.world.EachAbout(subject, by, func(at store.EntryAt) bool {
		c.reads++
		return yield(at)
	})
}

func TestNewTextReadsOneEntry(t *testing.T) {
	t.Parallel()
	for _, reader := range []string{"alice", "carol"} {
		run(t, reader, func(t *testing.T, w *world) {
			alice, n := w.node("alice"), w.node(reader)
			ids := alice.post(30, false)
			n.threads()
			logs := &countingLogs{world: w}
			n.deps.Catalog, n.deps.Entries = logs, logs
			alice.say(api.SayRequest{Text: "new"})
			alice.respond(ids[0], api.ReplyRequest{Text: "reply"})
			if got := len(n.threadIDs()); got != 31 || logs.reads != 2 {
				t.Errorf("got %d threads with %d reads, want 31 with 2", got, logs.reads)
			}
		})
	}
}

func TestCachedMessagesFollowLog(t *testing.T) {
	t.Parallel()
	run(t, "indexed twice, then revoked", func(t *testing.T, w *world) {
		alice, bob := w.node("alice"), w.node("bob")
		alice.threads()
		done, err := bob.Say(t.Context(), api.SayRequest{Repo: testRepo, Text: "Q"})
		w.check(err)
		alice.threads()
		e, _, err := w.EntryAt(store.EntryAt{Author: bob.me.ID, Index: done.Signed.Entry})
		w.check(err)
		w.Index(e)
		if got := alice.texts(); got != "Q" {
			t.Errorf("texts = %q, want the question once", got)
		}
		_, err = w.Append(bob.me, &ledger.Revoke{Digest: e.Statement.(*ledger.Attest).Subject})
		w.check(err)
		if got := alice.texts(); got != "" {
			t.Errorf("texts = %q, want none after the revocation", got)
		}
	})
}
