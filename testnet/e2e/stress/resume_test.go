//go:build e2e

package stress

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// A long log syncs over connections that break every few hundred kilobytes.
func TestCatchUpIsCut(t *testing.T) {
	t.Parallel()
	entries := 100_000
	if !testenv.Nightly() {
		entries = 5_000
	}
	fixture.NewLongLog(t, entries, 200<<10).Sync(t)
}

// A node that is killed while syncing a log resumes where it stopped.
func TestKillDuringCatchUp(t *testing.T) {
	t.Parallel()
	bin, home := fixture.Program(t), testnet.Home(t)
	l := fixture.NewLongLog(t, 4_000, 1<<40)
	addr := l.Cutter.AddrOf(l.Source.ID())
	p := testnet.Run(t, bin, home)
	l.Follow(t, func(a api.Alias) error { return p.SetAlias(t.Context(), a) })
	if err := p.Connect(t.Context(), addr); err != nil {
		t.Fatal(err)
	}
	testnet.Await(t, "a third of the log to pass", func() bool { return l.Cutter.Bytes() > l.Bytes/3 })
	p.Kill()
	first := l.Cutter.Bytes()
	staged := stagedAfter(t, home, l.Author)
	p = testnet.Run(t, bin, home)
	if err := p.Connect(t.Context(), addr); err != nil {
		t.Fatal(err)
	}
	testnet.AwaitNil(t, "the rest of the log", func() error {
		s, err := p.Status(t.Context())
		if err == nil && s.Entries < l.Size {
			err = errors.New("there are entries missing")
		}
		return err
	})
	p.Stop()
	kept := l.Bytes * int64(staged.Size) / int64(l.Size)
	if again := l.Cutter.Bytes() - first; again > l.Bytes-kept+l.Bytes/4 {
		t.Errorf("%d of %d bytes of entries were kept before the kill, and %d passed after it", kept, l.Bytes, again)
	}
	t.Logf("%d of %d entries were there after the kill, at %d of %d bytes", staged.Size, l.Size, first, l.Bytes)
}

// stagedAfter is what a node that was killed had kept of a log.
func stagedAfter(t *testing.T, home string, author ledger.AuthorID) ledger.Stage {
	t.Helper()
	n, err := node.OpenOffline(node.Loopback(home), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatalf("opening the data after a kill: %v", err)
	}
	defer func() {
		if err := n.Close(); err != nil {
			t.Errorf("closing the data: %v", err)
		}
	}()
	st, err := n.Primary().Ledger.Staged(author)
	if err == nil {
		return st
	}
	if head, herr := n.Primary().Ledger.Head(author); herr == nil { // it was quicker than the kill
		return ledger.Stage{Size: head.Size, Bytes: 0}
	}
	t.Fatalf("nothing of the log was kept: %v", err)
	return ledger.Stage{}
}
