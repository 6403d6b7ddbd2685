package scenarios

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// announcesLog reports whether observer finds n among the holders of author's log in the DHT.
func announcesLog(t *sim.T, observer, n *testnet.Node, author string) (found bool) {
	for info := range observer.Primary().Host.FindProviders(t.Context(), []byte("/log-holder/"+author), 0) {
		found = found || info.ID == n.ID()
	}
	return found
}

// Announcements do not depend on trust. Two nodes at their log budget fetch the same image, and only one of them
// trusts its endorser and its second publisher.
func TestThreatAnnouncementsRevealTrust(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, ctx := startWithoutLogSpace(t, 5), t.Context()
		alice, erin, rita, trusting, other := net.Node(0), net.Node(1), net.Node(2), net.Node(3), net.Node(4)
		app := alice.Publish("app:1", fixture.TinyImage(1))
		endorsed, err := erin.Primary().Endorse(ctx, api.EndorseRequest{Target: app.Magnet})
		if err != nil {
			t.Fatal(err)
		}
		friends := []string{endorsed.Author, rita.Publish("copy:1", fixture.TinyImage(1)).Author}
		if _, err := trusting.Primary().Actions.People.Trust(ctx, api.TrustRequest{Name: "friends", Keys: friends}); err != nil {
			t.Fatal(err)
		}
		for _, id := range friends {
			testnet.AwaitNil(t, "a trusted log", func() error {
				return errorOf(trusting.Primary().Ledger.Head(ledger.AuthorID(id)))
			})
		}
		for _, n := range []*testnet.Node{trusting, other} {
			n.Fetch(app.Magnet)
			time.Sleep(noticeInterval)
			for _, id := range append(friends, app.Author) {
				if got := announcesLog(t, alice, n, id); got != (id == app.Author) {
					t.Errorf("%v announces the log of %s: %v", n, id, got)
				}
			}
		}
	})
}

// All custodians are gone. A returning node republishes the revocation of an image that it holds, and nothing of an
// author whom it only trusts.
func TestHoldersRepublishRevocations(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, ctx := startWithoutLogSpace(t, 3), t.Context()
		alice, erin, bob := net.Node(0), net.Node(1), net.Node(2)
		held, trusted := alice.Publish("app:1", fixture.TinyImage(1)), erin.Publish("app:1", fixture.TinyImage(2))
		bob.Fetch(held.Magnet)
		err := errorOf(bob.Primary().Actions.People.Trust(ctx, api.TrustRequest{Name: "erin", Keys: []string{trusted.Author}}))
		bob.Stop() // so that he does not become a custodian
		for _, n := range []*testnet.Node{alice, erin} {
			err = errors.Join(err, errorOf(n.Primary().Signer.Revoke(ctx, api.RevokeRequest{Target: "me/app:1"})))
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // until the notices have been sent, or he would still get them
		bob = bob.Start()
		for _, link := range []string{held.Magnet, trusted.Magnet} {
			testnet.Await(t, "Bob to catch up", func() bool {
				return errorOf(bob.Primary().Fetch(ctx, api.FetchRequest{Target: link}, nil)) != nil
			})
			bob.Refuses(link, ledger.RuleUnrevoked)
		}
		alice.Stop()
		erin.Stop()
		custodian := net.Add(bob.Restart())
		time.Sleep(noticeInterval / 2)
		for author, want := range map[string]bool{held.Author: true, trusted.Author: false} {
			list, err := bob.Primary().Host.Request(ctx, custodian.ID(), "notices", fmt.Appendf(nil, `{"author":%q}`, author))
			if err != nil || strings.Contains(string(list), `"2":`) != want {
				t.Errorf("got %s, %v; want the revocation: %v", list, err, want)
			}
		}
	})
}

// A public peer hears nothing of a private network's revocation, nor of its link.
func TestPrivateRecordsStayInside(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		net, ctx := testnet.New(t, 1).Start(), t.Context()
		n, outsider := net.Node(0), net.Hostile()
		refuse := func([]byte) ([]byte, error) { return nil, api.ErrNotFound }
		outsider.Answer("notices", refuse).Answer("releases", refuse).Connect(n)
		fixture.AddNetwork(t, clientOf(n), api.NetworkRequest{Name: "acme"})
		acme := clientOf(n).In("acme")
		p, err := fixture.TryPublish(t, acme, "me/plan:1", smallImage(t, 1))
		if err = errors.Join(err, errorOf(acme.Revoke(ctx, api.RevokeRequest{Target: p.Digest}))); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Primary().Actions.Images.Show(ctx, testnet.BareMagnet(t, p.Magnet)); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("in the public network: %v", err)
		}
		time.Sleep(2 * time.Minute)
		if asked := outsider.Asked("notices") + outsider.Asked("releases"); asked > 0 {
			t.Errorf("the outsider got %d requests", asked)
		}
		n.Publish("app:1", fixture.TinyImage(2))
		testnet.Await(t, "a public head to reach it", func() bool { return outsider.Asked("notices") > 0 })
	})
}
