//go:build long

package scenarios

import (
	"bytes"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
)

var keptSeeds = flag.Int("kept-seeds", 2, "number of histories of TestKeptImagesAgreeWithModel")

const (
	keptQuota  = 600_000
	fillerSize = 200_000
)

// A node with a full quota pins, follows, unpins, imports, publishes and is pushed the same images under several names,
// while an author and a registry move their tags. After each step, it has what keptModel keeps, and can evict the rest.
// In the end, a default backup brings back what may exist nowhere else.
func TestKeptImagesAgreeWithModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(*keptSeeds) {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				h := newKeptHistory(t, seed+1)
				for range 30 {
					h.step()
					h.check()
				}
				h.checkRestore()
			})
		})
	}
}

type keptHistory struct {
	t           *sim.T
	random      *rand.Rand
	model       *keptModel
	alice, node *testnet.Node
	origin      *fixture.Origin
	repos       [2]string // the author's and the registry's

	images  []*testnet.Layout
	fillers []string // images that together exceed the quota
	steps   []string

	byAlice, byNode []int // the images that each has ever released
}

func newKeptHistory(t *sim.T, seed uint64) *keptHistory {
	net := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		cfg.Pull.Fresh = -1
		if i == 1 {
			cfg.Storage = retention.StorageConfig{Quota: keptQuota, Settle: time.Nanosecond, FollowEvery: 10 * time.Second}
		}
	}).Start().Connect().AwaitPeers(1)
	h := &keptHistory{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), model: newKeptModel(),
		alice: net.Node(0), node: net.Node(1), origin: fixture.NewOrigin(t),
	}
	h.repos = [2]string{fixture.AuthorID(t, h.alice) + "/app", h.origin.Host + "/org/app"}
	for i := range uint64(keptQuota/fillerSize + 1) {
		tag := fmt.Sprint("filler", i)
		h.origin.Push(small(1000+i, fillerSize/1000).Lay(t), tag)
		h.fillers = append(h.fillers, h.repos[1]+":"+tag)
	}
	for _, repo := range h.repos {
		h.moveTag(repo + ":1")
		h.moveTag(repo + ":2")
	}
	return h
}

func (h *keptHistory) note(format string, args ...any) {
	h.steps = append(h.steps, strings.ReplaceAll(fmt.Sprintf(format, args...), h.repos[0], "alice/app"))
}

func (h *keptHistory) fail(format string, args ...any) {
	h.t.Helper()
	h.t.Fatalf("%s, after:\n%s", fmt.Sprintf(format, args...), strings.Join(h.steps, "\n"))
}

func (h *keptHistory) must(_ any, err error) {
	h.t.Helper()
	if err != nil {
		h.fail("%v", err)
	}
}

// someImage returns one of the two newest images, so that images get several names, or sometimes a new one.
func (h *keptHistory) someImage() int {
	if len(h.images) == 0 || h.random.IntN(4) == 0 {
		h.images = append(h.images, small(uint64(len(h.images)+1), 10).Lay(h.t))
		return len(h.images) - 1
	}
	return max(0, len(h.images)-1-h.random.IntN(2))
}

// oneOf calls do with one of names, if there are any.
func (h *keptHistory) oneOf(names []string, do func(name string)) {
	if len(names) > 0 {
		do(names[h.random.IntN(len(names))])
	}
}

func (h *keptHistory) step() {
	tags := slices.Sorted(maps.Keys(h.model.tags))
	switch n := h.random.IntN(28); {
	case n < 4:
		h.moveTag(fmt.Sprint(h.repos[h.random.IntN(2)], ":", 1+h.random.IntN(3)))
	case n < 9:
		h.oneOf(tags, h.pin)
	case n < 10:
		h.oneOf(tags, h.pinDigest)
	case n < 12:
		h.oneOf(tags, h.follow)
	case n < 14:
		h.oneOf(tags, h.importTag)
	case n < 21:
		h.oneOf(h.model.names(), h.unpin)
	case n < 22:
		h.unpinImage(h.random.IntN(len(h.images)))
	case n < 23:
		h.push(h.someImage())
	case n < 24:
		h.publish(h.someImage())
	case n < 26:
		h.oneOf(slices.Sorted(maps.Keys(h.model.own)), h.revokeOwn)
	case n < 27:
		h.oneOf(slices.DeleteFunc(tags, h.isRegistryName), h.revoke)
	default:
		h.note("restart")
		h.node.Restart().Connect(h.alice)
	}
}

func (h *keptHistory) isRegistryName(name string) bool { return strings.HasPrefix(name, h.repos[1]) }

func tagOfName(name string) string { return name[strings.LastIndexByte(name, ':')+1:] }

func (h *keptHistory) moveTag(name string) {
	image := h.someImage()
	h.note("%s becomes image %d", name, image)
	if h.isRegistryName(name) {
		h.origin.Push(h.images[image], tagOfName(name))
	} else {
		h.alice.PublishLayout("app:"+tagOfName(name), h.images[image])
		h.byAlice = append(h.byAlice, image)
		fixture.AwaitLogApplied(h.t, h.node, h.alice)
	}
	h.model.moveTag(name, image)
}

func (h *keptHistory) revoke(name string) {
	h.note("the author revokes %s", name)
	h.must(fixture.APIOf(h.alice).Revoke(h.t.Context(), api.RevokeRequest{Target: "me/app:" + tagOfName(name)}))
	fixture.AwaitLogApplied(h.t, h.node, h.alice)
	delete(h.model.tags, name)
}

