//go:build long

package cache

import (
	"context"
	"iter"
	"time"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// settleTime is enough for a queued push to be published, and for an entry to reach the other nodes.
const settleTime = 10 * time.Second

// A revocationLab has the nodes of [TestRevocationReachesEveryWay]. Three of them have released images, each in its
// own way. The others use the laptop's.
type revocationLab struct {
	*team
	pusher, gate        *world.Member // pusher publishes on push, as an author of its own
	reader, puller      *world.Member // puller never fetches, so it stores only the platforms that it has pulled
	importer, neighbour *world.Member // an offline site

	byHand, onPush, byGateway *testRelease
}

// A testRelease is the release with the tag 1 in a repository.
type testRelease struct {
	author    *world.Member
	repo      string
	key       string // the fingerprint of the key that signed it
	image     *world.Image
	platforms map[way]string // digests; nil for a single manifest
	link      string
}

func newRevocationLab(t *sim.T, images []taggedImage) *revocationLab {
	w := world.New(t)
	keeper := w.Site(1, world.NoSecret)[0]
	laptop := w.Site(1, world.NoSecret, world.Keeper(keeper), world.Guests())[0]
	x := &revocationLab{team: &team{t, w, keeper, laptop}}
	x.gate = x.gateway()
	x.pusher = w.Site(1, world.NoSecret)[0]
	x.reader = w.Site(1, world.NoSecret)[0]
	x.puller = w.Site(1, world.NoSecret)[0]
	offline := w.Site(2, world.NoSecret)
	w.Partition(offline...)
	x.importer, x.neighbour = offline[0], offline[1]

	x.byHand = x.release(laptop, "app", 1, images, func(tag string, img *world.Image) {
		laptop.Push("me/app:"+tag, img)
		req := api.PublishRequest{Source: "blobs:" + img.Root.Digest.String(), As: "me/app:" + tag}
		x.must(laptop.API().Publish(t.Context(), req, nil))
	})
	x.publishing(x.pusher, "app")
	x.onPush = x.release(x.pusher, "app", 2, images, func(tag string, img *world.Image) {
		x.pusher.Push("me/app:"+tag, img)
	})
	x.byGateway = x.release(laptop, "acme/app", 3, images, func(tag string, img *world.Image) {
		x.gate.Push("acme/app:"+tag, img)
	})

	var names []string
	for _, i := range images {
		names = append(names, "me/app:"+i.tag)
	}
	x.carryStick(names...)
	return x
}

// release builds images from seed, and calls publish for each.
func (x *revocationLab) release(
	author *world.Member, repo string, seed uint64, images []taggedImage, publish func(tag string, img *world.Image),
) *testRelease {
	r := &testRelease{author: author, repo: repo}
	for _, i := range images {
		img := x.w.Load(testnet.Image{Seed: seed, Layers: []int64{100}, Platforms: i.platforms}.Lay(x.t))
		publish(i.tag, img)
		time.Sleep(settleTime)
		if i.tag != "1" {
			continue
		}
		r.image = img
		if i.platforms != nil {
			amd64, _ := fixture.PlatformDigests(x.t, img.Layout, "amd64")
			arm64, _ := fixture.PlatformDigests(x.t, img.Layout, "arm64")
			r.platforms = map[way]string{byPlatform: amd64.String(), byOtherPlatform: arm64.String()}
		}
	}
	v, err := author.API().Verify(x.t.Context(), r.target(byTag), nil)
	x.must(nil, err)
	r.link = v.Magnet
	status, err := author.API().Author(x.t.Context(), "me")
	x.must(nil, err)
	r.key = status.Keys[0]
	return r
}

// carryStick takes some of the laptop's releases to the offline site.
func (x *revocationLab) carryStick(names ...string) {
	export := api.StickExportRequest{Export: "oci:" + x.t.TempDir()}
	for _, name := range names {
		export.Targets = append(export.Targets, api.StickTarget{Name: name})
	}
	x.must(x.laptop.API().ExportStick(x.t.Context(), export, nil))
	x.must(x.importer.API().ImportStick(x.t.Context(), api.StickImportRequest{Source: export.Export}, nil))
	time.Sleep(settleTime)
}

// revoke revokes the three releases. The offline site hears of it from the stick of an unrelated image.
func (x *revocationLab) revoke(request func(*testRelease) api.RevokeRequest) {
	if request(x.byHand).Key != "" { // an author's only key cannot be revoked
		x.must(x.laptop.API().RotateKeys(x.t.Context()))
		x.must(x.pusher.API().RotateKeys(x.t.Context()))
	}
	for _, r := range []*testRelease{x.byHand, x.onPush, x.byGateway} {
		req := request(r)
		req.Reason = revocationReason
		x.must(r.author.API().Revoke(x.t.Context(), req))
	}
	x.laptop.Publish("unrelated:1", 100)
	x.carryStick("me/unrelated:1")
}

// target returns what a command needs to ask for r in the way w.
func (r *testRelease) target(w way) string {
	if w == byLink {
		return r.link
	}
	return r.author.Author() + "/" + r.repo + r.suffix(w)
}

// suffix returns the end of r's name: ":TAG" or "@DIGEST".
func (r *testRelease) suffix(w way) string {
	switch w {
	case byTag:
		return ":1"
	case byDigest:
		return "@" + r.image.Root.Digest.String()
	}
	return "@" + r.platforms[w]
}

// An asker is a column of the table: somebody who asks a node for a release.
type asker struct {
	name      string
	node      *world.Member
	release   *testRelease
	path      string // of the repository in the node's registry
	isGuest   bool
	onlyPulls bool
}

// askers returns everybody who asks. Each call starts a new reader, which has never seen the release.
func (x *revocationLab) askers() []asker {
	theirs := x.laptop.Author() + "/app"
	return []asker{
		{name: "the author", node: x.laptop, release: x.byHand, path: "me/app"},
		{name: "a node that publishes on push", node: x.pusher, release: x.onPush, path: "me/app"},
		{name: "a gateway", node: x.gate, release: x.byGateway, path: "acme/app"},
		{name: "a keeper", node: x.server, release: x.byHand, path: theirs},
		{name: "a guest", node: x.laptop, release: x.byHand, path: "app", isGuest: true, onlyPulls: true},
		{name: "a reader", node: x.reader, release: x.byHand, path: theirs},
		{name: "a reader who only pulls", node: x.puller, release: x.byHand, path: theirs, onlyPulls: true},
		{name: "a new reader", node: x.w.Site(1, world.NoSecret)[0], release: x.byHand, path: theirs},
		{name: "a stick's neighbour", node: x.neighbour, release: x.byHand, path: theirs},
	}
}

// canAsk reports whether the way w exists for a. Registry clients know no links.
func (a asker) canAsk(w way) bool {
	switch w {
	case byPlatform, byOtherPlatform:
		return a.release.platforms != nil
	case byLink:
		return !a.onlyPulls
	}
	return true
}

// ask asks with each client that knows the way w, and yields its name and its result.
func (a asker) ask(ctx context.Context, w way) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		client := a.node.Skopeo()
		if a.isGuest {
			client = a.node.Guest()
		}
		if w != byLink {
			name := a.path + a.release.suffix(w)
			if !yield("pull", client.Pull(name).Err) || !yield("HEAD", client.Resolve(name).Err) {
				return
			}
		}
		if !a.onlyPulls {
			_, err := a.node.API().Fetch(ctx, api.FetchRequest{Target: a.release.target(w)}, nil)
			yield("fetch", err)
		}
	}
}
