package scenarios

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/traffic/peers"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// restoreTo gives a stopped node the data that dockchain restore makes of a backup.
func restoreTo(t testing.TB, n *testnet.Node, backup string) *testnet.Node {
	t.Helper()
	n.Restore(backup)
	for _, name := range []string{"peer.key", "witness.key"} {
		if err := os.RemoveAll(filepath.Join(n.Home(), name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := authorkeys.In(n.Home()).MarkRestored(); err != nil {
		t.Fatal(err)
	}
	return n
}

// unsure demands that a node signs nothing, and says why.
func unsure(t testing.TB, n *testnet.Node, seed uint64, why string) {
	t.Helper()
	testnet.AwaitNil(t, fmt.Sprintf("%s to say %q", n, why), func() error {
		err := publishing(t, n, "unsure", seed)
		if !errors.Is(err, api.ErrRestored) {
			t.Fatalf("%s signs: %v", n, err)
		}
		if s, serr := n.Primary().Status(t.Context()); serr != nil || !strings.Contains(s.Restored, why) || !strings.Contains(err.Error(), why) {
			return fmt.Errorf("it says %q, and %w; %v", s.Restored, err, serr)
		}
		return nil
	})
}

func signs(t testing.TB, n *testnet.Node, tag string, seed uint64) {
	t.Helper()
	testnet.AwaitNil(t, n.String()+" to sign", func() error { return publishing(t, n, tag, seed) })
}

// A restored node learns its log's length from three peers, which respond at different times, and syncs the missing
// entries. One peer lies.
func TestRestoredAsksPeers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4)
		author, first, second, back := net.Node(0).Start(), net.Node(1).Start(), net.Node(2).Start(), net.Node(3)
		join(author, first, second)
		id := author.Publish("app:1", fixture.TinyImage(1000)).Author
		fixture.AwaitSameLog(t, id, 2, first, second)
		liar := net.Hostile().Connect(first)
		ctx, cancel := testnet.Deadline(t)
		defer cancel()
		old, err := liar.Host.Request(ctx, first.ID(), peers.OpHead, []byte(`{"author":"`+id+`"}`))
		if err != nil {
			t.Fatal(err)
		}
		liar.Answer(peers.OpHead, func([]byte) ([]byte, error) { return old, nil })
		author.Stop()
		backup := author.Backup()
		author.Start()
		join(author, first, second)
		author.Publish("app:2", fixture.TinyImage(1001))
		fixture.AwaitSameLog(t, id, 3, first, second)
		author.Stop()
		second.Stop()

		restoreTo(t, back, backup).Start()
		liar.Connect(back)
		join(first, back)
		unsure(t, back, 1002, "2 of the 3 peers")
		back.Restart()
		join(first, back)
		unsure(t, back, 1002, "of the 3 peers")
		liar.Connect(back)
		join(back, second.Start())
		signs(t, back, "3", 1003)
		fixture.AwaitSameLog(t, id, 4, back, first, second)
	})
}

// Peers that never had the log neither receive it from a restored node nor confirm its length, so the user must
// confirm it.
func TestRestoredAmongStrangers(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 4)
		author := net.Node(0).Start()
		id := author.Publish("app:1", fixture.TinyImage(1010)).Author
		author.Stop()
		restoreTo(t, author, author.Backup()).Start()
		for _, n := range net.Nodes()[1:] {
			join(author, n.Start())
		}
		unsure(t, author, 1011, "0 of the 3 peers")
		signing := map[string]func(context.Context) error{
			"a revocation": func(ctx context.Context) error {
				_, err := author.Primary().Signer.Revoke(ctx, api.RevokeRequest{Target: "me/app:1"})
				return err
			},
			"new keys": func(ctx context.Context) error { _, err := author.Primary().Actions.Keys.RotateKeys(ctx); return err },
			"a recovery": func(ctx context.Context) error {
				_, err := author.Primary().Actions.Keys.RecoverKeys(ctx, api.RecoverRequest{WithoutMissing: true})
				return err
			},
			"the end": func(ctx context.Context) error { _, err := author.Primary().Signer.RetireAuthor(ctx); return err },
		}
		for what, sign := range signing {
			if err := sign(t.Context()); !errors.Is(err, api.ErrRestored) {
				t.Errorf("%s: %v", what, err)
			}
		}
		author.Stop()
		alone, err := node.OpenOffline(node.Loopback(author.Home()), slog.New(slog.DiscardHandler)) // as commands do
		if err != nil {
			t.Fatal(err)
		}
		if _, err := alone.Primary().Signer.Revoke(t.Context(), api.RevokeRequest{Target: "me/app:1"}); !errors.Is(err, api.ErrRestored) {
			t.Errorf("without a node: %v", err)
		}
		if got, err := alone.Primary().Signer.Restoration.NobodyElse(t.Context()); err != nil || !got.CanSign {
			t.Errorf("the user's word: %+v, %v", got, err)
		}
		if err := alone.Close(); err != nil {
			t.Fatal(err)
		}
		author.Start()
		for _, n := range net.Nodes()[1:] {
			join(author, n)
		}
		signs(t, author, "2", 1012)
		fixture.AwaitSameLog(t, id, 3, net.Nodes()...)
	})
}

