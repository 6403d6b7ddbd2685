package scenarios

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/reputation/runs"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// journaling is a node whose journal two of three nodes witness.
func journaling(t testing.TB) (author *testnet.Node, three []*testnet.Node) {
	t.Helper()
	path := ""
	net := testnet.New(t, 3).Configure(func(_ int, cfg *node.Config) { cfg.Policy = path }).Start()
	three = net.Nodes()[:3:3]
	path, _ = fixture.WritePolicy(t, three)
	author = net.Add(three...)
	author.AwaitPeers(3)
	return author, three
}

func ran(from, to int) (out []runs.Event) {
	for n := from; n < to; n++ {
		out = append(out, runs.Event{At: time.Now().UTC(), Kind: runs.Container, Action: runs.Start, ID: fmt.Sprintf("%064x", n), Name: fmt.Sprintf("web-%d", n), Image: "app:1"})
	}
	return out
}

func write(t testing.TB, n *testnet.Node, from, to int) {
	t.Helper()
	time.Sleep(time.Millisecond) // journals are merged by time
	if err := n.Primary().Journal.Append(t.Context(), ran(from, to)); err != nil {
		t.Fatal(err)
	}
}

// awaitSeen waits until all three witnesses cosigned so many entries.
func awaitSeen(t testing.TB, n *testnet.Node, size uint64) {
	t.Helper()
	testnet.AwaitNil(t, "the journal to be cosigned", func() error {
		c, err := fixture.APIOf(n).VerifyJournal(t.Context())
		if err == nil && (c.Cosigned != size || c.CosignedBy != 3 || len(c.Faults) > 0) {
			err = fmt.Errorf("%+v", c)
		}
		return err
	})
}

// The witnesses of the author's log also cosign the journal, across key rotation and restarts, without affecting the
// log.
func TestJournalIsCosigned(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		author, three := journaling(t)
		write(t, author, 0, 10)
		awaitSeen(t, author, 10)
		if _, err := author.Primary().Actions.Keys.RotateKeys(t.Context()); err != nil {
			t.Fatal(err)
		}
		write(t, author, 10, 500)
		awaitSeen(t, author, 500)
		author.Restart()
		join(author, three...)
		write(t, author, 500, 600)
		awaitSeen(t, author, 600)

		res, err := fixture.APIOf(author).ProveJournal(t.Context(), 300)
		if err != nil {
			t.Fatal(err)
		}
		p, err := journal.CheckProof([]byte(res.Proof))
		if err != nil || p.Name != "web-300" || len(p.Witnesses) == 0 {
			t.Errorf("%+v, %v", p, err)
		}
		author.Publish("app:1", fixture.TinyImage(1100))
		for _, w := range three {
			log, err := w.Primary().Actions.Logs.Log(t.Context(), api.LogRequest{Author: string(author.Primary().Me.ID)})
			if err == nil && log.Frozen != "" {
				t.Errorf("%s froze the log: %s", w, log.Frozen)
			}
		}
	})
}

// records are those of a journal's only file, as node/audit/journal describes them.
func records(t testing.TB, file string) (out [][]byte) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for len(b) > 0 {
		n := 4 + int(binary.BigEndian.Uint32(b)&^(1<<31)) + tlog.HashSize
		out, b = append(out, b[:n:n]), b[n:]
	}
	return out
}

func keep(t testing.TB, file string, records [][]byte) {
	t.Helper()
	if err := os.WriteFile(file, bytes.Join(records, nil), 0o600); err != nil {
		t.Fatal(err)
	}
}

// rewritten is a record with another event, and the hash that belongs to it.
func rewritten(r []byte) []byte {
	leaf := bytes.Replace(r[4:len(r)-tlog.HashSize], []byte("web-"), []byte("bad-"), 1)
	hash := tlog.RecordHash(leaf)
	return append(append(r[:4:4], leaf...), hash[:]...)
}

// Witnesses remember a journal even if every trace on its machine is deleted. Both verification and the next journal
// report it.
func TestJournalDeletedWithItsNumber(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		author, three := journaling(t)
		author.Stop()
		blank := author.Backup()
		author.Start()
		join(author, three...)
		write(t, author, 0, 100)
		awaitSeen(t, author, 100)
		number := author.Primary().Journal.Number()
		author.Stop()
		author.Restore(blank).Start()
		join(author, three...)
		awaitLost := func(what string, entries uint64, noticed bool) {
			testnet.AwaitNil(t, what, func() error {
				got, err := fixture.APIOf(author).VerifyJournal(t.Context())
				if err == nil && (got.Entries != entries || len(got.Lost) != 1 || got.Lost[0].Journal != number || got.Lost[0].Cosigned != 100 || got.Lost[0].Noticed.IsZero() == noticed) {
					err = fmt.Errorf("%+v", got)
				}
				return err
			})
		}
		awaitLost("the witnesses to name what is missing", 0, false)
		write(t, author, 0, 10)
		awaitLost("the journal to name what is missing", 11, true)
		if !author.Log("missing here") {
			t.Error("the log does not tell")
		}
	})
}

// A restored host starts a new journal that records the old one and its cosigned size, including cosignatures after
// the backup.
func TestRestoredJournal(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		author, three := journaling(t)
		id := author.Publish("app:1", fixture.TinyImage(1101)).Author
		fixture.AwaitSameLog(t, id, 2, three...)
		write(t, author, 0, 100)
		awaitSeen(t, author, 100)
		number := author.Primary().Journal.Number()
		author.Stop()
		backup := author.Backup()
		author.Start()
		join(author, three...)
		write(t, author, 100, 200)
		awaitSeen(t, author, 200)
		author.Stop()

		restoreTo(t, author, backup).Start()
		join(author, three...)
		write(t, author, 0, 10)
		testnet.AwaitNil(t, "the new journal to name the old one", func() error {
			got, err := fixture.APIOf(author).VerifyJournal(t.Context())
			if err != nil {
				return err
			}
			b := got.Before
			if got.Journal == number || b == nil || b.Journal != number || b.Cosigned != 200 || !b.Restored || len(got.Lost) > 0 || got.CosignedBy != 3 || got.Cosigned != got.Entries {
				return fmt.Errorf("%+v, before %+v", got, b)
			}
			return nil
		})
		page, err := fixture.APIOf(author).JournalEntries(t.Context(), api.JournalRequest{})
		if err != nil || page.Entries[0].Action != "follows" || page.Entries[0].ID != fmt.Sprint(number) {
			t.Errorf("%+v, %v", page, err)
		}
	})
}
