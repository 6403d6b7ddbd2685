package scenarios

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// An author with an outdated data directory syncs its newer entries from peers before signing, so the log does not
// fork.
func TestThreatRestoreFromBackupFork(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 3).Start().Connect().AwaitPeers(2)
		author := net.Node(0)
		first := author.Publish("app:1", fixture.TinyImage(900))
		fixture.AwaitSameLog(t, first.Author, 2, net.Nodes()...)
		author.Stop()
		old := author.Backup()
		author.Start()
		for _, n := range net.Nodes()[1:] {
			author.Connect(n)
		}
		author.AwaitPeers(2)
		author.Publish("app:2", fixture.TinyImage(901))
		if _, err := author.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:2"}); err != nil {
			t.Fatal(err)
		}
		author.Publish("app:3", fixture.TinyImage(902))
		fixture.AwaitSameLog(t, first.Author, 5, net.Nodes()...)

		author.Stop()
		author.Restore(old).Start()
		author.Connect(net.Node(1))
		author.AwaitPeers(1)
		if got := author.Publish("app:4", fixture.TinyImage(903)); got.Entry != 5 {
			t.Errorf("signed as entry %d, want 5", got.Entry)
		}
		fixture.AwaitSameLog(t, first.Author, 6, net.Nodes()...)
	})
}

// restored is an author whose data directory is an old copy, with one release; a
// witness saw another, and can be asked for cosignatures only. A copy that remembers
// the witness as a peer waits some seconds for it before each word.
func restored(t testing.TB, seed uint64, remembers bool) (net *testnet.Net, witness, author *testnet.Node, id, policy string) {
	t.Helper()
	net = testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Policy = policy }).Start()
	witness = net.Node(0)
	text := fmt.Sprintf("witness w %s http://%s/witness/\nquorum w\n", witness.Primary().Witness.Key(), witness.Addresses().API)
	policy = filepath.Join(t.TempDir(), "policy")
	if err := os.WriteFile(policy, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	author = net.Add()
	if remembers {
		author.Connect(witness)
		author.AwaitPeers(1)
	}
	first := author.Publish("app:1", fixture.TinyImage(seed))
	if remembers {
		fixture.AwaitSameLog(t, first.Author, 2, net.Nodes()...)
	}
	author.Stop()
	old := author.Backup()
	author.Start().Connect(witness)
	author.AwaitPeers(1)
	author.Publish("app:2", fixture.TinyImage(seed+1))
	fixture.AwaitSameLog(t, first.Author, 3, net.Nodes()...)
	awaitCosigned(t, author, ledger.AuthorID(first.Author), fixture.ReadPolicy(t, policy), 3)

	peer := author.ID()
	author.Stop()
	net.CutPeer(witness, peer)
	author.Restore(old).Start()
	return net, witness, author, first.Author, policy
}

// If a witness reports over HTTP that the log is longer and no peer has the entries, the node signs nothing until they
// arrive.
func TestWitnessStopsRestoredBackup(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, witness, author, id, _ := restored(t, 910, false)
		layout := fixture.TinyImage(912).Lay(t)
		signs := map[string]func() error{
			"a release": func() error {
				_, err := author.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "oci:" + layout.Dir, As: "me/app:3"}, nil)
				return err
			},
			"a revocation": func() error {
				_, err := author.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"})
				return err
			},
			"a rotation": func() error {
				_, err := author.Primary().Actions.Keys.RotateKeys(t.Context())
				return err
			},
			"a recovery": func() error {
				from := uint64(1)
				_, err := author.Primary().Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{VoidFrom: &from})
				return err
			},
			"the end": func() error {
				_, err := author.Primary().Signer.RetireAuthor(t.Context())
				return err
			},
		}
		for what, sign := range signs {
			testnet.AwaitNil(t, what+" to be forbidden", func() error { // a slow witness has not answered
				err := sign()
				if errors.Is(err, api.ErrBehind) {
					return nil
				}
				if !errors.Is(err, api.ErrUnwitnessed) {
					t.Fatalf("%s: %v, want ErrBehind", what, err)
				}
				return err
			})
		}
		fixture.AwaitSameLog(t, id, 2, author)

		net.Heal(witness, author)
		fixture.AwaitSameLog(t, id, 3, net.Nodes()...)
		if got := author.Publish("app:3", fixture.TinyImage(912)); got.Entry != 3 {
			t.Errorf("signed as entry %d, want 3", got.Entry)
		}
		fixture.AwaitSameLog(t, id, 4, net.Nodes()...)
	})
}

