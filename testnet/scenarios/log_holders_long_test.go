//go:build long

package scenarios

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// The author and an endorser are offline. Only Bob has their logs, and no newcomer is connected to him.
func TestLogsAreFoundAtTheirHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		fullMember(w, "public").Publish("filler:1", 100)
		alice, erin, bob := fullMember(w, "private"), fullMember(w, "private"), fullMember(w, "private")
		app := alice.Publish("app:1", 100)
		trustErin := endorseAs(t, "erin", erin, app)
		requireErin := func(m *world.Member) error { return pullWithRule(t, m, app, trustErin) }
		shown, err := alice.API().Show(ctx, app.Name)
		if err = errors.Join(err, requireErin(bob)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second) // Erin gives the DHT her head only after she has seen Bob's copy
		alice.Stop()
		erin.Stop()

		bare, erinID := testnet.BareMagnet(t, shown.Magnet), trustErin.Keys[0]
		for name, use := range map[string]func(*world.Member) error{
			"pull by name":       func(m *world.Member) error { return m.Skopeo().Pull(app.Name).Err },
			"a rule":             requireErin,
			"show":               func(m *world.Member) error { return errorOf(m.API().Show(ctx, app.Name)) },
			"verify":             func(m *world.Member) error { return errorOf(m.API().Verify(ctx, shown.Magnet, nil)) },
			"verify a bare link": func(m *world.Member) error { return errorOf(m.API().Verify(ctx, bare, nil)) },
			"show a bare link":   func(m *world.Member) error { return errorOf(m.API().Show(ctx, bare)) },
			"prove":              func(m *world.Member) error { return errorOf(m.API().ProveRelease(ctx, bare)) },
			"prove signatures":   func(m *world.Member) error { return errorOf(m.API().ProveSignatures(ctx, bare, "")) },
			"witnesses":          func(m *world.Member) error { return errorOf(m.API().Sighting(ctx, bare)) },
			"an endorser's log":  func(m *world.Member) error { return errorOf(m.API().Author(ctx, erinID)) },
			"fetch": func(m *world.Member) error {
				return errorOf(m.API().Fetch(ctx, api.FetchRequest{Target: bare}, nil))
			},
			"contents": func(m *world.Member) error {
				return errorOf(m.API().Contents(ctx, api.ContentsRequest{Target: bare}))
			},
			"endorse": func(m *world.Member) error {
				return errorOf(m.API().Endorse(ctx, api.EndorseRequest{Target: bare, Ask: true}))
			},
			"talk": func(m *world.Member) error {
				return errorOf(m.API().Threads(ctx, api.TalkRequest{Repo: app.Name}))
			},
		} {
			carol := fullMember(w, "private")
			if slices.ContainsFunc(carol.Node.Primary().Host.Peers(), func(p p2p.PeerInfo) bool {
				return p.Member && p.ID == bob.Node.Primary().Host.ID()
			}) {
				t.Fatal("Carol has met Bob already")
			}
			if err := use(carol); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			carol.Stop()
		}
	})
}
