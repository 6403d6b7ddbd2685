package scenarios

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// copied are two nodes with one data directory, of which an author made a release, and a
// hub that is to be the peer of both. Neither of the two runs.
func copied(t testing.TB, seed uint64) (hub, a, b *testnet.Node, author string) {
	t.Helper()
	net := testnet.New(t, 3)
	hub, a, b = net.Node(0).Start(), net.Node(1).Start(), net.Node(2)
	join(hub, a)
	author = a.Publish("app:1", fixture.TinyImage(seed)).Author
	fixture.AwaitSameLog(t, author, 2, hub, a)
	a.Stop()
	b.Restore(a.Backup())
	return hub, a, b, author
}

func join(hub *testnet.Node, nodes ...*testnet.Node) {
	for _, n := range nodes {
		n.Connect(hub)
		n.AwaitPeer(hub.ID())
	}
}

// publishing tries to publish.
func publishing(t testing.TB, n *testnet.Node, tag string, seed uint64) error {
	t.Helper()
	_, err := n.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "oci:" + fixture.TinyImage(seed).Lay(t).Dir, As: "me/app:" + tag}, nil)
	return err
}

func awaitRefused(t testing.TB, n *testnet.Node, seed uint64, want error) {
	t.Helper()
	testnet.AwaitNil(t, n.String()+" to sign nothing", func() error {
		if err := publishing(t, n, "refused", seed); !errors.Is(err, want) {
			return fmt.Errorf("got %v, want %v", err, want)
		}
		return nil
	})
}

// Copies of a data directory that are used alternately extend one log without forking it.
func TestCopiesInTurn(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		hub, a, b, author := copied(t, 950)
		for i := range 4 {
			n := []*testnet.Node{b, a}[i%2]
			n.Start()
			join(hub, n)
			if err := publishing(t, n, fmt.Sprint("turn", i), 951+uint64(i)); err != nil {
				t.Fatalf("turn %d: %v", i, err)
			}
			fixture.AwaitSameLog(t, author, 3+uint64(i), hub, n)
			n.Stop()
		}
	})
}

// An author who has lost the database recovers the log from peers before signing.
func TestLostDatabaseForksNothing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		hub, a, b, author := copied(t, 990)
		join(hub, a.Start())
		a.Publish("app:2", fixture.TinyImage(991))
		fixture.AwaitSameLog(t, author, 3, hub, a)
		a.Stop()
		for _, name := range []string{"db", "index", "blobs", "staging", "peer.key"} {
			if err := os.RemoveAll(filepath.Join(b.Home(), name)); err != nil {
				t.Fatal(err)
			}
		}
		b.Start()
		early := make(chan error, 1)
		go func() { early <- publishing(t, b, "3", 992) }() // before any peer connects
		b.Connect(hub)
		if err := <-early; err != nil && !errors.Is(err, api.ErrBehind) {
			t.Errorf("publishing without peers: %v", err)
		}
		if err := publishing(t, b, "3", 992); err != nil {
			t.Error(err)
		}
		fixture.AwaitSameLog(t, author, 4, hub, b)
	})
}

// Clones that run at the same time detect each other and refuse to sign, until one stops or the user picks one.
func TestCopiesAtOnce(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		hub, a, b, author := copied(t, 970)
		join(hub, a.Start())
		if err := publishing(t, a, "2", 971); err != nil {
			t.Fatalf("alone: %v", err)
		}
		join(hub, b.Start())
		if err := publishing(t, b, "3", 972); !errors.Is(err, api.ErrCopied) {
			t.Errorf("the copy that came second signs: %v", err)
		}
		if err := publishing(t, a, "3", 973); !errors.Is(err, api.ErrCopied) {
			t.Errorf("the copy that was first signs: %v", err)
		}
		for _, n := range []*testnet.Node{a, b} {
			s, err := n.Primary().Status(t.Context())
			if err != nil || len(s.Copies) != 1 || !s.Copies[0].Signs || s.Copies[0].SeenBy != hub.ID().String() {
				t.Errorf("status of %s: %+v, %v", n, s.Copies, err)
			}
		}
		fixture.AwaitSameLog(t, author, 3, hub)

		b.Stop()
		testnet.AwaitNil(t, "the one that is left to sign", func() error { return publishing(t, a, "3", 973) })
		fixture.AwaitSameLog(t, author, 4, hub, a)

		join(hub, b.Start())
		awaitRefused(t, a, 974, api.ErrCopied) // it may sign once more before it hears of the other, who is yet to sign
		now, err := a.Primary().Actions.Logs.Log(t.Context(), api.LogRequest{Author: author})
		if err != nil {
			t.Fatal(err)
		}
		end := now.Size + 3 // two changes of keys and a release
		got, err := a.Primary().Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{Alone: true})
		if err != nil || !got.CanSign || len(got.Dropped) > 0 {
			t.Fatalf("deciding for one: %+v, %v", got, err)
		}
		if err := publishing(t, a, "4", 975); err != nil {
			t.Errorf("the one that was decided for: %v", err)
		}
		awaitRefused(t, b, 976, api.ErrReplaced)
		testnet.AwaitNil(t, "the other one to know that it is replaced", func() error {
			_, err := b.Primary().Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{Alone: true})
			if err == nil {
				t.Fatal("the other one changes the keys too, which would freeze the log for good")
			}
			if errors.Is(err, api.ErrReplaced) {
				return nil
			}
			return err
		})
		a.Stop() // as `dockchain author recover --alone` says
		join(hub, a.Start())
		fixture.AwaitSameLog(t, author, end, hub, a, b)
		awaitRefused(t, b, 977, ledger.ErrBadSignature)
		fixture.AwaitSameLog(t, author, end, hub, a, b)
	})
}

// Clones that sign in isolation fork the log, which gets frozen. The chosen machine unfreezes it, and the other can no
// longer sign.
func TestCopiesThatForked(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		hub, a, b, author := copied(t, 980)
		hub.Stop()
		for i, n := range []*testnet.Node{a, b} {
			n.Start()
			if err := publishing(t, n, fmt.Sprint("alone", i), 981+uint64(i)); err != nil {
				t.Fatal(err)
			}
			n.Stop()
		}
		hub.Start()
		join(hub, a.Start())
		fixture.AwaitSameLog(t, author, 3, hub)
		a.Stop()
		join(hub, b.Start())
		awaitRefused(t, b, 983, api.ErrOwnFrozen)
		if s, err := b.Primary().Signer.Author(t.Context(), "me"); err != nil || !s.Thaws {
			t.Errorf("the frozen log: %+v, %v", s, err)
		}
		if _, err := b.Primary().Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{}); err != nil {
			t.Fatal(err)
		}
		if err := publishing(t, b, "after", 984); err != nil {
			t.Error(err)
		}
		fixture.AwaitSameLog(t, author, 6, hub, b)
		b.Stop()
		join(hub, a.Start())
		awaitRefused(t, a, 985, api.ErrReplaced)
		fixture.AwaitSameLog(t, author, 6, hub, a)
	})
}
