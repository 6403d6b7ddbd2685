package mirror

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/kv"
)

// What registries gave to anybody is kept in the bucket store.Upstream, without values:
//
//	open/sha256:…    to anybody
//	inner/sha256:…   to anybody who can reach it, and it is in a private network
const (
	publicBlobKey   = "open/"
	intranetBlobKey = "inner/"
)

// maxShared bounds the blobs remembered as open to neighbours.
const maxShared = 200_000

// sharedBlobs are the blobs that a registry gives to anybody.
type sharedBlobs struct {
	mu     sync.Mutex
	all    map[digest.Digest]Audience // AudiencePublic or AudienceIntranet
	dirty  map[digest.Digest]Audience // what is not written down yet; AudienceUnknown: it is shared no more
	served map[digest.Digest]struct{} // to neighbours, since Given
}

// lock is mu.Lock. The zero value is ready for use.
func (sh *sharedBlobs) lock() {
	sh.mu.Lock()
	if sh.all == nil {
		sh.all, sh.dirty, sh.served = map[digest.Digest]Audience{}, map[digest.Digest]Audience{}, map[digest.Digest]struct{}{}
	}
}

// Share lets neighbours have blobs, whenever they are here whole.
func (s *Site) Share(blobs ...digest.Digest) { s.shareAs(AudiencePublic, blobs...) }

// ShareWithMembers lets members of the site have them.
func (s *Site) ShareWithMembers(blobs ...digest.Digest) { s.shareAs(AudienceIntranet, blobs...) }

// Unshare does not any more.
func (s *Site) Unshare(blobs ...digest.Digest) { s.share(AudienceUnknown, blobs) }

// shareAs lets neighbours have blobs if a registry gives them to anybody, or those inside its network.
// What one registry gives to all stays so.
func (s *Site) shareAs(to Audience, blobs ...digest.Digest) {
	if to == AudiencePublic || to == AudienceIntranet {
		s.share(to, blobs)
	}
}

func (s *Site) share(to Audience, blobs []digest.Digest) {
	sh := &s.shared
	sh.lock()
	defer sh.mu.Unlock()
	for _, d := range blobs {
		was := sh.all[d]
		if was == to || was == AudiencePublic && to == AudienceIntranet {
			continue
		}
		if was == AudienceUnknown && len(sh.all) >= maxShared {
			s.pruneShared()
		}
		switch {
		case to == AudienceUnknown:
			delete(sh.all, d)
		case was != AudienceUnknown, len(sh.all) < maxShared:
			sh.all[d] = to
		default:
			continue
		}
		sh.dirty[d] = to
	}
}

// pruneShared forgets what is not here any more. The caller holds mu.
func (s *Site) pruneShared() {
	for d := range s.shared.all {
		if _, err := s.deps.Blobs.Stat(d); err != nil {
			delete(s.shared.all, d)
			s.shared.dirty[d] = AudienceUnknown
		}
	}
}

// LoadShared reads what was written down.
func (s *Site) LoadShared() error {
	sh := &s.shared
	sh.lock()
	defer sh.mu.Unlock()
	err := s.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for d := range kv.Keys(tx, intranetBlobKey, "") {
			sh.all[digest.Digest(d)] = AudienceIntranet
		}
		for d := range kv.Keys(tx, publicBlobKey, "") {
			sh.all[digest.Digest(d)] = AudiencePublic
		}
		return tx.Err()
	})
	s.pruneShared()
	return errors.Join(err, s.loadPrivate())
}

// SaveShared writes down what is new. What a crash loses is shared again when it is pulled.
func (s *Site) SaveShared() {
	s.savePrivate()
	s.shared.lock()
	news := maps.Clone(s.shared.dirty)
	clear(s.shared.dirty)
	s.shared.mu.Unlock()
	const atOnce = 10_000 // a transaction has room for so many
	for some := range slices.Chunk(slices.Collect(maps.Keys(news)), atOnce) {
		err := s.deps.Store.Upstream().Update(func(tx kv.Txn) error {
			for _, d := range some {
				for key, to := range map[string]Audience{publicBlobKey: AudiencePublic, intranetBlobKey: AudienceIntranet} {
					write := tx.Delete
					if news[d] == to {
						write = func(key string) error { return tx.Set(key, nil) }
					}
					if err := write(key + d.String()); err != nil {
						return err
					}
				}
			}
			return nil
		})
		if err != nil {
			s.log.Warn("cannot save what neighbours may have", "err", err)
		}
	}
}

// canServe reports whether a neighbour may have a blob that is here whole, and how long it is. It
// stays for who asks for it next.
func (s *Site) canServe(d digest.Digest, p peer.ID) (size int64, ok bool) {
	s.shared.lock()
	to := s.shared.all[d]
	s.shared.mu.Unlock()
	if (to == AudienceUnknown || to == AudienceIntranet && !s.isOnIntranet(p)) && !s.hasPermit(p, d, "") || s.deps.Grants.isOnlyInBlocked(d) {
		return 0, false
	}
	size, err := s.deps.Blobs.Use(d)
	return size, err == nil
}

// IsShared reports whether neighbours may have a blob.
func (s *Site) IsShared(d digest.Digest) bool {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	_, is := s.shared.all[d]
	return is
}

// recordServed notes that a neighbour takes a blob.
func (s *Site) recordServed(d digest.Digest) {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	s.shared.served[d] = struct{}{}
}

// DrainServed are the blobs that neighbours took since it was asked last.
func (s *Site) DrainServed() map[digest.Digest]struct{} {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	gave := s.shared.served
	s.shared.served = map[digest.Digest]struct{}{}
	return gave
}
