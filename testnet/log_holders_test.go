package main_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// fullMember starts a node without space for strangers' logs. Nobody meets a private one by chance.
func fullMember(w *world.World, reach string) *world.Member {
	m := w.Site(1, world.NoSecret, func(cfg *node.Config) {
		cfg.Site.Off, cfg.LogBudget, cfg.Reach = true, 1, reach
	})[0]
	time.Sleep(5 * time.Second) // to join the DHT
	return m
}

// endorseAs endorses img, and returns the request that trusts the endorser.
func endorseAs(t *sim.T, name string, m *world.Member, img *world.Image) exchange.TrustRequest {
	t.Helper()
	if _, err := m.Node.Exchange().Endorse(t.Context(), exchange.EndorseRequest{Target: img.Name}); err != nil {
		t.Fatal(err)
	}
	return exchange.TrustRequest{Name: name, Keys: []string{string(m.Node.Exchange().Me.ID)}}
}

// The author and an endorser are offline. Only Bob has their logs, and no newcomer is connected to him.
func TestLogsAreFoundAtTheirHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		fullMember(w, "public").Publish("filler:1", 100)
		alice, erin, bob := fullMember(w, "private"), fullMember(w, "private"), fullMember(w, "private")
		app := alice.Publish("app:1", 100)
		trustErin := endorseAs(t, "erin", erin, app)
		requireErin := func(m *world.Member) error {
			_, err := m.Node.Exchange().Trust(ctx, trustErin)
			rule := exchange.TrustRule{Images: strings.TrimSuffix(app.Name, ":1"), Signatures: 1}
			_, rerr := m.Node.Exchange().Require(ctx, rule)
			return errors.Join(err, rerr, m.Skopeo().Pull(app.Name).Err)
		}
		shown, err := alice.API().Show(ctx, app.Name)
		if err = errors.Join(err, requireErin(bob)); err != nil {
			t.Fatal(err)
		}
		alice.Stop()
		erin.Stop()

		for name, use := range map[string]func(*world.Member) error{
			"pull by name": func(m *world.Member) error { return m.Skopeo().Pull(app.Name).Err },
			"a rule":       requireErin,
			"show": func(m *world.Member) error {
				_, err := m.API().Show(ctx, app.Name)
				return err
			},
			"verify": func(m *world.Member) error {
				_, err := m.API().Verify(ctx, shown.Magnet, nil)
				return err
			},
		} {
			carol := fullMember(w, "private")
			if slices.Contains(carol.Node.Exchange().Net.Connected(), bob.Node.Host().ID()) {
				t.Fatal("Carol has met Bob already")
			}
			if err := use(carol); err != nil {
				t.Errorf("%s: %v", name, err)
			}
			carol.Stop()
		}
	})
}

// Nobody has the endorser's log, so her endorsement is only in the DHT.
func TestReputationAtTheFirstLook(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		alice, erin := fullMember(w, "public"), fullMember(w, "private")
		app, tool := alice.Publish("app:1", 100), alice.Publish("tool:1", 100)
		trustErin := endorseAs(t, "erin", erin, app)
		carol := fullMember(w, "private")
		erin.Stop()
		if _, err := carol.Node.Exchange().Trust(ctx, trustErin); err != nil {
			t.Fatal(err)
		}
		s, err := carol.API().Show(ctx, app.Name)
		if err != nil || s.OpinionsIncomplete || s.Standing == nil || len(s.Endorsements) != 1 {
			t.Fatalf("the first look: %+v, %v", s, err)
		}
		if e := s.Endorsements[0]; e.Person != "erin" || !e.Unconfirmed {
			t.Errorf("the endorsement: %+v", e)
		}

		thaw, start := alice.Freeze(), time.Now()
		s, err = carol.API().Show(ctx, tool.Name)
		if took := time.Since(start); err != nil || !s.OpinionsIncomplete || took > 3*time.Second {
			t.Errorf("with a silent network, after %v: %+v, %v", took, s, err)
		}
		thaw()
		time.Sleep(time.Second)
		if s, err = carol.API().Show(ctx, tool.Name); err != nil || s.OpinionsIncomplete || len(s.Endorsements) > 0 {
			t.Errorf("after the answer: %+v, %v", s, err)
		}
	})
}
