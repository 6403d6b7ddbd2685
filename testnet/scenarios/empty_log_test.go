package scenarios

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// Peers do not store an author's log until the author has signed something.
func TestSilentAuthorsLeaveNothing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 1).Start()
		stays := net.Node(0)
		runner := net.Add(stays)
		stays.AwaitPeer(runner.ID())
		id := runner.Primary().Me.ID
		brings := func() bool { return stays.Primary().Syncer.FetchLog(t.Context(), id) }
		if brings() {
			t.Error("the log of an author who signed nothing is given")
		}
		before := stays.Publish("app:1", fixture.TinyImage(1300)).Author
		fixture.AwaitSameLog(t, before, 2, stays, runner) // by then they have compared all logs
		if s, err := stays.Primary().Status(t.Context()); err != nil || s.Authors != 1 {
			t.Errorf("%d authors are known, %v", s.Authors, err)
		}
		if got := runner.Publish("app:1", fixture.TinyImage(1301)).Author; got != string(id) {
			t.Fatalf("%s signed, not %s", got, id)
		}
		fixture.AwaitSameLog(t, string(id), 2, stays, runner)
	})
}

// After a backup, peers store even an empty log, so that they can confirm its length after a restore.
func TestSilentAuthorIsRestored(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4).Start().Connect().AwaitPeers(3)
		author, others := net.Node(0), net.Nodes()[1:]
		id := string(author.Primary().Me.ID)
		if err := author.Node.Primary().Backup(t.Context(), io.Discard, api.NoImages); err != nil {
			t.Fatal(err)
		}
		fixture.AwaitSameLog(t, id, 1, others...)
		author.Stop()
		restoreTo(t, author, author.Backup()).Start()
		join(author, others...)
		signs(t, author, "1", 1310)
		fixture.AwaitSameLog(t, id, 2, net.Nodes()...)
	})
}

// A node that lost its database can sign again if its log was empty and no peer has it.
func TestSilentAuthorLosesItsDatabase(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2).Start().Connect().AwaitPeers(1)
		author, other := net.Node(0), net.Node(1)
		id := author.Primary().Me.ID
		author.Stop()
		if err := os.RemoveAll(filepath.Join(author.Home(), "db")); err != nil {
			t.Fatal(err)
		}
		author.Start()
		join(author, other)
		if again := author.Primary().Me; again.ID != id || !again.Again {
			t.Fatalf("the author is %+v", again)
		}
		signs(t, author, "1", 1320)
		fixture.AwaitSameLog(t, string(id), 2, author, other)
	})
}
