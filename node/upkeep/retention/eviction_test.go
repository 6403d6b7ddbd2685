package retention

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// storage.md, "What is deleted, and what stays": fetched and pulled images are deleted when space is short. Pinned
// and pushed images, podman's layers and the user's unrevoked releases never are.
func TestEvictionSparesProtectedImages(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		image string
		is    condition
		stays bool
	}{
		"fetched":          {"alice/app:1", plain, false},
		"pulled":           {upstreamTag, plain, false},
		"donated":          {"alice/app:1", donated, false},
		"pinned":           {"alice/app:1", pinned, true},
		"followed tag":     {upstreamTag, followed, true},
		"shared":           {"alice/app:1", shared, true},
		"pushed":           {"alice/app:1", pushed, true},
		"used by podman":   {"alice/app:1", mounted, true},
		"being pulled":     {upstreamTag, pulling, true},
		"leased":           {upstreamTag, leased, true},
		"own":              {"me/app:1", plain, true},
		"own, unwitnessed": {"me/app:1", unwitnessed, true},
		"own, revoked":     {"me/app:1", revoked, false},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			img := n.add(tt.image)
			tt.is(n, img)
			advance(1000 * time.Hour)
			n.collect(api.CollectRequest{})
			expect(t, "stays while space is plenty", n.hasLayer(img), true)

			dry := n.collect(api.CollectRequest{To: new(int64), DryRun: true})
			expect(t, "stays in a dry run", n.hasLayer(img), true)

			res := n.collect(api.CollectRequest{To: new(int64)})
			expect(t, "stays", n.hasLayer(img), tt.stays)
			expect(t, "items of the dry run", dry.Items, res.Items)
		})
	}
}

// commands.md, "dockchain gc": rejected images go first, then the least recently used.
// Images with fewer holders than --keep-seeders go last. share.md: donated space is freed first.
func TestEvictionOrder(t *testing.T) {
	t.Parallel()
	type state struct {
		idle    time.Duration
		holders int
		is      condition
	}
	const h = time.Hour
	for name, tt := range map[string]struct {
		keepSeeders int
		goes, stays state
	}{
		"rejected first":         {3, state{h, 0, revoked}, state{100 * h, 9, plain}},
		"donated first":          {3, state{h, 0, donated}, state{100 * h, 9, plain}},
		"longest unused":         {0, state{2 * h, 1, plain}, state{h, 1, plain}},
		"most holders":           {0, state{h, 2, plain}, state{h, 1, plain}},
		"age outweighs holders":  {0, state{2 * h, 1, plain}, state{h, 9, plain}},
		"used in the future":     {0, state{-1000 * h, 1, plain}, state{h, 1, plain}},
		"not while leased":       {0, state{h, 1, plain}, state{2 * h, 1, leased}},
		"too few holders last":   {3, state{h, 3, plain}, state{100 * h, 1, plain}},
		"not within --gc-settle": {0, state{61 * time.Second, 0, plain}, state{59 * time.Second, 9, revoked}},
	} {
		for victim := range 2 { // both ways round, so that no tie-break decides
			cfg := StorageConfig{KeepSeeders: tt.keepSeeders}
			runNode(t, fmt.Sprint(name, "/", victim), cfg, func(t *testing.T, n *testNode) {
				n.add("alice/app:0")
				n.add("alice/app:1")
				advance(1000 * h)
				for i, s := range map[int]state{victim: tt.goes, 1 - victim: tt.stays} {
					img := n.images[i]
					img.holders = s.holders
					s.is(n, img)
					n.pinner.countHolders(t.Context(), img.infohash, img.Digest)
					n.inventory.Use(img.infohash, time.Now().Add(-s.idle))
				}
				to := int64(imageSize * 3 / 2)
				n.collect(api.CollectRequest{To: &to})
				expect(t, "stored images", n.which(n.hasLayer), []int{1 - victim})
				expect(t, "seeded images", n.which(n.isSeeded), []int{1 - victim})
			})
		}
	}
}

