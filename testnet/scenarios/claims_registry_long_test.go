//go:build long

package scenarios

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// A domain that has named an author's images becomes a registry only when the user says so.
func TestThreatNameBecomesRegistry(t *testing.T) {
	for name, keepsProof := range map[string]bool{"with proof": true, "without proof": false} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l := fixture.NewClaimLab(t)
				pub := l.Alice.Publish("app:1", fixture.TinyImage(4510))
				l.Prove(l.Alice, "alice.example")
				l.WantFetch("alice.example/app:1", pub.Digest)

				runRegistryAt(t, l, "alice.example")
				l.AdvanceClock(8*fixture.Day, "named")
				if !keepsProof {
					l.Web.Handle("alice.example"+fixture.WellKnown, nil)
					l.AdvanceClock(8*fixture.Day, "nobody")
				}
				l.Bob.Restart().Connect(l.Alice)
				const app, advice = "alice.example/app/manifests/", "dockchain alias rm alice.example"
				if keepsProof {
					l.WantFetch("alice.example/app:1", pub.Digest)
					fixture.WantRegistryResponse(t, l.Bob, app+"2", http.StatusNotFound, advice)
				} else {
					fixture.WantRegistryResponse(t, l.Bob, app+"1", http.StatusForbidden, advice)
				}

				if err := fixture.APIOf(l.Bob).RemoveAlias(t.Context(), "alice.example"); err != nil {
					t.Fatal(err)
				}
				fixture.WantRegistryResponse(t, l.Bob, app+"1", http.StatusOK, `"layers":[]`)
			})
		})
	}
}

// A user who moves a registry to an author's domain need not wait for the weekly check.
func TestMoveRegistryToName(t *testing.T) {
	for name, isTrusted := range map[string]bool{"used": false, "trusted": true} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l := fixture.NewClaimLab(t)
				pub := l.Alice.Publish("app:1", fixture.TinyImage(4511))
				l.Prove(l.Alice, "alice.example")
				if isTrusted {
					if _, err := fixture.APIOf(l.Bob).Trust(t.Context(), api.TrustRequest{Name: "alice.example"}); err != nil {
						t.Fatal(err)
					}
				}
				l.WantFetch("alice.example/app:1", pub.Digest)
				runRegistryAt(t, l, "alice.example")
				l.ClockOffset.Add(int64(fixture.Day))
				if err := fixture.APIOf(l.Bob).RemoveAlias(t.Context(), "alice.example"); err != nil {
					t.Fatal(err)
				}
				fixture.WantRegistryResponse(t, l.Bob, "alice.example/app/manifests/1", http.StatusOK, `"layers":[]`)
			})
		})
	}
}

// A copied rule covers a domain on a node that knows it only as a registry, whatever the author is called in the file.
func TestCopiedRuleCoversDomain(t *testing.T) {
	for _, person := range []string{"alice", "alice.example"} {
		t.Run(person, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				l := fixture.NewClaimLab(t)
				pub := l.Alice.Publish("app:1", fixture.TinyImage(4512))
				l.Prove(l.Alice, "alice.example")
				l.WantFetch("alice.example/app:1", pub.Digest)
				fixture.Trust(t, l.Bob, map[string]*testnet.Node{person: l.Alice})
				requireOf(t, l.Bob, 1, "alice.example/*", person)
				l.WantFetch("alice.example/app:1", pub.Digest)

				runRegistryAt(t, l, "alice.example")
				text, err := os.ReadFile(filepath.Join(l.Bob.Home(), "trust.toml"))
				if err == nil {
					err = os.WriteFile(filepath.Join(l.Carol.Home(), "trust.toml"), text, 0o600)
				}
				if err != nil {
					t.Fatal(err)
				}
				fixture.WantRegistryResponse(t, l.Carol, "alice.example/app/manifests/1", http.StatusForbidden, person)
			})
		})
	}
}
