package retention

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// commands.md, "dockchain pin": the node fetches a pinned image. It keeps all platforms of an author's image, unless
// the pin names one.
func TestPinPlatforms(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		pins []string
		want string
	}{
		"all":           {[]string{""}, ""},
		"one":           {[]string{"linux/s390x"}, "linux/s390x"},
		"two add up":    {[]string{"linux/s390x", "linux/amd64"}, "linux/amd64,linux/s390x"},
		"one, then all": {[]string{"linux/s390x", ""}, ""},
		"all, then one": {[]string{"", "linux/s390x"}, ""},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			img := n.release("alice/app:1")
			for i, platform := range tt.pins {
				n.pin(api.PinRequest{Target: img.name, Platform: platform})
				expect(t, "fetched platform", n.fetcher.attempts()[i].Platform, platform)
			}
			n.restart(StorageConfig{})
			expect(t, "pinned platforms", n.pins().Pins[0].Platforms, tt.want)

			n.check(n.pinner.Unpin(t.Context(), img.name))
			n.restart(StorageConfig{})
			expect(t, "pinned after unpin", n.isPinned(img), false)
			expect(t, "stored after unpin", n.hasLayer(img), true)
		})
	}
}

func (n *testNode) pins() api.Pins {
	all, err := n.pinner.Pins(n.t.Context())
	n.check(err)
	return all
}

// A pin with --follow keeps the newest release pinned, and fetches it only for the followed platform.
func TestFollowRepository(t *testing.T) {
	t.Parallel()
	unavailable := func(n *testNode, _ *fakeImage) { n.fetcher.err = api.ErrOffline }
	pinFirst := func(n *testNode, _ *fakeImage) { n.pin(api.PinRequest{Target: "alice/app:1", NoFetch: true}) }
	signature := "alice/app:sha256-" + strings.Repeat("a", 64) + ".sig"
	for name, tt := range map[string]struct {
		follow, next string
		is           condition // of the next release
		pinned       []int
	}{
		"new release":             {"alice/app", "alice/app:2", plain, []int{1}},
		"same tag":                {"alice/app:1", "alice/app:1", plain, []int{1}},
		"other tag":               {"alice/app:1", "alice/app:2", plain, []int{0}},
		"signature":               {"alice/app", signature, plain, []int{0}},
		"fetch fails":             {"alice/app", "alice/app:2", unavailable, []int{0}},
		"removed by the user":     {"alice/app", "alice/app:2", removed, []int{0}},
		"old one has its own pin": {"alice/app", "alice/app:2", pinFirst, []int{0, 1}},
		"unfollowed":              {"alice/app", "alice/app:2", unfollowed, nil},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.release("alice/app:1")
			n.pin(api.PinRequest{Target: tt.follow, Follow: true, Platform: "linux/s390x"})
			tt.is(n, n.release(tt.next))
			n.restart(StorageConfig{})
			n.runFor(0, n.keep)
			expect(t, "pinned images", n.which(n.isPinned), tt.pinned)
			for _, call := range n.fetcher.attempts() {
				expect(t, "fetched platform", call.Platform, "linux/s390x")
			}
		})
	}
}

// The node checks a followed tag every 15 minutes or as --follow-every says, and waits as long as
// a rate limit demands. If the registry is unreachable or refuses, the pinned image stays, and pin ls shows the last
// successful check.
func TestFollowTag(t *testing.T) {
	t.Parallel()
	fails := func(err error) condition { return func(n *testNode, _ *fakeImage) { n.registryErr = err } }
	limited := func(n *testNode, _ *fakeImage) {
		n.registryErr = &upstream.RateError{Until: time.Now().Add(50 * time.Minute)}
	}
	for name, tt := range map[string]struct {
		every       time.Duration
		is          condition
		checks      int64 // in an hour
		pinned      int
		lastSuccess time.Duration
	}{
		"default":        {0, plain, 4, 1, time.Hour},
		"--follow-every": {25 * time.Minute, plain, 2, 1, 50 * time.Minute},
		"unreachable":    {0, fails(api.ErrOffline), 4, 0, 0},
		"refused":        {0, fails(api.ErrUpstreamDenied), 4, 0, 0},
		"deleted":        {0, fails(api.ErrNotFound), 4, 0, 0},
		"rate limit":     {0, limited, 2, 0, 0},
		"paused":         {0, paused, 0, 0, 0},
	} {
		runNode(t, name, StorageConfig{FollowEvery: tt.every}, func(t *testing.T, n *testNode) {
			start := time.Now()
			followed(n, n.release(upstreamTag))
			n.tagChecks.Store(0)
			tt.is(n, n.release(upstreamTag))
			n.runFor(time.Hour, n.pinner.Run)
			expect(t, "checks", n.tagChecks.Load(), tt.checks)
			expect(t, "pinned images", n.which(n.isPinned), []int{tt.pinned})
			expect(t, "last successful check", n.pins().Follows[0].Checked.Sub(start), tt.lastSuccess)
		})
	}
}

