//go:build e2e

package network

import (
	"fmt"
	"strings"
	"testing"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/netns"
)

// One server is enough for an author and users behind routers, with the default reach.
func TestSmallestNetwork(t *testing.T) {
	t.Parallel()
	for name, newPlace := range map[string]func(*netns.Lab) (*netns.Place, error){
		"public": func(l *netns.Lab) (*netns.Place, error) { return l.Public(netns.Link{}) },
		"cloud": func(l *netns.Lab) (*netns.Place, error) {
			p, err := l.Home(netns.Cone, netns.Link{})
			if err != nil {
				return nil, err
			}
			return p, p.ForwardAll()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lab := newRoadLab(t)
			place, err := newPlace(lab.Lab)
			if err != nil {
				t.Fatal(err)
			}
			const auto = "--reach=auto"
			server, join := lab.run(place), "--bootstrap="+place.Addr.String()
			author := lab.home(netns.Cone, auto, join)
			testnet.Await(t, "the author to identify the server", func() bool { return author.peer(server).Agent != "" })
			layout := testnet.Image{Seed: 11, Layers: []int64{1 << 20}}.Lay(t)
			pub := author.publish("app:1.0", layout)
			if !strings.Contains(pub.Magnet, "x.dc=/ip4/"+place.Addr.String()+"/") {
				t.Errorf("the link does not name the server: %s", pub.Magnet)
			}
			stranger := lab.home(netns.Cone, auto) // has only the link
			stranger.fetch(pub.Magnet, layout, nil)
			server.awaitReach("public", true)
			author.awaitReach("private", false) // so it no longer answers DHT lookups itself
			stranger.Stop()

			server.Stop()
			server.Process = testnet.RunWithin(t, place.Within(), lab.bin, server.Home())
			lab.home(netns.Symmetric, auto, join).fetch(pub.Author+"/app:1.0", layout, nil)
		})
	}
}

func (n *roadNode) awaitReach(reach string, relaying bool) {
	n.lab.t.Helper()
	testnet.AwaitNil(n.lab.t, "the reach to be "+reach, func() error {
		s, err := n.Status(n.lab.t.Context())
		if err == nil && (s.Reach != reach || s.Relaying != relaying) {
			err = fmt.Errorf("reach %s, relaying %t", s.Reach, s.Relaying)
		}
		return err
	})
}