// If the missing entries are lost for good, the precommitted next key continues the log without them. Peers and the
// witness discard the old history.
func TestRestoredBackupGoesOnWithoutMissing(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, witness, author, id, policy := restored(t, 930, false)
		testnet.AwaitNil(t, "the recovery", func() error { // a slow witness has not answered
			_, err := author.Primary().Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{WithoutMissing: true})
			if err != nil && !errors.Is(err, api.ErrUnwitnessed) {
				t.Fatalf("recovering: %v", err)
			}
			return err
		})
		if got := author.Publish("app:3", fixture.TinyImage(932)); got.Entry != 4 {
			t.Errorf("signed as entry %d, want 4", got.Entry)
		}
		net.Heal(witness, author)
		fixture.AwaitSameLog(t, id, 5, net.Nodes()...)
		awaitCosigned(t, author, ledger.AuthorID(id), fixture.ReadPolicy(t, policy), 5)
	})
}

// An author who requires a quorum does not sign while no witness responds.
func TestNoSigningWithoutWitness(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		policy := ""
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Policy = policy }).Start()
		witness := net.Node(0)
		policy = filepath.Join(t.TempDir(), "policy")
		text := fmt.Sprintf("witness w %s libp2p:%s\nquorum w\n", witness.Primary().Witness.Key(), witness.ID())
		if err := os.WriteFile(policy, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		author := net.Add()
		layout := fixture.TinyImage(920).Lay(t)
		_, err := author.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "oci:" + layout.Dir, As: "me/app:1"}, nil)
		if !errors.Is(err, api.ErrUnwitnessed) {
			t.Errorf("got %v, want ErrUnwitnessed", err)
		}
		author.Connect(witness)
		author.AwaitPeers(1)
		author.PublishLayout("app:1", layout)
	})
}

// An author who forked the log by signing with an old copy learns this from the witness, and stops signing.
func TestThreatRestoreFromBackupSignedTwice(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, witness, author, id, policy := restored(t, 940, true)
		author.Stop()
		net.Configure(func(int, *node.Config) {})
		author.Start()
		if got := author.Publish("app:3", fixture.TinyImage(942)); got.Entry != 2 {
			t.Fatalf("signed as entry %d, want 2: a second history", got.Entry)
		}
		author.Stop()
		net.Configure(func(_ int, cfg *node.Config) { cfg.Policy = policy })
		author.Start()
		layout := fixture.TinyImage(943).Lay(t)
		testnet.AwaitNil(t, "the next word to be forbidden", func() error { // a slow witness has not answered
			_, err := author.Primary().Actions.Images.Publish(t.Context(), api.PublishRequest{Source: "oci:" + layout.Dir, As: "me/app:4"}, nil)
			switch {
			case errors.Is(err, api.ErrDiverged):
				return nil
			case errors.Is(err, api.ErrUnwitnessed):
				return err
			}
			t.Fatalf("signing after two histories: %v, want ErrDiverged", err)
			return nil
		})
		fixture.AwaitSameLog(t, id, 3, author)
		testnet.AwaitNil(t, "the witness to have convicted it", func() error {
			got, err := witness.Primary().Actions.Logs.Log(t.Context(), api.LogRequest{Author: id})
			if err == nil && got.Frozen == "" {
				err = errors.New("it is not frozen")
			}
			return err
		})
	})
}
