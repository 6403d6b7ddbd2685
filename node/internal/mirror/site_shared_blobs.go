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

// Blobs that need no login are listed in the bucket store.Upstream, as keys without values:
//
//	open/sha256:…    from a public registry
//	inner/sha256:…   from an intranet registry
const (
	publicBlobKey   = "open/"
	intranetBlobKey = "inner/"
)

// maxShared limits the number of blobs recorded as available to neighbours.
const maxShared = 200_000

// sharedBlobs tracks the blobs that need no login, and so may be served to neighbours.
type sharedBlobs struct {
	mu     sync.Mutex
	all    map[digest.Digest]Audience // who may download each blob: AudiencePublic or AudienceIntranet
	dirty  map[digest.Digest]Audience // unsaved changes to who may download a blob; AudienceUnknown: removed
	served map[digest.Digest]struct{} // blobs served to neighbours since the last DrainServed
}

// lock locks mu and initializes the maps on first use.
func (sh *sharedBlobs) lock() {
	sh.mu.Lock()
	if sh.all == nil {
		sh.all, sh.dirty, sh.served = map[digest.Digest]Audience{}, map[digest.Digest]Audience{}, map[digest.Digest]struct{}{}
	}
}

// Share allows all neighbours to download the given blobs once they are stored.
func (s *Site) Share(blobs ...digest.Digest) { s.shareAs(AudiencePublic, blobs...) }

// ShareWithMembers allows the nodes of this node's site, and peers on this machine, to download the given blobs. A
// site is a group of nodes that share a secret.
func (s *Site) ShareWithMembers(blobs ...digest.Digest) { s.shareAs(AudienceIntranet, blobs...) }

// Unshare withdraws neighbours' access to the given blobs.
func (s *Site) Unshare(blobs ...digest.Digest) { s.share(AudienceUnknown, blobs) }

// shareAs lets nearby nodes download blobs: all of them if to is AudiencePublic, or only those on the intranet if it
// is AudienceIntranet. Other values do nothing. A blob that is already public stays public.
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

// pruneShared forgets shared blobs that are no longer stored. The caller holds s.shared.mu.
func (s *Site) pruneShared() {
	for d := range s.shared.all {
		if _, err := s.deps.Layers.Stat(d); err != nil {
			delete(s.shared.all, d)
			s.shared.dirty[d] = AudienceUnknown
		}
	}
}

// LoadShared reads from the database which blobs nearby nodes may download, and which need a registry login.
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

// SaveShared saves which blobs nearby nodes may download, and which need a registry login. Entries lost in a crash are
// restored by the next pull.
func (s *Site) SaveShared() {
	s.savePrivate()
	s.shared.lock()
	news := maps.Clone(s.shared.dirty)
	clear(s.shared.dirty)
	s.shared.mu.Unlock()
	const atOnce = 2000 // blobs that fit in one transaction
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
			s.log.Warn("cannot save the list of blobs shared with neighbours", "err", err)
		}
	}
}

// canServe reports whether blob d is stored and p may download it, and returns its size. It marks the blob as used, so
// that it is not collected before the download.
func (s *Site) canServe(d digest.Digest, p peer.ID) (size int64, ok bool) {
	s.shared.lock()
	to := s.shared.all[d]
	s.shared.mu.Unlock()
	if (to == AudienceUnknown || to == AudienceIntranet && !s.isOnIntranet(p)) && !s.hasPermit(p, d, "") || s.deps.Grants.isOnlyInBlocked(d) {
		return 0, false
	}
	size, err := s.deps.Layers.Use(d)
	return size, err == nil
}

// IsShared reports whether nearby nodes are allowed to download blob d from this node.
func (s *Site) IsShared(d digest.Digest) bool {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	_, is := s.shared.all[d]
	return is
}

// recordServed records that a neighbour is downloading blob d.
func (s *Site) recordServed(d digest.Digest) {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	s.shared.served[d] = struct{}{}
}

// DrainServed returns the blobs served to neighbours since the previous call.
func (s *Site) DrainServed() map[digest.Digest]struct{} {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	gave := s.shared.served
	s.shared.served = map[digest.Digest]struct{}{}
	return gave
}
