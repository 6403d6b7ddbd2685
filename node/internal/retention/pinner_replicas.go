package retention

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A node that lends room fetches images that others ask to be kept, because too few
// hold them, and gives them up like any that it fetched. It lends a fixed number of
// bytes and takes one such image at a time: whoever asks for nonsense, signed by
// nobody in particular, gets no more than that.

const (
	// replicaRequestInterval is how soon the same peer may ask for another image.
	replicaRequestInterval = 5 * time.Second
	// replicaIdleTimeout is how long an image that was asked for may make no progress.
	replicaIdleTimeout = time.Minute
	// maxReplicaRequesters bounds the peers remembered that asked.
	maxReplicaRequesters = 1024
)

type replicaState struct {
	mu          sync.Mutex
	busy        bool                        // somebody asks, or is given
	sizes       map[metainfo.Infohash]int64 // bytes
	lastRequest map[peer.ID]time.Time
	wg          sync.WaitGroup  // added to under mu, while ctx lasts
	ctx         context.Context // of Run; nil: not running
}

// loadReplicas reads back what is kept for others.
func (k *Pinner) loadReplicas() error {
	l := &k.deps.PinState.replicas
	l.sizes, l.lastRequest = map[metainfo.Infohash]int64{}, map[peer.ID]time.Time{}
	return k.deps.Store.Storage().View(func(tx kv.Txn) error {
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
func (k *Pinner) IsReplica(ih metainfo.Infohash) bool {
	l := &k.deps.PinState.replicas
	l.mu.Lock()
	defer l.mu.Unlock()
	_, ok := l.sizes[ih]
	return ok
}

// ReplicaBytes is what the images kept for others take.
func (k *Pinner) ReplicaBytes() (n int64) {
	l := &k.deps.PinState.replicas
	l.mu.Lock()
	defer l.mu.Unlock()
	for ih, size := range l.sizes {
		if hold, ok := k.deps.Seeder.Inventory.Complete(ih); ok {
			size = hold.Map.Size
		}
		n += size
	}
	return n
}

// ForgetReplica forgets that an image was kept for others.
func (k *Pinner) ForgetReplica(ih metainfo.Infohash) {
	if !k.IsReplica(ih) {
		return
	}
	l := &k.deps.PinState.replicas
	l.mu.Lock()
	delete(l.sizes, ih)
	l.mu.Unlock()
	if err := kv.MakeRoom(k.deps.Store.Storage(), func(tx kv.Txn) error { return tx.Delete(replicaKey + ih.String()) }); err != nil {
		k.log.Warn("cannot save that an image is no longer kept for others", "infohash", ih, "err", err)
	}
}

// HandleKeep takes on an image that a peer asks to be kept.
func (k *Pinner) HandleKeep(ctx context.Context, from peer.ID, req []byte) ([]byte, error) {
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
	if _, held := k.deps.Seeder.Inventory.Complete(ih); held {
		return peers.Encode(keepResponse{}), nil
	}
	if k.deps.Seeder.IsRemoved(ih.String()) {
		return nil, errReplicaRefused
	}
	lending, done, err := k.acquireReplicaSlot(from)
	if err != nil {
		return nil, err
	}
	t, err := k.deps.Catalog.ParseTarget(metainfo.Magnet{Infohash: ih, Author: q.Author}.String())
	var c *images.Candidate
	if err == nil {
		c, err = k.resolveReplica(ctx, t)
	}
	if err != nil {
		done()
		return nil, errReplicaRefused
	}
	go func() {
		defer done()
		if err := k.fetchReplica(lending, ih, t, c.Release.Size); err != nil {
			k.log.Debug("image is not kept for another", "infohash", ih, "err", err)
		}
	}()
	return peers.Encode(keepResponse{New: true}), nil
}

// acquireReplicaSlot reports whether a peer may ask now, and takes the one place there is. What is
// done for the peer ends with ctx.
func (k *Pinner) acquireReplicaSlot(from peer.ID) (ctx context.Context, done func(), err error) {
	l := &k.deps.PinState.replicas
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	last, known := l.lastRequest[from]
	switch {
	case k.deps.PinState.Cfg.Lend <= 0 || l.ctx == nil || l.ctx.Err() != nil || k.deps.Peers.PeerScore(from) < 0:
		return nil, nil, errReplicaRefused
	case l.busy || known && now.Sub(last) < replicaRequestInterval:
		return nil, nil, errTooBusy
	}
	if len(l.lastRequest) >= maxReplicaRequesters {
		clear(l.lastRequest)
	}
	l.busy, l.lastRequest[from] = true, now
	l.wg.Add(1)
	return l.ctx, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.busy = false
		l.wg.Done()
	}, nil
}

// resolveReplica finds the release, and whether there is room for it.
func (k *Pinner) resolveReplica(ctx context.Context, t authorlog.Target) (*images.Candidate, error) {
	ctx, cancel := context.WithTimeout(ctx, peers.QueryTimeout/2)
	defer cancel()
	c, err := k.deps.Fetcher.Find(ctx, t)
	if err == nil && c.Release.Size > k.deps.PinState.Cfg.Lend-k.ReplicaBytes() {
		err = errReplicaRefused
	}
	return c, err
}

// fetchReplica fetches an image for others. It is noted before, so that what a crash leaves
// counts as lent.
func (k *Pinner) fetchReplica(ctx context.Context, ih metainfo.Infohash, t authorlog.Target, size int64) error {
	l := &k.deps.PinState.replicas
	if err := k.deps.Store.Storage().Update(func(tx kv.Txn) error {
		return tx.Set(replicaKey+ih.String(), k.deps.Clock.Now().UTC().AppendFormat(nil, time.RFC3339))
	}); err != nil {
		return err
	}
	l.mu.Lock()
	l.sizes[ih] = size
	l.mu.Unlock()
	req := images.FetchRequest{Target: t.Text, Timeout: replicaIdleTimeout}
	_, err := k.deps.Pulls.Fetch(ctx, req, pull.Options{SkipRules: pull.StoreOnly})
	if err != nil {
		k.ForgetReplica(ih)
	}
	return err
}

// acceptReplicas lets peers ask until ctx ends, and waits for what is under way.
func (k *Pinner) acceptReplicas(ctx context.Context) {
	l := &k.deps.PinState.replicas
	l.mu.Lock()
	l.ctx = ctx
	l.mu.Unlock()
	<-ctx.Done()
	l.mu.Lock()
	l.ctx = nil // whoever asks from here on is refused
	l.mu.Unlock()
	l.wg.Wait()
}
