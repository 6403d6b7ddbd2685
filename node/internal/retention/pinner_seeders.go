package retention

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/reputation"
)

const (
	// maxCounted bounds the holders of an image that are asked.
	maxCounted = 32
	// countTimeout bounds the count of one image.
	countTimeout = 15 * time.Second
	// scarceFaster is how much more often than others images are looked after that
	// have too few holders.
	ScarceSpeedup = 5
)

// holderCount is how many others answered that they hold an image.
type holderCount struct {
	others int
	At     time.Time
	rank   int // of this node among all who hold it
	Peers  []peer.ID
}

type holderCounts struct {
	mu  sync.Mutex
	all map[metainfo.Infohash]holderCount
}

// Get is the last count of the nodes that hold an image.
func (c *holderCounts) Get(ih metainfo.Infohash) (holderCount, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n, ok := c.all[ih]
	return n, ok
}

// Of is how many others hold an image, 0 where they were not counted.
func (c *holderCounts) Of(ih metainfo.Infohash) (others int, counted bool) {
	n, ok := c.Get(ih)
	return n.others, ok
}

// maxCounts bounds the images whose holders are remembered.
const maxCounts = 100_000

func (c *holderCounts) set(ih metainfo.Infohash, n holderCount) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil || len(c.all) >= maxCounts {
		c.all = map[metainfo.Infohash]holderCount{}
	}
	c.all[ih] = n
}

// isUnderReplicated reports whether fewer nodes than there should be hold a pinned image, as far
// as is known.
func (k *Pinner) isUnderReplicated(rec pinRecord) bool {
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil || k.deps.PinState.Cfg.KeepSeeders <= 0 || rec.platforms != nil {
		return false
	}
	c, known := k.deps.PinState.Counts.Get(ih)
	holders := c.others
	if _, whole := k.deps.Seeder.Inventory.Complete(ih); whole {
		holders++
	}
	return known && holders < k.deps.PinState.Cfg.KeepSeeders
}

// CountHolders asks whom the DHT names as holders of an image, and those connected,
// whether they have it. Who answers has it as far as it says so: a liar can make an
// image seem to be held by one more.
func (k *Pinner) CountHolders(ctx context.Context, ih metainfo.Infohash, root digest.Digest) holderCount {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	var mu sync.Mutex
	var found []peer.ID
	asked := map[peer.ID]bool{k.deps.Net.ID(): true}
	var wg sync.WaitGroup
	slots := make(chan struct{}, peers.MaxParallelQueries)
	ask := func(p peer.ID) {
		if asked[p] || len(asked) > 2*maxCounted {
			return
		}
		asked[p] = true
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if _, err := k.deps.Net.Request(ctx, p, peers.OpLayer, peers.Encode(mirror.LayerRequest{Digest: root})); err == nil {
				mu.Lock()
				found = append(found, p)
				mu.Unlock()
			}
		})
	}
	connected := k.deps.Net.Connected()
	for _, p := range connected[:min(len(connected), maxCounted)] {
		ask(p)
	}
	for info := range k.deps.Net.FindProviders(ctx, peers.InfohashKey(ih), maxCounted) {
		ask(info.ID)
	}
	wg.Wait()
	n := holderCount{others: len(found), At: k.deps.Clock.Now().UTC(), Peers: found}
	mine := holderOrderKey(ih, k.deps.Net.ID())
	for _, p := range found {
		theirs := holderOrderKey(ih, p)
		if bytes.Compare(theirs[:], mine[:]) < 0 {
			n.rank++
		}
	}
	kept := n
	kept.Peers = nil
	k.deps.PinState.Counts.set(ih, kept)
	return n
}

// holderOrderKey orders those who hold an image, in another way for each image, and in the
// same way for all of them.
func holderOrderKey(ih metainfo.Infohash, p peer.ID) [sha256.Size]byte {
	return sha256.Sum256([]byte(ih.String() + "/" + string(p)))
}

