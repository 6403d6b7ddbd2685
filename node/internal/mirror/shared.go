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
	openKey  = "open/"
	innerKey = "inner/"
)

// maxShared bounds the blobs remembered as open to neighbours.
const maxShared = 200_000

// shared are the blobs that a registry gives to anybody.
type shared struct {
	mu   sync.Mutex
	all  map[digest.Digest]Given    // ToAnybody or ToInner
	news map[digest.Digest]Given    // what is not written down yet; ToUnknown: it is shared no more
	gave map[digest.Digest]struct{} // to neighbours, since Given
}

// lock is mu.Lock. The zero value is ready for use.
func (sh *shared) lock() {
	sh.mu.Lock()
	if sh.all == nil {
		sh.all, sh.news, sh.gave = map[digest.Digest]Given{}, map[digest.Digest]Given{}, map[digest.Digest]struct{}{}
	}
}

// Share lets neighbours have blobs, whenever they are here whole.
func (s *Site) Share(blobs ...digest.Digest) { s.shareAs(ToAnybody, blobs...) }

// ShareInside lets members of the site have them.
func (s *Site) ShareInside(blobs ...digest.Digest) { s.shareAs(ToInner, blobs...) }

// Unshare does not any more.
func (s *Site) Unshare(blobs ...digest.Digest) { s.share(ToUnknown, blobs) }

// shareAs lets neighbours have blobs if a registry gives them to anybody, or those inside its network.
// What one registry gives to all stays so.
func (s *Site) shareAs(to Given, blobs ...digest.Digest) {
	if to == ToAnybody || to == ToInner {
		s.share(to, blobs)
	}
}

func (s *Site) share(to Given, blobs []digest.Digest) {
	sh := &s.shared
	sh.lock()
	defer sh.mu.Unlock()
	for _, d := range blobs {
		was := sh.all[d]
		if was == to || was == ToAnybody && to == ToInner {
			continue
		}
		if was == ToUnknown && len(sh.all) >= maxShared {
			s.forgetGone()
		}
		switch {
		case to == ToUnknown:
			delete(sh.all, d)
		case was != ToUnknown, len(sh.all) < maxShared:
			sh.all[d] = to
		default:
			continue
		}
		sh.news[d] = to
	}
}

// forgetGone forgets what is not here any more. The caller holds mu.
func (s *Site) forgetGone() {
	for d := range s.shared.all {
		if _, err := s.Blobs.Stat(d); err != nil {
			delete(s.shared.all, d)
			s.shared.news[d] = ToUnknown
		}
	}
}

// LoadShared reads what was written down.
func (s *Site) LoadShared() error {
	sh := &s.shared
	sh.lock()
	defer sh.mu.Unlock()
	err := s.Store.Upstream().View(func(tx kv.Txn) error {
		for d := range kv.Keys(tx, innerKey, "") {
			sh.all[digest.Digest(d)] = ToInner
		}
		for d := range kv.Keys(tx, openKey, "") {
			sh.all[digest.Digest(d)] = ToAnybody
		}
		return tx.Err()
	})
	s.forgetGone()
	return errors.Join(err, s.loadBehind())
}

// StoreShared writes down what is new. What a crash loses is shared again when it is pulled.
func (s *Site) StoreShared() {
	s.storeBehind()
	s.shared.lock()
	news := maps.Clone(s.shared.news)
	clear(s.shared.news)
	s.shared.mu.Unlock()
	const atOnce = 10_000 // a transaction has room for so many
	for some := range slices.Chunk(slices.Collect(maps.Keys(news)), atOnce) {
		err := s.Store.Upstream().Update(func(tx kv.Txn) error {
			for _, d := range some {
				for key, to := range map[string]Given{openKey: ToAnybody, innerKey: ToInner} {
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

// gives reports whether a neighbour may have a blob that is here whole, and how long it is. It
// stays for who asks for it next.
func (s *Site) gives(d digest.Digest, p peer.ID) (size int64, ok bool) {
	s.shared.lock()
	to := s.shared.all[d]
	s.shared.mu.Unlock()
	if (to == ToUnknown || to == ToInner && !s.isInside(p)) && !s.mayHave(p, d, "") || s.Pullthrough.isWithheld(d) {
		return 0, false
	}
	size, err := s.Blobs.Use(d)
	return size, err == nil
}

// IsShared reports whether neighbours may have a blob.
func (s *Site) IsShared(d digest.Digest) bool {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	_, is := s.shared.all[d]
	return is
}

// gave notes that a neighbour takes a blob.
func (s *Site) gave(d digest.Digest) {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	s.shared.gave[d] = struct{}{}
}

// Given are the blobs that neighbours took since it was asked last.
func (s *Site) Given() map[digest.Digest]struct{} {
	s.shared.lock()
	defer s.shared.mu.Unlock()
	gave := s.shared.gave
	s.shared.gave = map[digest.Digest]struct{}{}
	return gave
}
