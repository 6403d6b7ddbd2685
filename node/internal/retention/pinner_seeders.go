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
	// maxCounted limits the connected peers, and the DHT providers, that are queried to count an image's holders.
	maxCounted = 32
	// countTimeout limits the time spent counting the nodes that have one image.
	countTimeout = 15 * time.Second
	// scarceSpeedup is how many times more often than usual the copies of a pinned image are counted while too few
	// nodes have it.
	scarceSpeedup = 5
)

// holderCount is the result of counting the other nodes that have an image.
type holderCount struct {
	others int
	At     time.Time
	rank   int // this node's place in the order in which nodes with the image ask peers to replicate it
	Peers  []peer.ID
}

// maxCounts bounds the images for which the number of copies on other nodes is cached.
const maxCounts = 100_000

// otherHolders returns how many other nodes had an image at the last count, and whether there was a count.
func (s *PinState) otherHolders(ih metainfo.Infohash) (others int, counted bool) {
	n, ok := s.counts.Get(ih)
	return n.others, ok
}

// isUnderReplicated reports whether the last count found fewer nodes with the pinned image than the configured
// minimum.
func (pn *Pinner) isUnderReplicated(rec pinRecord) bool {
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil || pn.deps.PinState.Cfg.KeepSeeders <= 0 || rec.platforms != nil {
		return false
	}
	c, known := pn.deps.PinState.counts.Get(ih)
	holders := c.others
	if _, whole := pn.deps.Inventory.Complete(ih); whole {
		holders++
	}
	return known && holders < pn.deps.PinState.Cfg.KeepSeeders
}

// CountHolders asks connected peers and the DHT's providers whether they have an image, and caches the count. Answers
// are not verified, so each lying peer can raise the count by one.
func (pn *Pinner) CountHolders(ctx context.Context, ih metainfo.Infohash, root digest.Digest) holderCount {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	var mu sync.Mutex
	var found []peer.ID
	asked := map[peer.ID]bool{pn.deps.Net.ID(): true}
	var wg sync.WaitGroup
	ask := func(p peer.ID) {
		if asked[p] || len(asked) > 2*maxCounted {
			return
		}
		asked[p] = true
		wg.Go(func() {
			req := peers.Encode(mirror.LayerRequest{Digest: root})
			if _, err := pn.deps.Net.Request(ctx, p, peers.OpLayer, req); err == nil {
				mu.Lock()
				found = append(found, p)
				mu.Unlock()
			}
		})
	}
	connected := pn.deps.Net.Connected()
	for _, p := range connected[:min(len(connected), maxCounted)] {
		ask(p)
	}
	for info := range pn.deps.Net.FindProviders(ctx, peers.InfohashKey(ih), maxCounted) {
		ask(info.ID)
	}
	wg.Wait()
	n := holderCount{others: len(found), At: pn.deps.Clock.Now().UTC(), Peers: found}
	mine := holderOrderKey(ih, pn.deps.Net.ID())
	for _, p := range found {
		theirs := holderOrderKey(ih, p)
		if bytes.Compare(theirs[:], mine[:]) < 0 {
			n.rank++
		}
	}
	kept := n
	kept.Peers = nil
	pn.deps.PinState.counts.Set(ih, kept)
	return n
}

// holderOrderKey returns p's sort key among the nodes that have image ih, which take turns asking peers to replicate
// it. All nodes compute the same order, which differs between images.
func holderOrderKey(ih metainfo.Infohash, p peer.ID) [sha256.Size]byte {
	return sha256.Sum256([]byte(ih.String() + "/" + string(p)))
}

