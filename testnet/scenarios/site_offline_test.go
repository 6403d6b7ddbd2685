package scenarios

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

// While a registry is down, site members exchange tag resolutions and the images' blobs. Non-members on the LAN get
// nothing.
func TestSiteTellsTagsWhileRegistryIsAway(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		secret := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(secret, []byte("a secret of this test alone\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		o := fixture.NewOrigin(t)
		l := testnet.Image{Seed: 95, Layers: []int64{300_000, 4000}}.Lay(t)
		o.Push(l, "1.0")
		const one, other, stranger = 0, 1, 2
		nodes := testnet.New(t, 3).Configure(func(i int, cfg *node.Config) {
			cfg.Pull.Fresh = -1
			if i != stranger {
				cfg.Site = site.Config{Name: "office", SecretFile: secret}
			}
		}).Start().Connect()
		name := o.Host + "/org/app"
		has := fixture.NewPuller(t, nodes.Node(one))
		has.Pull(name + ":1.0")
		has.WantAllBlobs(name, l)

		for _, trouble := range []struct {
			name string
			make func()
		}{
			{"busy", func() {
				o.Set(func() {
					o.Intercept = func(w http.ResponseWriter, _ *http.Request) bool {
						w.WriteHeader(http.StatusServiceUnavailable)
						return true
					}
				})
			}},
			{"gone", o.Server.Close},
		} {
			trouble.make()
			p := fixture.NewPuller(t, nodes.Node(other))
			testnet.AwaitNil(t, "a member to know the tag of a registry that is "+trouble.name, func() error {
				got, err := p.Try(name + ":1.0")
				switch {
				case err != nil:
					return err
				case got.Root.Digest != l.Root.Digest:
					return fmt.Errorf("it is %s", got.Root.Digest)
				case got.Stale.IsZero():
					return errors.New("the answer is not marked as an old one")
				}
				return nil
			})
			p.WantAllBlobs(name, l)
			if _, err := (fixture.NewPuller(t, nodes.Node(stranger))).Try(name + ":1.0"); !errors.Is(err, api.ErrUpstream) {
				t.Errorf("%s: who is no member pulled the tag: %v", trouble.name, err)
			}
		}
		p := fixture.NewPuller(t, nodes.Node(other))
		if r := p.Record(name + ":1.0"); !strings.Contains(r.Why, nodes.Node(one).ID().String()) {
			t.Errorf("the list of pulls does not say whose answer it was: %q", r.Why)
		}

		// What has a digest is for all neighbours.
		q := fixture.NewPuller(t, nodes.Node(stranger))
		q.Pull(name + "@" + l.Root.Digest.String())
		q.WantAllBlobs(name, l)

		// After a restart it is as before.
		nodes.Node(one).Restart()
		nodes.Connect()
		if got := has.Pull(name + ":1.0"); got.Stale.IsZero() || !slices.Contains([]string{"", nodes.Node(other).ID().String()}, got.Whose) {
			t.Errorf("after a restart: %+v", got)
		}
	})
}

// A registry outage longer than the maximum backoff does not delay pulls of cached images, and ends with the first
// response.
func TestRegistryAwayForLong(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		o := fixture.NewOrigin(t)
		before := testnet.Image{Seed: 96, Layers: []int64{4000}}.Lay(t)
		after := testnet.Image{Seed: 97, Layers: []int64{4000}}.Lay(t)
		o.Push(before, "1.0")
		net := testnet.New(t, 1).Configure(func(_ int, cfg *node.Config) { cfg.Pull.Fresh = -1 }).Start()
		p, name := fixture.NewPuller(t, net.Node(0)), o.Host+"/org/app:1.0"
		p.Pull(name)
		asked := 0
		o.Set(func() {
			o.Intercept = func(http.ResponseWriter, *http.Request) bool {
				o.Set(func() { asked++ })
				panic(http.ErrAbortHandler) // the connection breaks
			}
		})
		for range 120 { // ten minutes, in which the pause grows to 30 seconds
			if got := p.Pull(name); got.Stale.IsZero() || got.Root.Digest != before.Root.Digest {
				t.Errorf("while it is away: %+v", got)
			}
			time.Sleep(5 * time.Second)
		}
		o.Set(func() {
			if asked < 20 {
				t.Errorf("it was asked %d times", asked)
			}
		})
		o.Set(func() { o.Intercept = nil })
		o.Push(after, "1.0")
		testnet.AwaitNil(t, "the answer of the registry that is back", func() error {
			if got := p.Pull(name); !got.Stale.IsZero() || got.Root.Digest != after.Root.Digest {
				return fmt.Errorf("it is %+v", got)
			}
			return nil
		})
	})
}