// MaintainPin looks after one image, and reports whether it has to be soon again.
func (k *Pinner) MaintainPin(ctx context.Context, rec pinRecord, tries map[metainfo.Infohash]int) (soon bool) {
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil || !k.deps.PinState.IsPinned(rec.Digest) {
		return false // of another registry, where nobody can be asked for it; or unpinned meanwhile
	}
	if err := k.fetchMissing(ctx, ih, rec); err != nil {
		k.log.Warn("a pinned image is incomplete here", "infohash", ih, "err", err)
		soon = true
	}
	want := k.deps.PinState.Cfg.KeepSeeders
	n := k.CountHolders(ctx, ih, rec.Digest)
	hold, whole := k.deps.Seeder.Inventory.Complete(ih)
	if want <= 0 || !whole {
		return soon
	}
	if n.others+1 >= want {
		delete(tries, ih)
		k.deps.Swarm.Keep(ih, false)
		return soon
	}
	if tries[ih]++; tries[ih] == 1 {
		k.log.Info("too few nodes hold a pinned image", "infohash", ih, "holders", n.others+1, "wanted", want)
	}
	k.deps.Swarm.Keep(ih, true)
	k.deps.Seeder.Announce(ctx, ih, hold.Map, k.deps.Seeder.OwnRelease(ctx, ih))
	if tries[ih] > n.rank { // those before this one had their turn
		k.requestReplicas(ctx, ih, rec, want-n.others-1)
	}
	return true
}

// fetchMissing fetches what is missing of a pinned image.
func (k *Pinner) fetchMissing(ctx context.Context, ih metainfo.Infohash, rec pinRecord) error {
	if hold, held := k.deps.Seeder.Inventory.Complete(ih); held && images.IsIntact(ctx, k.deps.Seeder, ih, hold) {
		return nil
	}
	if !k.deps.PinState.IsPinned(rec.Digest) {
		return nil // it is missing because the user has just removed it
	}
	for _, platform := range rec.platforms.each() {
		if platform != "" && k.deps.Seeder.HasPlatform(ctx, ih, platform) && k.deps.Seeder.IsSubsetIntact(ctx, ih) {
			continue
		}
		req := images.FetchRequest{Target: rec.target(), Platform: platform}
		if _, err := k.deps.Pulls.Fetch(ctx, req, pull.Options{SkipRules: pull.StoreOnly}); err != nil {
			return err
		}
	}
	return nil
}

// requestReplicas asks connected nodes, the best first, to hold an image too, until so many
// said that they will.
func (k *Pinner) requestReplicas(ctx context.Context, ih metainfo.Infohash, rec pinRecord, need int) {
	req := peers.Encode(keepRequest{Infohash: ih.String(), Author: string(rec.Author)})
	for _, s := range k.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(k.deps.Net.Connected())) {
		p, err := peer.Decode(s)
		if err != nil || need <= 0 || ctx.Err() != nil {
			continue
		}
		ask, cancel := context.WithTimeout(ctx, peers.QueryTimeout)
		b, err := k.deps.Net.Request(ask, p, peers.OpKeep, req)
		cancel()
		if err != nil {
			k.log.Debug("peer does not keep an image", "peer", p, "infohash", ih, "err", err)
			continue
		}
		if new, err := decodeKeepResponse(b); err != nil {
			k.deps.Peers.Penalize(p, reputation.BrokenPromise)
		} else if new {
			need--
			k.log.Debug("peer keeps an image", "peer", p, "infohash", ih)
		}
	}
}

type keepRequest struct {
	Infohash string `json:"infohash"`
	Author   string `json:"author"`
}

// keepResponse says that the image will be held; New, that it was not before.
type keepResponse struct {
	New bool `json:"new"`
}

func decodeKeepResponse(b []byte) (bool, error) {
	var a keepResponse
	err := peers.DecodeStrict(b, &a)
	return a.New, err
}

// errReplicaRefused: this node does not keep what others ask for, or no more of it.
var errReplicaRefused = fmt.Errorf("%w: this node lends no space, or no more of it", errdefs.ErrNotFound)

var errTooBusy = errors.New("enough is being fetched for others")