// limits.md, "Limit the disk usage": images are evicted to stay within the quota, but an image that does not fit is
// refused before anything is deleted for it.
func TestQuota(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		size int
		err  error
		left []int
	}{
		"fits":                  {imageSize / 2, nil, []int{0, 1, 2}},
		"evicts one":            {imageSize, nil, []int{0, 2}},
		"evicts two":            {2 * imageSize, nil, []int{0}},
		"needs the pin's space": {3 * imageSize, api.ErrStorageQuota, []int{0, 1, 2}},
		"exceeds the quota":     {5 * imageSize, api.ErrStorageQuota, []int{0, 1, 2}},
	} {
		runNode(t, name, StorageConfig{Quota: 4 * imageSize}, func(t *testing.T, n *testNode) {
			pinned(n, n.add("alice/app:0"))
			for _, name := range []string{"alice/app:1", "alice/app:2"} {
				n.add(name)
				advance(time.Hour)
			}
			expectError(t, n.putBlob(t.Context(), bytes.Repeat([]byte("x"), tt.size)), tt.err)
			expect(t, "stored images", n.which(n.hasLayer), tt.left)
		})
	}
}

// commands.md, "dockchain gc": unused files stay for --gc-grace and are collected every --gc-every.
func TestUnusedFilesExpire(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		cfg   StorageConfig
		after time.Duration
		stays bool
	}{
		"within a day":   {StorageConfig{}, 24 * time.Hour, true},
		"after a day":    {StorageConfig{}, 25 * time.Hour, false},
		"short grace":    {StorageConfig{Grace: time.Hour}, 2 * time.Hour, false},
		"collection off": {StorageConfig{Every: -1}, 100 * time.Hour, true},
	} {
		runNode(t, name, tt.cfg, func(t *testing.T, n *testNode) {
			img := n.release("alice/app:1")
			n.check(n.putBlob(t.Context(), img.layer))
			n.runFor(tt.after, n.gc.Run)
			expect(t, "stays", n.hasLayer(img), tt.stays)
		})
	}
}

// A layer that two images share counts as freed with the second one.
func TestSharedLayersAreFreedLast(t *testing.T) {
	t.Parallel()
	runNode(t, "two images", StorageConfig{}, func(t *testing.T, n *testNode) {
		first := n.add("alice/app:1")
		advance(time.Hour)
		n.check(n.store(t.Context(), n.releaseLayer("alice/app:2", first.layer)))
		advance(time.Hour)
		to := int64(imageSize)
		res := n.collect(api.CollectRequest{To: &to})
		expect(t, "evicted images", res.Images, 2)
		expect(t, "bytes of the first", res.Items[0].Bytes, int64(len(first.manifest)))
		expect(t, "bytes used", res.Used, 0)
	})
}

func TestRequestedImageIsNoLongerDonated(t *testing.T) {
	t.Parallel()
	runNode(t, "background fetch", StorageConfig{}, func(t *testing.T, n *testNode) {
		img := n.add("alice/app:1")
		donated(n, img)
		n.fetches.deps.Pulls = NewUserPulls(n.fetcher, n.pinner, n.donor)
		n.start(n.fetches.Run)
		_, err := n.fetches.AskFetch(t.Context(), api.FetchAsked{Target: img.name})
		n.check(err)
		advance(time.Second)
		expect(t, "donated", n.donor.Has(img.infohash), false)
	})
}

func TestRecordsWithoutFilesAreDropped(t *testing.T) {
	t.Parallel()
	runNode(t, "passed on", StorageConfig{}, func(t *testing.T, n *testNode) {
		n.check(n.blobs.Delete(n.add(upstreamTag).Digest))
		for _, want := range []int{1, 0} { // within --gc-settle, and after it
			n.collect(api.CollectRequest{})
			all, err := n.gc.pulledImages()
			n.check(err)
			expect(t, "records", len(all), want)
			advance(time.Hour)
		}
	})
}

func TestEachRecordIsScannedOnce(t *testing.T) {
	t.Parallel()
	const count = 20
	for name, run := range map[string]func(*testNode) (images int){
		"eviction": func(n *testNode) int { return n.collect(api.CollectRequest{To: new(int64)}).Images },
		"selection for removal": func(n *testNode) int {
			all, err := n.gc.pulledImages()
			n.check(err)
			return len(all)
		},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			for i := range count {
				n.add(fmt.Sprint(upstreamTag, i))
			}
			advance(time.Hour)
			records := &authortest.ScanCounter{Bucket: &n.upstream}
			n.gc.deps.Upstream = records
			expect(t, "images", run(n), count)
			expect(t, "scanned tags and images", records.InViews.Load(), 2*count)
			expect(t, "scanned under the write lock", records.InUpdates.Load(), 0)
		})
	}
}
