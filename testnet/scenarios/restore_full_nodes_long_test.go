//go:build long

package scenarios

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// All nodes are full. The author finds her log at a holder, and continues it.
func TestThreatRestoreFromBackupAmongFullNodes(t *testing.T) {
	t.Parallel()
	for how := range outdatedCopies {
		t.Run(how, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				alice, bob, newer := outdatedAuthor(t, how)
				alice.Start()
				got, err := publishThird(t, alice)
				if how == "restored backup" {
					if !errors.Is(err, api.ErrRestored) || !strings.Contains(err.Error(), "1 of the 3 peers") {
						t.Fatalf("with one holder: %v", err)
					}
					if s, err := alice.Node.Primary().Signer.Restoration.NobodyElse(t.Context()); err != nil || s.Size != 4 {
						t.Fatalf("following the hint: %+v, %v", s, err)
					}
					got, err = publishThird(t, alice)
				}
				if err != nil || got.Entry != 4 {
					t.Fatalf("signed as entry %d, want 4: %v", got.Entry, err)
				}
				if err := fetchThird(t, bob, got.Author); err != nil {
					t.Error(err)
				}
				bob.Skopeo().Pull(newer.Name).WantImage(newer)
			})
		})
	}
}

// The only holder is offline, but the DHT proves a newer head. Only a recovery lets the author sign.
func TestThreatRestoreFromBackupWithoutHolder(t *testing.T) {
	t.Parallel()
	for how := range outdatedCopies {
		t.Run(how, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				alice, bob, _ := outdatedAuthor(t, how)
				bob.Stop()
				alice.Start()
				x := alice.Node.Primary()
				if _, err := publishThird(t, alice); !errors.Is(err, api.ErrBehind) ||
					!strings.Contains(err.Error(), "4 entries") {
					t.Fatalf("publishing: %v", err)
				}
				if _, err := x.Signer.Restoration.NobodyElse(t.Context()); !errors.Is(err, api.ErrBehind) {
					t.Fatalf("claiming that nobody has more: %v", err)
				}
				if _, err := x.Actions.Keys.RecoverKeys(t.Context(), api.RecoverRequest{WithoutMissing: true}); err != nil {
					t.Fatalf("following the hint: %v", err)
				}
				got, err := publishThird(t, alice)
				if err != nil {
					t.Fatal(err)
				}
				bob.Start()
				testnet.AwaitNil(t, "Bob to follow the recovery", func() error {
					return fetchThird(t, bob, got.Author)
				})
			})
		})
	}
}