// storage.md, "Copies on other nodes": a node keeps images for its peers within --lend.
func TestLend(t *testing.T) {
	t.Parallel()
	large := func(_ *testNode, img *fakeImage) { img.Size *= 2 }
	for name, tt := range map[string]struct {
		lend     int64
		from     peer.ID
		interval time.Duration // between requests
		first    condition
		kept     []int
	}{
		"off":                 {0, "0", time.Minute, plain, nil},
		"up to the limit":     {2 * imageSize, "0", time.Minute, plain, []int{0, 1}},
		"too large":           {imageSize * 3 / 2, "0", time.Minute, large, []int{1}},
		"all at once":         {9 * imageSize, "0", 0, plain, []int{0, 1, 2}},
		"just refused":        {imageSize, "0", 3 * time.Second, large, []int{2}},
		"bad reputation":      {9 * imageSize, "penalized", time.Minute, plain, nil},
		"removed by the user": {9 * imageSize, "0", time.Minute, removed, []int{1, 2}},
	} {
		runNode(t, name, StorageConfig{Lend: tt.lend}, func(t *testing.T, n *testNode) {
			tt.first(n, n.release("alice/app:0"))
			n.release("alice/app:1")
			n.release("alice/app:2")
			n.start(n.keep)
			for i, img := range n.images {
				req := peers.Encode(keepRequest{Infohash: img.Infohash, Author: string(img.Author)})
				_, err := n.pinner.HandleKeep(t.Context(), tt.from, req)
				expect(t, "accepted "+img.name, err == nil, slices.Contains(tt.kept, i))
				advance(tt.interval)
			}
			expect(t, "seeded images", n.which(n.isSeeded), tt.kept)
		})
	}
}

// A name without an author means the default registry's image, even if nobody shares it.
func TestFollowBareName(t *testing.T) {
	t.Parallel()
	runNode(t, "postgres", StorageConfig{}, func(t *testing.T, n *testNode) {
		img := n.release(registryHost + "/library/postgres:17")
		n.pin(api.PinRequest{Target: "postgres:17", Follow: true})
		expect(t, "followed name", n.pins().Follows[0].Name, img.name)
		n.check(n.pinner.Unpin(t.Context(), "postgres:17"))
		expect(t, "pinned after unpin", n.isPinned(img), false)
	})
}

func (f *fakeFetcher) Pull(_ context.Context, req transfers.PullRequest, _ pull.Options) (transfers.Pulled, error) {
	key := req.Target[strings.Index(req.Target, "@")+1:]
	return transfers.Pulled{Root: f.n.find(key).root()}, f.n.registryErr
}

// storage.md, "Pins": pin succeeds only once the image is on the disk.
func TestPinUpstream(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		registry, download error
		delay              time.Duration
		noFetch            bool
		want               error
	}{
		"fetched":        {},
		"registry fails": {registry: api.ErrUpstream, want: api.ErrUpstream},
		"quota":          {download: api.ErrStorageQuota, want: api.ErrStorageQuota},
		"--timeout":      {delay: time.Hour, want: api.ErrUpstream},
		"--no-fetch":     {noFetch: true, want: api.ErrNotFound},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			img := n.release(upstreamTag)
			n.registryErr, n.fetcher.err, n.fetcher.delay = tt.registry, tt.download, tt.delay
			_, err := n.pinner.Pin(t.Context(), api.PinRequest{Target: img.name, NoFetch: tt.noFetch, Timeout: time.Minute}, nil)
			expectError(t, err, tt.want)
			n.restart(StorageConfig{})
			expect(t, "stored", n.hasLayer(img), tt.want == nil)
			expect(t, "pinned", n.isPinned(img), tt.want == nil)
		})
	}
}

// Earlier releases saved pins without a name, and fetched no layers.
func TestEarlierPinIsCompleted(t *testing.T) {
	t.Parallel()
	runNode(t, "nameless", StorageConfig{}, func(t *testing.T, n *testNode) {
		img := n.add(upstreamTag)
		rec, err := n.pinner.putPin(pinRecord{Digest: img.Digest})
		n.check(err)
		n.check(os.Remove(n.blobs.Path(digest.FromBytes(img.layer))))
		n.pinner.checkUpstream(t.Context(), rec)
		n.restart(StorageConfig{})
		expect(t, "stored", n.hasLayer(img), true)
		expect(t, "name", n.pins().Pins[0].Ref, upstreamTag)
	})
}

func TestIsTagPinned(t *testing.T) {
	t.Parallel()
	for name, is := range map[string]condition{"pinned": pinned, "followed": followed} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			img := n.release(upstreamTag)
			is(n, img)
			n.restart(StorageConfig{})
			ask := func(tag string, d digest.Digest) bool {
				ref := upstream.Ref{Host: registryHost + ":443", Repo: "org/app", Tag: tag}
				return n.pinner.deps.PinState.IsTagPinned(ref, d)
			}
			expect(t, "the tag", ask("1", ""), true)
			expect(t, "the image", ask("2", img.Digest), true)
			expect(t, "another tag", ask("2", ""), false)
			n.check(n.pinner.Unpin(t.Context(), img.name))
			expect(t, "after unpin", ask("1", img.Digest), false)
		})
	}
}