// If the original node keeps running next to a restored one, the user picks one by rotating the keys.
func TestRestoredBesideOriginal(t *testing.T) {
	t.Parallel()
	for i, stays := range []string{"original", "restored"} {
		t.Run(stays, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				seed := 1020 + 10*uint64(i)
				net := testnet.New(t, 2)
				original, back := net.Node(0).Start(), net.Node(1)
				original.Publish("app:1", fixture.TinyImage(seed))
				original.Stop()
				backup := original.Backup()
				restoreTo(t, back, backup).Start()
				join(back, original.Start())
				awaitRefused(t, back, seed+1, api.ErrCopied)
				signs(t, original, "2", seed+2)
				for _, n := range net.Nodes() {
					s, err := n.Primary().Status(t.Context())
					if err != nil || len(s.Copies) != 1 || s.Copies[0].Signs != (n == back) || (s.Restored != "") != (n == back) {
						t.Errorf("status of %s: restored %q, copies %+v, %v", n, s.Restored, s.Copies, err)
					}
				}
				one, other := original, back
				if stays == "restored" {
					one, other = back, original
				}
				if got, err := one.Primary().Actions.Keys.RotateKeys(t.Context()); err != nil || !got.CanSign {
					t.Fatalf("changing keys: %+v, %v", got, err)
				}
				signs(t, one, "3", seed+3)
				awaitRefused(t, other, seed+7, api.ErrReplaced) // and not for want of peers to ask
				if other == back {                              // even on the user's word
					if _, err := other.Primary().Signer.Restoration.NobodyElse(t.Context()); err != nil {
						t.Error(err)
					}
				}
				awaitRefused(t, other, seed+4, ledger.ErrBadSignature)
				if s, err := other.Primary().Status(t.Context()); err != nil || !s.Replaced {
					t.Errorf("it does not say that its keys were replaced: %+v, %v", s, err)
				}
				other.Restart()
				join(one, other)
				awaitRefused(t, other, seed+5, ledger.ErrBadSignature)
				signs(t, one, "4", seed+6)
			})
		})
	}
}

// Clones with different peer ids also detect each other before they sign.
func TestCopiesWithOwnIDs(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net := testnet.New(t, 2)
		a, b := net.Node(0).Start(), net.Node(1)
		a.Publish("app:1", fixture.TinyImage(1040))
		a.Stop()
		restoreTo(t, b, a.Backup()).Start()
		if _, err := b.Primary().Signer.Restoration.NobodyElse(t.Context()); err != nil {
			t.Fatal(err)
		}
		join(b, a.Start())
		awaitRefused(t, b, 1041, api.ErrCopied)
		awaitRefused(t, a, 1042, api.ErrCopied)
		b.Stop()
		signs(t, a, "2", 1043)
	})
}

// The policy's witnesses can confirm a restored log's length instead of three peers.
func TestRestoredAsksWitnesses(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, witness, author, id, _ := restored(t, 1050, true)
		author.Stop()
		if err := authorkeys.In(author.Home()).MarkRestored(); err != nil {
			t.Fatal(err)
		}
		author.Start()
		awaitRefused(t, author, 1052, api.ErrBehind)
		net.Heal(witness, author)
		signs(t, author, "3", 1053)
		fixture.AwaitSameLog(t, id, 4, witness, author)
	})
}

// An author who has lost only the signing key continues with the next key.
func TestLostSigningKey(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		n := testnet.New(t, 1).Start().Node(0)
		n.Publish("app:1", fixture.TinyImage(1060))
		n.Stop()
		if err := os.Remove(filepath.Join(n.Home(), "author", "signing.key")); err != nil {
			t.Fatal(err)
		}
		n.Start()
		if s, err := n.Primary().Status(t.Context()); err != nil || s.Replaced {
			t.Errorf("a lost key is taken for a copy elsewhere: %+v, %v", s, err)
		}
		if got, err := n.Primary().Actions.Keys.RotateKeys(t.Context()); err != nil || !got.CanSign {
			t.Fatalf("changing keys: %+v, %v", got, err)
		}
		signs(t, n, "2", 1061)
	})
}
