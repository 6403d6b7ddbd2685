//go:build long

package cache

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// TestRememberedListingsAreFresh lets a node remember its listings, changes something at random, and compares them
// with listings that are computed from scratch.
func TestRememberedListingsAreFresh(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newChangingNode(t, seed)
				changes := x.changes()
				for range 3 {
					for _, i := range x.random.Perm(len(changes)) {
						x.check(changes[i])
					}
				}
			})
		})
	}
}

// A changingNode is a node without a site, and the images that it may have.
type changingNode struct {
	*world.Member
	t      *sim.T
	w      *world.World
	random *rand.Rand
	key    string // of a signer
	images []*world.Image
}

type change struct {
	name string
	// apply may fail, as when it removes an image that the node lacks.
	apply func(*world.Image) error
}

func newChangingNode(t *sim.T, seed uint64) *changingNode {
	w := world.New(t)
	withContainerd := func(cfg *node.Config) { cfg.Storage.ContainerdContent = t.TempDir() }
	site := w.Site(1, world.NoSecret, world.Login("alice"), withContainerd)
	x := &changingNode{Member: site[0], t: t, w: w, random: rand.New(rand.NewPCG(seed, 0))}
	x.images = []*world.Image{
		w.Registry.Push("org/app:1", 1000),
		w.Registry.Push("org/linked:1", 2*contentstore.MinSize),
		w.Registry.PushPrivate("org/payroll:1", "alice"),
		x.Publish("tool:1", 1000),
	}
	x.key = w.Registry.Sign(x.images[0], world.SigTag)
	x.StoreInContainerd(x.images[1])
	for _, img := range x.images {
		x.Pull(img.Name).WantImage(img)
	}
	return x
}

func (x *changingNode) changes() []change {
	ctx, rule := x.t.Context(), api.TrustRule{Images: world.RegistryName + "/*", Signatures: 1}
	errOf := func(_ any, err error) error { return err }
	return []change{
		{"pull", func(img *world.Image) error { return x.Pull(img.Name).Err }},
		{"pull all", func(*world.Image) error {
			for _, img := range x.images {
				x.Pull(img.Name)
			}
			return nil
		}},
		{"pull by digest", func(img *world.Image) error { return x.Pull(img.ByDigest()).Err }},
		{"move a tag", func(*world.Image) error {
			x.images[0] = x.w.Registry.Push("org/app:1", 1000)
			return x.Containerd().Resolve(x.images[0].Name).Wait().Err
		}},
		{"delete a tag", func(*world.Image) error {
			x.w.Registry.DeleteTag("org/app:1")
			defer x.w.Registry.Tag("org/app:1", x.images[0])
			return x.Pull(x.images[0].Name).Err
		}},
		{"publish", func(*world.Image) error {
			x.images[3] = x.Publish("tool:1", 1000)
			return nil
		}},
		{"revoke", func(*world.Image) error {
			return errOf(x.API().Revoke(ctx, api.RevokeRequest{Target: "me/tool:1"}))
		}},
		{"remove", func(img *world.Image) error {
			return errOf(x.API().Remove(ctx, api.RemoveRequest{Image: img.Name, Yes: true}))
		}},
		{"evict", func(*world.Image) error {
			return errOf(x.API().Collect(ctx, api.CollectRequest{To: new(int64(1))}, nil))
		}},
		{"pin or unpin", func(img *world.Image) error {
			if x.API().Unpin(ctx, img.Name) == nil {
				return nil
			}
			return errOf(x.API().Pin(ctx, api.PinRequest{Target: img.Name}, nil))
		}},
		{"block or unblock", func(*world.Image) error {
			target := x.images[0].Root.Digest.String()
			if errOf(x.API().Unblock(ctx, target)) == nil {
				return nil
			}
			return errOf(x.API().Block(ctx, api.BlockRequest{Target: target, Reason: "spam"}))
		}},
		{"add or remove a rule", func(*world.Image) error {
			if errOf(x.API().Unrequire(ctx, rule.Images)) != nil {
				requireSignatures(x.t, x.Member, []string{x.key})
			}
			return nil
		}},
		{"find damage", func(img *world.Image) error {
			blobs := x.Node.Primary().Blobs
			if _, err := blobs.Stat(img.Root.Digest); err != nil {
				return err
			}
			x.Corrupt(img.Root.Digest)
			return blobs.Check(ctx, img.Root.Digest)
		}},
		{"delete a file by hand", func(img *world.Image) error {
			return os.Remove(x.Node.Primary().Blobs.Path(img.Root.Digest))
		}},
		{"containerd stores or deletes", func(*world.Image) error {
			for d := range x.images[1].Blobs {
				if os.Remove(contentstore.BlobPath(x.Config.Storage.ContainerdContent, d)) != nil {
					x.StoreInContainerd(x.images[1])
					break
				}
			}
			return nil
		}},
		{"wait", func(*world.Image) error {
			time.Sleep(time.Duration(x.random.IntN(12)) * time.Minute)
			return nil
		}},
	}
}

func (x *changingNode) check(c change) {
	x.t.Helper()
	time.Sleep(2 * time.Second) // nothing is remembered just after a write
	// The kernel's clock is real, and may not tick between two changes.
	for _, dir := range []string{x.Config.Home, x.Config.Storage.ContainerdContent} {
		if err := os.Chtimes(filepath.Join(dir, "blobs", "sha256"), time.Time{}, time.Now().Add(-time.Hour)); err != nil {
			x.t.Fatal(err)
		}
	}
	x.listings()

	img := x.images[x.random.IntN(len(x.images))]
	x.w.Logf("%s, with %s: %v", c.name, img.Name, c.apply(img))
	time.Sleep(time.Duration(x.random.IntN(2)) * time.Second)
	remembered := x.listings()

	outdateAll := func(tx kv.Txn) error { return tx.Delete(pulled.TagKey + "none") }
	if err := x.Node.Primary().Store.Upstream().Update(outdateAll); err != nil {
		x.t.Fatal(err)
	}
	if diff := cmp.Diff(x.listings(), remembered); diff != "" {
		x.t.Fatalf("after %q with %s (-fresh +remembered):\n%s", c.name, img.Name, diff)
	}
}

// listings returns the parts of the node's responses that depend on remembered results.
func (x *changingNode) listings() (all []any) {
	x.t.Helper()
	synctest.Wait()
	var o api.Overview
	var s api.Status
	var images api.ImagesHere
	into := map[string]any{"overview": &o, "status": &s, "images": &images}
	for _, path := range []string{"images", "overview", "status"} { // the first updates the times of the last uses
		res := httptest.NewRecorder()
		x.Node.Handler().ServeHTTP(res, httptest.NewRequest(http.MethodGet, "/api/v1/"+path, nil))
		if err := json.Unmarshal(res.Body.Bytes(), into[path]); err != nil || res.Code != http.StatusOK {
			x.t.Fatalf("GET %s: %v: %s", path, err, res.Body)
		}
	}
	return []any{o.AtRisk, o.RecentImages, o.MostPulled, o.Publishing, s.StoredImages, s.Storage.Pins, images.Images}
}
