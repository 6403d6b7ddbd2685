package retention

import (
	"strconv"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The rules tested here are those of --share-room in share.md. The Donor runs with the real Pinner and quota.

// donorRound is long enough for one round of the Donor.
const donorRound = 11 * time.Minute

// share adds an image of another registry that alice shares and some peers hold.
func (n *testNode) share(holders int) *fakeImage {
	tag := strconv.Itoa(len(n.images))
	img := n.release(registryHost + "/org/app:" + tag)
	release := ledger.Release{Repo: "org/app", Tag: tag, Size: img.Size, Image: ledger.Descriptor{Digest: img.Digest}}
	share := &ledger.Share{Registry: registryHost, Release: release}
	img.holders, img.sharers = holders, []authorlog.Sharer{{Author: n.alice.ID, Trusted: true, Share: share}}
	return img
}

func sharedBy(strangers ...ledger.AuthorID) condition {
	return func(_ *testNode, img *fakeImage) {
		share := img.sharers[0].Share
		img.sharers = nil
		for _, id := range strangers {
			img.sharers = append(img.sharers, authorlog.Sharer{Author: id, Share: share})
		}
	}
}

// The node keeps images that fewer than eight nodes hold, if someone trusted shares them, or two authors do and two
// networks hold them. It fetches only while idle, applies the user's rules and takes no space from anything else.
func TestDonorFetches(t *testing.T) {
	t.Parallel()
	quotaFull := func(n *testNode, _ *fakeImage) {
		n.restart(StorageConfig{ShareRoom: 8 * imageSize, Quota: 2 * imageSize})
		n.add("alice/app:1")
	}
	interrupted := func(n *testNode, img *fakeImage) {
		n.fetcher.delay = 30 * time.Second
		time.AfterFunc(10*time.Minute+10*time.Second, func() { busy(n, img) })
	}
	for name, tt := range map[string]struct {
		holders int
		is      condition
		kept    bool
	}{
		"seven holders":         {7, plain, true},
		"eight holders":         {8, plain, false},
		"one stranger":          {2, sharedBy("bob"), false},
		"two strangers":         {2, sharedBy("bob", "carol"), true},
		"one network":           {1, sharedBy("bob", "carol"), false},
		"against the rules":     {1, untrusted, false},
		"removed by the user":   {1, removed, false},
		"client pulls":          {1, busy, false},
		"client starts to pull": {1, interrupted, false},
		"paused":                {1, paused, false},
		"quota full":            {1, quotaFull, false},
	} {
		runNode(t, name, StorageConfig{ShareRoom: 8 * imageSize}, func(t *testing.T, n *testNode) {
			img := n.share(tt.holders)
			tt.is(n, img)
			n.runFor(donorRound, n.donor.Run)
			expect(t, "stored", n.hasLayer(img), tt.kept)
			expect(t, "donated", n.donor.Has(img.infohash), tt.kept)
		})
	}
}

// Donated images "go when you remove the flag", and "a rarer image replaces one that eight other nodes now hold".
// A pinned image stays in any case (storage.md, "Pins").
func TestDonorDrops(t *testing.T) {
	t.Parallel()
	const space = 2 * imageSize // one author may fill half of it
	rarerThan := func(holders int) condition {
		return func(n *testNode, img *fakeImage) {
			img.holders = holders
			n.share(1)
		}
	}
	pinnedByLink := func(n *testNode, img *fakeImage) {
		n.pin(api.PinRequest{Target: metainfo.Magnet{Infohash: img.infohash}.String()})
	}
	for name, tt := range map[string]struct {
		space  int64
		is     condition
		seeded []int
	}{
		"unchanged":                {space, plain, []int{0}},
		"flag removed":             {0, plain, nil},
		"flag removed, but pinned": {0, pinnedByLink, []int{0}},
		"revoked":                  {space, revoked, nil},
		"against the rules":        {space, untrusted, nil},
		"seven holders":            {space, rarerThan(7), []int{0}},
		"eight holders":            {space, rarerThan(8), []int{1}},
	} {
		runNode(t, name, StorageConfig{ShareRoom: space}, func(t *testing.T, n *testNode) {
			img := n.share(2)
			n.runFor(donorRound, n.donor.Run)
			tt.is(n, img)
			n.restart(StorageConfig{ShareRoom: tt.space})
			n.runFor(2*donorRound, n.donor.Run)
			expect(t, "seeded images", n.which(n.isSeeded), tt.seeded)
		})
	}
}
