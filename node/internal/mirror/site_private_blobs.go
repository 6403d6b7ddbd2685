package mirror

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/kv"
)

// loginKey is the key prefix for blobs that this node downloaded with a login. The keys are in the bucket
// store.Upstream and have no values:
//
//	login/HOST sha256:…
const loginKey = "login/"

// privateBlobs tracks the blobs that were downloaded with a registry login, and the permits that let peers download
// them from this node. A permit is a node's claim that a registry lets it read a private image.
type privateBlobs struct {
	sending transfers.KeyedMutex // by peer and permit

	mu          sync.Mutex
	hosts       map[digest.Digest][]string // the registries that served each blob
	dirty       map[privateBlob]bool       // unsaved changes to the blob list: true if added, false if removed
	peerPermits map[peer.ID][]peerPermit
	sentPermits map[peer.ID]map[string]time.Time // when each claim of registry access was last sent to each peer
}

// lazyInit makes the maps. The caller holds mu.
func (b *privateBlobs) lazyInit() {
	if b.hosts == nil {
		b.hosts, b.peerPermits, b.sentPermits = map[digest.Digest][]string{}, map[peer.ID][]peerPermit{}, map[peer.ID]map[string]time.Time{}
	}
	if b.dirty == nil {
		b.dirty = map[privateBlob]bool{}
	}
}

// privateBlob identifies a blob that requires a login, and the registry that served it.
type privateBlob struct {
	host string
	blob digest.Digest
}

// markPrivate records that host served blob d to this node's login.
func (s *Site) markPrivate(host string, d digest.Digest) {
	if !s.HasSecret() || host == "" {
		return
	}
	b := &s.private
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lazyInit()
	if slices.Contains(b.hosts[d], host) || len(b.hosts[d]) == 0 && !s.ensurePrivateCapacity() {
		return
	}
	b.hosts[d] = append(b.hosts[d], host)
	b.dirty[privateBlob{host, d}] = true
}

// isPrivate reports whether host is known to have served blob d to this node's login.
func (s *Site) isPrivate(host string, d digest.Digest) bool {
	s.private.mu.Lock()
	defer s.private.mu.Unlock()
	return slices.Contains(s.private.hosts[d], host)
}

// ensurePrivateCapacity reports whether another private blob can be recorded. If the table is full, it first forgets
// blobs that are no longer stored. The caller holds s.private.mu.
func (s *Site) ensurePrivateCapacity() bool {
	if len(s.private.hosts) < maxShared {
		return true
	}
	s.prunePrivate()
	return len(s.private.hosts) < maxShared
}

func (s *Site) prunePrivate() {
	for d, hosts := range s.private.hosts {
		if _, err := s.deps.Layers.Stat(d); err == nil {
			continue
		}
		for _, host := range hosts {
			s.private.dirty[privateBlob{host, d}] = false
		}
		delete(s.private.hosts, d)
	}
}

// loadPrivate reads from the database which blobs were downloaded with a registry login.
func (s *Site) loadPrivate() error {
	b := &s.private
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lazyInit()
	err := s.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, loginKey, "") {
			if host, d, ok := strings.Cut(key, " "); ok {
				b.hosts[digest.Digest(d)] = append(b.hosts[digest.Digest(d)], host)
			}
		}
		return tx.Err()
	})
	s.prunePrivate()
	return err
}

// savePrivate saves changes to the list of blobs that were downloaded with a registry login. Entries lost in a crash
// are restored by the next pull.
func (s *Site) savePrivate() {
	s.private.mu.Lock()
	news := s.private.dirty
	s.private.dirty = nil
	s.private.mu.Unlock()
	const atOnce = 2000 // keys that fit in one transaction
	for some := range slices.Chunk(slices.Collect(maps.Keys(news)), atOnce) {
		err := s.deps.Store.Upstream().Update(func(tx kv.Txn) error {
			for _, k := range some {
				write := tx.Delete
				if news[k] {
					write = func(key string) error { return tx.Set(key, nil) }
				}
				if err := write(loginKey + k.host + " " + k.blob.String()); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			s.log.Warn("cannot save the list of private blobs", "err", err)
		}
	}
}
