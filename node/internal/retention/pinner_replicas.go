package retention

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A node that lends space (--lend) keeps replicas of under-replicated images at its peers' request, and evicts them
// like other fetched images. The space is fixed and one replica downloads at a time, which bounds abuse.

const (
	// replicaRequestInterval is the least time between one peer's requests that this node store a copy of an image.
	replicaRequestInterval = 5 * time.Second
	// replicaIdleTimeout is how long the download of an image that a peer asked this node to store may stall before it
	// is abandoned.
	replicaIdleTimeout = time.Minute
	// maxReplicaRequesters bounds the peers for which this node remembers when they last asked it to store an image.
	maxReplicaRequesters = 1024
)

type replicaState struct {
	mu          sync.Mutex
	busy        bool                        // a replica request or download is in progress
	sizes       map[metainfo.Infohash]int64 // size of each replica in bytes
	lastRequest *cache.LRU[peer.ID, time.Time]
	wg          sync.WaitGroup  // Add is called under mu, and only while ctx is live
	ctx         context.Context // the context of Run; nil if it is not running
}

// loadReplicas reads from the database which images this node stores at the request of peers.
func (pn *Pinner) loadReplicas() error {
	l := &pn.replicas
	l.sizes, l.lastRequest = map[metainfo.Infohash]int64{}, cache.New[peer.ID, time.Time](maxReplicaRequesters)
	return pn.deps.Records.View(func(tx kv.Txn) error {
		for key := range tx.Each(replicaKey, "") {
			ih, err := metainfo.ParseInfohash(key)
			if err != nil {
				return fmt.Errorf("%s%s: %w", replicaKey, key, err)
			}
			l.sizes[ih] = 0
		}
		return tx.Err()
	})
}

// IsReplica reports whether an image is kept because another node asked for it.
func (pn *Pinner) IsReplica(ih metainfo.Infohash) bool {
	l := &pn.replicas
	l.mu.Lock()
	defer l.mu.Unlock()
	_, ok := l.sizes[ih]
	return ok
}

// ReplicaBytes returns the total size of the images that this node stores at the request of peers.
func (pn *Pinner) ReplicaBytes() (n int64) {
	l := &pn.replicas
	l.mu.Lock()
	defer l.mu.Unlock()
	for ih, size := range l.sizes {
		if hold, ok := pn.deps.Inventory.Complete(ih); ok {
			size = hold.Map.Size
		}
		n += size
	}
	return n
}

// ForgetReplica deletes the record that image ih is stored at the request of a peer.
func (pn *Pinner) ForgetReplica(ih metainfo.Infohash) {
	if !pn.IsReplica(ih) {
		return
	}
	l := &pn.replicas
	l.mu.Lock()
	delete(l.sizes, ih)
	l.mu.Unlock()
	err := kv.MakeRoom(pn.deps.Records, func(tx kv.Txn) error { return tx.Delete(replicaKey + ih.String()) })
	if err != nil {
		pn.log.Warn("cannot save that an image is no longer kept for others", "infohash", ih, "err", err)
	}
}

// HandleKeep handles a peer's request to keep a replica. The download continues in the background.
func (pn *Pinner) HandleKeep(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
	var q keepRequest
	if err := peers.DecodeStrict(req, &q); err != nil {
		return nil, err
	}
	ih, err := metainfo.ParseInfohash(q.Infohash)
	if err == nil {
		_, err = ledger.ParseAuthorID(q.Author)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if _, held := pn.deps.Inventory.Complete(ih); held {
		return peers.Encode(keepResponse{}), nil
	}
	if pn.deps.Seeder.IsRemoved(ih.String()) {
		return nil, errReplicaRefused
	}
	lending, done, err := pn.acquireReplicaSlot(from)
	if err != nil {
		return nil, err
	}
	t, err := pn.deps.Catalog.ParseTarget(metainfo.Magnet{Infohash: ih, Author: q.Author}.String())
	var c *images.Candidate
	if err == nil {
		c, err = pn.resolveReplica(ctx, t)
	}
	if err != nil {
		done()
		return nil, errReplicaRefused
	}
	go func() {
		defer done()
		if err := pn.fetchReplica(lending, ih, t, c.Release.Size); err != nil {
			pn.log.Debug("cannot fetch a replica for a peer", "infohash", ih, "err", err)
		}
	}()
	return peers.Encode(keepResponse{New: true}), nil
}

// acquireReplicaSlot admits a peer's request that this node store a copy of an image. It fails if the peer has a poor
// reputation or asks too often, or if another such request is in progress. The caller must do the work under ctx, and
// then call done.
func (pn *Pinner) acquireReplicaSlot(from peer.ID) (ctx context.Context, done func(), err error) {
	l := &pn.replicas
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	last, known := l.lastRequest.Get(from)
	switch {
	case pn.deps.PinState.Cfg.Lend <= 0 || l.ctx == nil || l.ctx.Err() != nil || pn.deps.Peers.PeerScore(from) < 0:
		return nil, nil, errReplicaRefused
	case l.busy || known && now.Sub(last) < replicaRequestInterval:
		return nil, nil, errTooBusy
	}
	l.busy = true
	l.lastRequest.Set(from, now)
	l.wg.Add(1)
	return l.ctx, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.busy = false
		l.wg.Done()
	}, nil
}

// resolveReplica finds the release t that a peer asked this node to store, and checks that it fits into the disk space
// lent to peers.
func (pn *Pinner) resolveReplica(ctx context.Context, t authorlog.Target) (*images.Candidate, error) {
	ctx, cancel := context.WithTimeout(ctx, peers.QueryTimeout/2)
	defer cancel()
	c, err := pn.deps.Fetcher.Find(ctx, t)
	if err == nil && c.Release.Size > pn.deps.PinState.Cfg.Lend-pn.ReplicaBytes() {
		err = errReplicaRefused
	}
	return c, err
}

// fetchReplica downloads an image that a peer asked this node to store. It records the image first, so that files left
// by a crash count against the space lent to peers.
func (pn *Pinner) fetchReplica(ctx context.Context, ih metainfo.Infohash, t authorlog.Target, size int64) error {
	l := &pn.replicas
	if err := pn.deps.Records.Update(func(tx kv.Txn) error {
		return tx.Set(replicaKey+ih.String(), pn.deps.Clock.Now().UTC().AppendFormat(nil, time.RFC3339))
	}); err != nil {
		return err
	}
	l.mu.Lock()
	l.sizes[ih] = size
	l.mu.Unlock()
	req := images.FetchRequest{Target: t.Text, Timeout: replicaIdleTimeout}
	_, err := pn.deps.Pulls.Fetch(ctx, req, pull.Options{SkipRules: pull.StoreOnly})
	if err != nil {
		pn.ForgetReplica(ih)
	}
	return err
}

// acceptReplicas lets peers ask this node to store copies of images until ctx is done. It then waits for any such
// download to end.
func (pn *Pinner) acceptReplicas(ctx context.Context) {
	l := &pn.replicas
	l.mu.Lock()
	l.ctx = ctx
	l.mu.Unlock()
	<-ctx.Done()
	l.mu.Lock()
	l.ctx = nil // refuses further requests
	l.mu.Unlock()
	l.wg.Wait()
}
