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

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/traffic/peers"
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

// LastCount returns how many other nodes had an image when they were last counted, and when that was. Both are zero if
// there was no count.
func (pn *Pinner) LastCount(ih metainfo.Infohash) (others int, at time.Time) {
	n, _ := pn.deps.PinState.counts.Get(ih)
	return n.others, n.At
}

// FindHolders counts the other nodes that claim to have an image, and returns them.
func (pn *Pinner) FindHolders(ctx context.Context, ih metainfo.Infohash, root digest.Digest) []peer.ID {
	return pn.countHolders(ctx, ih, root).Peers
}

// countHolders asks connected peers and the DHT's providers whether they have an image, and caches the count. Answers
// are not verified, so each lying peer can raise the count by one.
func (pn *Pinner) countHolders(ctx context.Context, ih metainfo.Infohash, root digest.Digest) holderCount {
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
			req := peers.Encode(seeders.LayerRequest{Digest: root})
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

// checkHolders counts the nodes that have r. If they are fewer than StorageConfig.KeepSeeders, it announces the image
// again and asks peers to store replicas. It is the run function of a check, and returns the delay until the next run.
func (pn *Pinner) checkHolders(ctx context.Context, r release, tries *int) time.Duration {
	cfg, ih := pn.deps.PinState.Cfg, r.infohash
	n := pn.countHolders(ctx, ih, r.digest)
	hold, whole := pn.deps.Inventory.Complete(ih)
	if cfg.KeepSeeders <= 0 || !whole || ctx.Err() != nil {
		return cfg.CheckEvery
	}
	need := cfg.KeepSeeders - n.others - 1
	pn.deps.Swarm.Keep(ih, need > 0)
	if need <= 0 {
		*tries = 0
		return cfg.CheckEvery
	}
	*tries++
	if *tries == 1 {
		pn.log.Info("too few nodes hold an image", "infohash", ih, "holders", n.others+1, "wanted", cfg.KeepSeeders)
	}
	pn.deps.Seeder.Announce(ctx, ih, hold.Map, pn.deps.Seeder.OwnRelease(ctx, ih))
	// All holders see the same shortage, so they take turns (see holderOrderKey). This node asks for replicas only
	// after it has waited one round for each holder that comes before it.
	if *tries > n.rank {
		pn.requestReplicas(ctx, ih, r.author, need)
	}
	return cfg.recheckEvery()
}

// requestReplicas asks connected peers, best reputation first, to store a copy of image ih. need is the number of
// additional copies wanted; it stops once that many peers agree.
func (pn *Pinner) requestReplicas(ctx context.Context, ih metainfo.Infohash, author ledger.AuthorID, need int) {
	req := peers.Encode(keepRequest{Infohash: ih.String(), Author: string(author)})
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
var errReplicaRefused = fmt.Errorf("%w: this node lends no space, or no more of it", api.ErrNotFound)

var errTooBusy = errors.New("too many replica requests")
