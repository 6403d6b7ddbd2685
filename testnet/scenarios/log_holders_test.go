package scenarios

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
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
func endorseAs(t *sim.T, name string, m *world.Member, img *world.Image) api.TrustRequest {
	t.Helper()
	if _, err := m.Node.Primary().Endorse(t.Context(), api.EndorseRequest{Target: img.Name}); err != nil {
		t.Fatal(err)
	}
	return api.TrustRequest{Name: name, Keys: []string{string(m.Node.Primary().Me.ID)}}
}

func errorOf[T any](_ T, err error) error { return err }

// pullWithRule pulls app:1 under a rule that needs the signature of the given person.
func pullWithRule(t *sim.T, m *world.Member, app *world.Image, person api.TrustRequest) error {
	x, rule := m.Node.Primary(), api.TrustRule{Images: strings.TrimSuffix(app.Name, ":1"), Signatures: 1}
	err := errors.Join(errorOf(x.Actions.People.Trust(t.Context(), person)), errorOf(x.Approver.Require(t.Context(), rule)))
	return errors.Join(err, m.Skopeo().Pull(app.Name).Err)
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
		if _, err := carol.Node.Primary().Actions.People.Trust(ctx, trustErin); err != nil {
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

// The endorser's newest entry does not lead to the image, but a rule knows which image it is about.
func TestRuleFindsEndorserAtTheImagesHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w := world.New(t)
		fullMember(w, "public").Publish("filler:1", 100)
		alice, erin, bob := fullMember(w, "public"), fullMember(w, "private"), fullMember(w, "private")
		app := alice.Publish("app:1", 100)
		trustErin := endorseAs(t, "erin", erin, app)
		erin.Publish("other:1", 100)
		if err := pullWithRule(t, bob, app, trustErin); err != nil {
			t.Fatal(err)
		}
		erin.Stop()
		if err := pullWithRule(t, fullMember(w, "private"), app, trustErin); err != nil {
			t.Error(err)
		}
	})
}

// Nobody has the endorser's log. The DHT has her endorsement, and its revocation.
func TestRevokedEndorsementInTheDHT(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		alice, erin := fullMember(w, "public"), fullMember(w, "private")
		app := alice.Publish("app:1", 100)
		trustErin := endorseAs(t, "erin", erin, app)
		carol := fullMember(w, "private")
		s, err := alice.API().Show(ctx, app.Name)
		err = errors.Join(err, errorOf(erin.API().Revoke(ctx, api.RevokeRequest{Target: s.Digest})))
		erin.Stop()
		if err = errors.Join(err, errorOf(carol.API().Trust(ctx, trustErin))); err != nil {
			t.Fatal(err)
		}
		s, err = carol.API().Show(ctx, app.Name)
		if err != nil || s.OpinionsIncomplete || s.Standing != nil || s.Endorsements != nil {
			t.Errorf("got %+v, %v", s, err)
		}
	})
}

// Nobody announces a sharer's log. Its newest entry and the image's link both lead to a holder.
func TestSharersLogIsFoundAtTheImagesHolders(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		w, ctx := world.New(t), t.Context()
		fullMember(w, "public").Publish("filler:1", 100)
		sam, bob, app := fullMember(w, "private"), fullMember(w, "private"), w.Registry.Push("org/app:1", 100)
		shared, err := sam.API().Share(ctx, api.ShareRequest{Name: app.Name}, nil)
		if err = errors.Join(err, errorOf(bob.API().Fetch(ctx, api.FetchRequest{Target: shared.Magnet}, nil))); err != nil {
			t.Fatal(err)
		}
		id, carol, dave := string(sam.Node.Primary().Me.ID), fullMember(w, "private"), fullMember(w, "private")
		sam.Stop()
		if _, err := carol.API().Author(ctx, id); err != nil {
			t.Errorf("by its author: %v", err)
		}
		if _, err := dave.API().Show(ctx, shared.Magnet); err != nil {
			t.Errorf("by the link: %v", err)
		}
	})
}
