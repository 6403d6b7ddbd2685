package retention

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A node that lends space (--lend) stores replicas of images that too few nodes hold, when peers ask it to. It evicts
// them like other fetched images. Two things limit what a hostile peer can cost: the lent space has a fixed size, and
// each download gets only one attempt.

const (
	// replicaRequestInterval is how long a peer must wait after a failed request for a replica.
	replicaRequestInterval = 5 * time.Second
	// maxReplicaRequesters bounds the number of peers whose last failed request is remembered.
	maxReplicaRequesters = 1024
	// maxReplicaLookups bounds the requests that are handled at a time.
	maxReplicaLookups = 2 * maxParallelChecks
	// maxPendingReplicas bounds the accepted replicas that are not here yet.
	maxPendingReplicas = 64
)

type replicaState struct {
	mu          sync.Mutex
	lookups     int                           // requests in progress
	sizes       map[metainfo.Infohash]int64   // size of each replica in bytes
	pending     map[metainfo.Infohash]release // replicas that are not here yet
	lastRefusal *lru.LRU[peer.ID, time.Time]
}

// loadReplicas reads from the database which images this node stores at the request of peers.
func (pn *Pinner) loadReplicas() error {
	l := &pn.replicas
	l.pending = map[metainfo.Infohash]release{}
	l.sizes, l.lastRefusal = map[metainfo.Infohash]int64{}, lru.New[peer.ID, time.Time](maxReplicaRequesters)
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
func (pn *Pinner) ReplicaBytes() int64 {
	pn.replicas.mu.Lock()
	defer pn.replicas.mu.Unlock()
	return pn.replicaBytesLocked()
}

func (pn *Pinner) replicaBytesLocked() (n int64) {
	for ih, size := range pn.replicas.sizes {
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
	delete(l.pending, ih)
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
		return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if _, held := pn.deps.Inventory.Complete(ih); held {
		return peers.Encode(keepResponse{}), nil
	}
	if pn.deps.LocalImages.IsRemoved(ih.String()) {
		return nil, errReplicaRefused
	}
	done, err := pn.admitReplicaRequest(from)
	if err != nil {
		return nil, err
	}
	r, err := pn.resolveReplica(ctx, ih, ledger.AuthorID(q.Author))
	if err == nil {
		err = pn.reserveReplica(r, true)
	}
	done(err)
	if err != nil {
		return nil, errReplicaRefused
	}
	pn.deps.PinState.Pins.wake()
	return peers.Encode(keepResponse{New: true}), nil
}

// admitReplicaRequest fails if the peer has a poor reputation or was just refused, or if too many requests are in
// progress. Otherwise the caller must call done with the outcome.
func (pn *Pinner) admitReplicaRequest(from peer.ID) (done func(error), err error) {
	l := &pn.replicas
	l.mu.Lock()
	defer l.mu.Unlock()
	refused, _ := l.lastRefusal.Get(from)
	switch {
	case pn.deps.PinState.Cfg.Lend <= 0 || pn.deps.Peers.PeerScore(from) < 0:
		return nil, errReplicaRefused
	case l.lookups >= maxReplicaLookups, l.lookups+len(l.pending) >= maxPendingReplicas,
		time.Since(refused) < replicaRequestInterval:
		return nil, errTooBusy
	}
	l.lookups++
	return func(err error) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.lookups--
		if err != nil {
			l.lastRefusal.Set(from, time.Now())
		}
	}, nil
}

// resolveReplica finds the release that a peer asked this node to store.
func (pn *Pinner) resolveReplica(ctx context.Context, ih metainfo.Infohash, author ledger.AuthorID) (release, error) {
	ctx, cancel := context.WithTimeout(ctx, peers.QueryTimeout/2)
	defer cancel()
	t, err := pn.deps.Catalog.ParseTarget(metainfo.Magnet{Infohash: ih, Author: string(author)}.String())
	if err != nil {
		return release{}, err
	}
	c, err := pn.deps.Fetcher.Find(ctx, t)
	if err != nil {
		return release{}, err
	}
	return release{author: author, digest: c.Release.Image.Digest, infohash: ih, size: c.Release.Size}, nil
}

// reserveReplica records r as a replica, if it fits into the lent space. isRequested is true if a peer asked for r,
// which then joins the wanted set as a pending replica. It is false for a replica's referrer, which is in the wanted
// set only as long as its subject is.
func (pn *Pinner) reserveReplica(r release, isRequested bool) error {
	l := &pn.replicas
	l.mu.Lock()
	defer l.mu.Unlock()
	if r.size-l.sizes[r.infohash] > pn.deps.PinState.Cfg.Lend-pn.replicaBytesLocked() {
		return errReplicaRefused
	}
	if err := pn.deps.Records.Update(func(tx kv.Txn) error {
		return tx.Set(replicaKey+r.infohash.String(), pn.deps.Clock.Now().UTC().AppendFormat(nil, time.RFC3339))
	}); err != nil {
		return err
	}
	l.sizes[r.infohash] = r.size
	if isRequested {
		l.pending[r.infohash] = r
	}
	return nil
}

// fetchReplica downloads a replica or one of its referrers. It makes only one attempt: if the image is incomplete
// afterwards, its reservation of lent space ends, and the peer must ask again.
func (pn *Pinner) fetchReplica(ctx context.Context, w wantedImage, report func(api.Progress)) (err error) {
	if w.isReferrer {
		err = pn.reserveReplica(w.release, false)
	}
	if err == nil && pn.IsReplica(w.infohash) {
		err = pn.fetchImage(ctx, w, report)
	}
	if !pn.hasPlatforms(ctx, w.infohash, nil) {
		pn.ForgetReplica(w.infohash)
	}
	return err
}

// replicaImages returns the replicas that are here or pending. Those that have arrived cease to be pending.
func (pn *Pinner) replicaImages() (all []wantedImage, _ error) {
	l := &pn.replicas
	l.mu.Lock()
	defer l.mu.Unlock()
	for ih := range l.sizes {
		hold, ok := pn.deps.Inventory.Complete(ih)
		if !ok {
			continue
		}
		delete(l.pending, ih)
		places, err := pn.deps.Store.ReleasesOf(ih.String())
		if err != nil {
			return nil, fmt.Errorf("looking up the author of a replica: %w", err)
		}
		for _, at := range places {
			r := release{author: at.Author, digest: hold.Record.Root.Digest, infohash: ih}
			all = append(all, wantedImage{release: r, isLent: true})
		}
	}
	for _, r := range l.pending {
		all = append(all, wantedImage{release: r, isLent: true})
	}
	return all, nil
}
