package retention

import (
	"fmt"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func followedAll(n *testNode, _ *fakeImage) { n.pin(api.PinRequest{Target: "alice/*", Follow: true}) }
func own(n *testNode, _ *fakeImage)         { n.pinner.deps.Me = n.alice.ID }

func (n *testNode) evictAll() (left []int) {
	advance(time.Hour)
	n.collect(api.CollectRequest{To: new(int64)})
	return n.which(n.isSeeded)
}

// A collection right after a restart spares the wanted images, although no loop has run.
func TestPatternProtects(t *testing.T) {
	t.Parallel()
	runNode(t, "restart", StorageConfig{}, func(t *testing.T, n *testNode) {
		n.pin(api.PinRequest{Target: "alice/*", Follow: true, Keep: 2})
		n.add("alice/app:1")
		n.add("alice/app:" + image.ReferrersTag(n.add("alice/app:2").Digest))
		last := n.add("alice/app:3")
		n.restart(StorageConfig{})
		expect(t, "kept", n.evictAll(), []int{1, 2, 3})

		_, err := n.gc.Remove(t.Context(), api.RemoveRequest{Image: last.name})
		expectError(t, err, api.ErrKept)
		_, err = n.gc.Remove(t.Context(), api.RemoveRequest{Image: last.name, Yes: true})
		n.check(err)
		n.runFor(time.Hour, n.keep)
		expect(t, "after a removal", n.which(n.hasLayer), []int{1, 2})

		n.check(n.pinner.Unpin(t.Context(), "alice/*"))
		expect(t, "after unpin", n.evictAll(), nil)
	})
}

func TestRevokedReleaseIsEvicted(t *testing.T) {
	t.Parallel()
	runNode(t, "by digest", StorageConfig{CheckEvery: 24 * time.Hour}, func(t *testing.T, n *testNode) {
		revoke := &ledger.Revoke{Digest: n.add("alice/app:1").Digest}
		followedAll(n, n.add("alice/app:2"))
		_, err := n.alice.Ledger.Append(t.Context(), n.alice.ID, []ledger.Key{n.alice.Key}, revoke)
		n.check(err)
		expect(t, "kept", n.evictAll(), []int{1})
	})
}

func TestBadPatterns(t *testing.T) {
	t.Parallel()
	runNode(t, "refused", StorageConfig{}, func(t *testing.T, n *testNode) {
		for _, req := range []api.PinRequest{
			{Target: "alice/*"},
			{Target: "alice/*", Follow: true, Load: true},
			{Target: "alice/*", Follow: true, Keep: -1},
			{Target: "alice/app", Follow: true, Keep: 1},
			{Target: "alice/team/*", Follow: true},
			{Target: "alice/app*", Follow: true},
			{Target: "alice/app:[12]*", Follow: true},
			{Target: "*/*", Follow: true},
			{Target: registryHost + "/org/app:*", Follow: true},
		} {
			_, err := n.pinner.Pin(t.Context(), req, nil)
			expectError(t, err, api.ErrBadRequest)
		}
	})
}

func TestDeadReleasesHoldUpNothing(t *testing.T) {
	t.Parallel()
	runNode(t, "eight dead", StorageConfig{}, func(t *testing.T, n *testNode) {
		alive, asked := n.release("alice/app:alive"), n.release("me/db:1")
		for i := range 8 {
			n.release(fmt.Sprint("alice/app:", i)).dead = true
		}
		followedAll(n, nil)
		n.start(n.keep)
		n.askFetch(asked.name)
		expect(t, "the user's fetches", n.fetchStates(), []string{api.FetchDone})
		advance(2*stallThreshold + time.Second)
		expect(t, "fetched", n.isSeeded(alive), true)
		expect(t, "missing", n.pins().Follows[0].Missing, 8)
		n.check(n.pinner.Unpin(t.Context(), "alice/*"))
		advance(time.Second)
		expect(t, "downloads after unpin", n.fetcher.active.Load(), 0)
	})
}

func TestLaterReferrersAreFetched(t *testing.T) {
	t.Parallel()
	lent := func(n *testNode, img *fakeImage) {
		req := keepRequest{Infohash: img.Infohash, Author: string(img.Author)}
		_, err := n.pinner.HandleKeep(n.t.Context(), "0", peers.Encode(req))
		n.check(err)
	}
	cfg := StorageConfig{Lend: 2 * imageSize}
	for name, is := range map[string]condition{"pin": pinned, "tag": followed, "pattern": followedAll, "replica": lent} {
		runNode(t, name, cfg, func(t *testing.T, n *testNode) {
			img := n.release("alice/app:1")
			is(n, img)
			n.runFor(time.Minute, n.keep)
			n.release("alice/app:" + image.ReferrersTag(img.Digest))
			n.restart(cfg)
			n.runFor(time.Minute, n.keep)
			expect(t, "stored", n.which(n.isSeeded), []int{0, 1})
			expect(t, "fetches", len(n.fetcher.attempts()), 2)
		})
	}
}

func TestOnlyHere(t *testing.T) {
	t.Parallel()
	runNode(t, "copies come and go", StorageConfig{}, func(t *testing.T, n *testNode) {
		marked := func() []string {
			n.restart(StorageConfig{})
			own(n, nil)
			s, err := n.gc.StorageStatus(t.Context())
			n.check(err)
			return s.OnlyHere
		}
		first, second := n.add("alice/app:1"), n.add("alice/app:2")
		expect(t, "at first", marked(), []string{"me/app:2", "me/app:1"})
		n.pinner.RecordCopy(first.infohash)
		expect(t, "after a confirmation", marked(), []string{"me/app:2"})
		second.holders = 1
		n.runFor(10*time.Second, n.keep)
		expect(t, "after a count", marked(), nil)
		n.runFor(10*time.Minute, n.keep)
		expect(t, "after the keeper left", marked(), []string{"me/app:1"})
	})
}