func (h *keptHistory) pin(name string) {
	h.note("pin %s", name)
	h.must(fixture.APIOf(h.node).Pin(h.t.Context(), api.PinRequest{Target: name}, nil))
	h.model.pin(name)
}

func (h *keptHistory) pinDigest(tagged string) {
	image := h.model.tags[tagged]
	name := strings.TrimSuffix(tagged, ":"+tagOfName(tagged)) + "@" + h.images[image].Root.Digest.String()
	h.note("pin %s, which is image %d", name, image)
	h.must(fixture.APIOf(h.node).Pin(h.t.Context(), api.PinRequest{Target: name}, nil))
	h.model.pins[modelPin{name, image}] = true
}

func (h *keptHistory) follow(name string) {
	h.note("follow %s", name)
	h.must(fixture.APIOf(h.node).Pin(h.t.Context(), api.PinRequest{Target: name, Follow: true}, nil))
	h.model.follow(name)
}

func (h *keptHistory) importTag(name string) {
	h.note("import %s", name)
	stick := "oci:" + h.t.TempDir()
	export := api.StickExportRequest{Export: stick, Targets: []api.StickTarget{{Name: name}}}
	h.must(fixture.APIOf(h.alice).ExportStick(h.t.Context(), export, nil))
	res, err := fixture.APIOf(h.node).ImportStick(h.t.Context(), api.StickImportRequest{Source: stick}, nil)
	if err != nil || len(res.Images) != 1 || res.Images[0].Error != "" {
		h.fail("the import returns %+v, %v", res, err)
	}
	if h.isRegistryName(name) {
		h.model.importMoved(name)
	} else {
		h.model.importRelease(name)
	}
	h.model.imported[modelPin{name, h.model.tags[name]}] = true
}

func (h *keptHistory) unpin(name string) {
	h.note("unpin %s", name)
	h.must(nil, fixture.APIOf(h.node).Unpin(h.t.Context(), name))
	h.model.unpin(name)
}

func (h *keptHistory) unpinImage(image int) {
	if !h.model.isPinned(image) || hasImage(h.model.follows, image) {
		return
	}
	h.note("unpin the digest of image %d", image)
	h.must(nil, fixture.APIOf(h.node).Unpin(h.t.Context(), h.images[image].Root.Digest.String()))
	h.model.unpinImage(image)
}

func (h *keptHistory) push(image int) {
	h.note("push image %d", image)
	l, repo := h.images[image], "http://"+h.node.Addresses().Registry+"/v2/team/pushed/"
	for d := range l.Blobs {
		if d != l.Root.Digest {
			url := repo + "blobs/uploads/?digest=" + d.String()
			fixture.MustRequest(h.t, http.MethodPost, url, "application/octet-stream", h.origin.Read(l, d))
		}
	}
	manifest, err := os.ReadFile(l.Path(l.Root.Digest))
	h.must(nil, err)
	fixture.MustRequest(h.t, http.MethodPut, repo+"manifests/latest", l.Root.MediaType, manifest)
	h.model.pushed[image] = true
}

func (h *keptHistory) publish(image int) {
	name := fmt.Sprint("own:", len(h.steps))
	h.note("publish image %d as %s", image, name)
	h.node.PublishLayout(name, h.images[image])
	h.model.own[name] = image
	h.byNode = append(h.byNode, image)
}

func (h *keptHistory) revokeOwn(name string) {
	h.note("revoke %s", name)
	h.must(fixture.APIOf(h.node).Revoke(h.t.Context(), api.RevokeRequest{Target: "me/" + name}))
	delete(h.model.own, name)
}

// check lets the node catch up with followed tags, and empties its cache. It then fills the quota for the next step.
func (h *keptHistory) check() {
	fixture.Collect(h.t, h.node, 0)
	for image, l := range h.images {
		// A node keeps a release that it has revoked while another author's release of that image is valid.
		mayStay := slices.Contains(h.byNode, image) && slices.Contains(h.byAlice, image)
		if !h.model.keeps(image) && !mayStay && layersOn(h.node, l) > 0 {
			h.fail("image %d cannot be evicted", image)
		}
	}
	for _, name := range h.fillers {
		h.must(fixture.APIOf(h.node).Fetch(h.t.Context(), api.FetchRequest{Target: name}, nil))
		time.Sleep(time.Second) // lets the image settle
	}
	all, err := fixture.APIOf(h.node).Pins(h.t.Context())
	h.must(nil, err)
	for image, l := range h.images {
		if h.model.keeps(image) && layersOn(h.node, l) < len(l.Blobs) {
			h.fail("image %d was evicted", image)
		}
		isListed := slices.ContainsFunc(all.Pins, func(p api.Pin) bool { return p.Digest == l.Root.Digest.String() })
		if isListed != h.model.isPinned(image) {
			h.fail("image %d has a pin: %t, want %t", image, isListed, !isListed)
		}
	}
}

// checkRestore replaces the node's data with a default backup, while nobody else can supply an image.
func (h *keptHistory) checkRestore() {
	h.note("back up and restore")
	var archive bytes.Buffer
	h.must(nil, h.node.Node.Primary().Backup(h.t.Context(), &archive, api.KeptImages))
	h.node.Stop()
	h.alice.Stop()
	h.origin.GoOffline()
	h.must(nil, os.RemoveAll(h.node.Home()))
	h.must(datadir.Restore(h.t.Context(), &archive, h.node.Home(), true, slog.New(slog.DiscardHandler)))
	h.node.Start()
	fixture.Collect(h.t, h.node, 0)
	for image, l := range h.images {
		if h.model.isOnlyCopy(image) && layersOn(h.node, l) < len(l.Blobs) {
			h.fail("image %d did not come back", image)
		}
	}
}