// MaintainPin downloads the missing files of a pinned image, and asks peers to store copies if too few nodes have it.
// It reports whether the image needs another check soon. It updates tries, which counts each image's consecutive
// checks that found too few copies.
func (pn *Pinner) MaintainPin(ctx context.Context, rec pinRecord, tries map[metainfo.Infohash]int) (soon bool) {
	if !pn.deps.PinState.IsPinned(rec.Digest) {
		return false // unpinned meanwhile
	}
	ih, err := metainfo.ParseInfohash(rec.Infohash)
	if err != nil { // it has no torrent
		if err = pn.repairUpstream(ctx, rec); err != nil && ctx.Err() == nil {
			pn.log.Warn("a pinned image is incomplete here", "digest", rec.Digest, "err", err)
		}
		return false // frequent retries would use up the registry's rate limit
	}
	if err := pn.fetchMissing(ctx, ih, rec); err != nil {
		pn.log.Warn("a pinned image is incomplete here", "infohash", ih, "err", err)
		soon = true
	}
	want := pn.deps.PinState.Cfg.KeepSeeders
	n := pn.CountHolders(ctx, ih, rec.Digest)
	hold, whole := pn.deps.Inventory.Complete(ih)
	if want <= 0 || !whole {
		return soon
	}
	if n.others+1 >= want {
		delete(tries, ih)
		pn.deps.Swarm.Keep(ih, false)
		return soon
	}
	if tries[ih]++; tries[ih] == 1 {
		pn.log.Info("too few nodes hold a pinned image", "infohash", ih, "holders", n.others+1, "wanted", want)
	}
	pn.deps.Swarm.Keep(ih, true)
	pn.deps.Seeder.Announce(ctx, ih, hold.Map, pn.deps.Seeder.OwnRelease(ctx, ih))
	if tries[ih] > n.rank { // higher-ranked holders have had their rounds to request replicas
		pn.requestReplicas(ctx, ih, rec, want-n.others-1)
	}
	return true
}

// fetchMissing fetches what is missing of a pinned image.
func (pn *Pinner) fetchMissing(ctx context.Context, ih metainfo.Infohash, rec pinRecord) error {
	if hold, held := pn.deps.Inventory.Complete(ih); held && pn.deps.Seeder.IsIntact(ctx, ih, hold) {
		return nil
	}
	if !pn.deps.PinState.IsPinned(rec.Digest) {
		return nil // it is missing because the user has just removed it
	}
	for _, platform := range rec.platforms.each() {
		if platform != "" && pn.deps.Seeder.HasPlatform(ctx, ih, platform) && pn.deps.Seeder.IsSubsetIntact(ctx, ih) {
			continue
		}
		req := images.FetchRequest{Target: rec.target(), Platform: platform}
		if _, err := pn.deps.Pulls.Fetch(ctx, req, pull.Options{SkipRules: pull.StoreOnly}); err != nil {
			return err
		}
	}
	return nil
}

// requestReplicas asks connected peers, best reputation first, to store a copy of image ih. need is the number of
// additional copies wanted; it stops once that many peers agree.
func (pn *Pinner) requestReplicas(ctx context.Context, ih metainfo.Infohash, rec pinRecord, need int) {
	req := peers.Encode(keepRequest{Infohash: ih.String(), Author: string(rec.Author)})
	for _, s := range pn.deps.Reputation.Rank(reputation.Peer, peers.PeerStrings(pn.deps.Net.Connected())) {
		p, err := peer.Decode(s)
		if err != nil || need <= 0 || ctx.Err() != nil {
			continue
		}
		ask, cancel := context.WithTimeout(ctx, peers.QueryTimeout)
		b, err := pn.deps.Net.Request(ask, p, peers.OpKeep, req)
		cancel()
		if err != nil {
			pn.log.Debug("peer does not keep an image", "peer", p, "infohash", ih, "err", err)
			continue
		}
		if new, err := decodeKeepResponse(b); err != nil {
			pn.deps.Peers.Penalize(p, reputation.BrokenPromise)
		} else if new {
			need--
			pn.log.Debug("peer keeps an image", "peer", p, "infohash", ih)
		}
	}
}

type keepRequest struct {
	Infohash string `json:"infohash"`
	Author   string `json:"author"`
}

// keepResponse confirms that a peer will keep an image. New is set if it did not have the image before.
type keepResponse struct {
	New bool `json:"new"`
}

func decodeKeepResponse(b []byte) (bool, error) {
	var a keepResponse
	err := peers.DecodeStrict(b, &a)
	return a.New, err
}

// errReplicaRefused means that this node does not store replicas for peers, or has no space left for them.
var errReplicaRefused = fmt.Errorf("%w: this node lends no space, or no more of it", errdefs.ErrNotFound)

var errTooBusy = errors.New("too many replica requests")
