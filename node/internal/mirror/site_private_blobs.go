package mirror

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/kv"
)

// What registries gave to this node's logins is kept in the bucket store.Upstream, without values:
//
//	login/HOST sha256:…
const loginKey = "login/"

// privateBlobs are the blobs that registries gave to this node's logins, and who may have them from here.
type privateBlobs struct {
	mu          sync.Mutex
	hosts       map[digest.Digest][]string // the registries that gave a blob
	dirty       map[privateBlob]bool       // what is not written down yet; false: it is gone
	peerPermits map[peer.ID][]peerPermit
	sentPermits map[peer.ID]map[string]time.Time // who heard of this node's permits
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

// loginVisibility is a blob at a registry.
type privateBlob struct {
	host string
	blob digest.Digest
}

// markPrivate notes that a registry gave a blob to a login of this node.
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

// isPrivate reports whether a registry is known to have given a blob to a login of this node.
func (s *Site) isPrivate(host string, d digest.Digest) bool {
	s.private.mu.Lock()
	defer s.private.mu.Unlock()
	return slices.Contains(s.private.hosts[d], host)
}

// ensurePrivateCapacity makes room where too many blobs are remembered: those go that are not here any more. The
// caller holds mu.
func (s *Site) ensurePrivateCapacity() bool {
	if len(s.private.hosts) < maxShared {
		return true
	}
	s.prunePrivate()
	return len(s.private.hosts) < maxShared
}

func (s *Site) prunePrivate() {
	for d, hosts := range s.private.hosts {
		if _, err := s.deps.Blobs.Stat(d); err == nil {
			continue
		}
		for _, host := range hosts {
			s.private.dirty[privateBlob{host, d}] = false
		}
		delete(s.private.hosts, d)
	}
}

// loadPrivate reads what was written down.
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

// savePrivate writes down what is new. What a crash loses is found out again when it is pulled.
func (s *Site) savePrivate() {
	s.private.mu.Lock()
	news := s.private.dirty
	s.private.dirty = nil
	s.private.mu.Unlock()
	const atOnce = 10_000 // a transaction has room for so many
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
			s.log.Warn("cannot save what members of the site may have", "err", err)
		}
	}
}
