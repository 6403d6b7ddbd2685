package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// Keys in the bucket store.Upstream:
//
//	origins/sha256:…   the origins of a cached blob, one on each line
//	partial/sha256:…   the origin of the bytes in its partial file
const (
	originsKey = "origins/"
	partialKey = "partial/"
)

const (
	// maxOrigins limits the origins of one blob. Beyond it, the node drops the origin with the narrowest scope and the
	// least trusted source, the oldest first. A requester that relied on it must give a proof again.
	maxOrigins = 256
	// originsPerTransaction keeps a transaction below the store's limit, even with the longest names.
	originsPerTransaction = 500
)

// Origins stores the origins of cached blobs and of partial files, which hold unfinished downloads. Pushed images and
// releases are not recorded here: the packages that store them each supply a [Lookup]. It is safe for concurrent use.
type Origins struct {
	records kv.Bucket
	network Scope

	logMu  sync.Mutex             // taken before mu; also held while the log is written or synced
	log    originLog              // "" if every change is saved at once
	logged map[digest.Digest]bool // the blobs in the log

	mu      sync.RWMutex
	stored  map[digest.Digest][]Origin // the slices are never changed in place
	partial map[digest.Digest]Origin
	unsaved map[digest.Digest]bool // partial files whose origin in the database may allow too much
}

// LoadOrigins reads the origins in records. isPrivate says whether the node's network is private.
func LoadOrigins(records kv.Bucket, isPrivate bool) (*Origins, error) {
	s := &Origins{
		records: records,
		network: Public,
		logged:  map[digest.Digest]bool{},
		stored:  map[digest.Digest][]Origin{},
		partial: map[digest.Digest]Origin{},
		unsaved: map[digest.Digest]bool{},
	}
	if isPrivate {
		s.network = Network
	}
	err := records.View(func(tx kv.Txn) error {
		checked := map[string][]string{}
		for d, b := range tx.Each(checkedKey, "") {
			checked[d] = strings.Split(string(b), "\n")
			s.stored[digest.Digest(d)] = nil // for Prune, in case an earlier version has deleted the blob
		}
		for d, b := range tx.Each(originsKey, "") {
			s.stored[digest.Digest(d)] = parseAllSaved(string(b), checked[d])
		}
		for d, b := range tx.Each(partialKey, "") {
			s.partial[digest.Digest(d)] = parseSaved(string(b), checked[d])
		}
		return tx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("reading the origins of cached blobs: %w", err)
	}
	return s, nil
}

// Release returns the origin of this network's releases.
func (s *Origins) Release() Origin { return Origin{Source: FromRelease, Scope: s.network} }

// Of returns the origins of the cached blob d. The caller must not modify them.
func (s *Origins) Of(d digest.Digest) []Origin {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.stored[d]
}

// Lookup returns the origins of the cached blob d in all repositories. It has the signature that a [Gate] needs.
func (s *Origins) Lookup(_ context.Context, _ string, d digest.Digest) []Origin { return s.Of(d) }

// All returns the origins of all cached blobs.
func (s *Origins) All() map[digest.Digest][]Origin {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return maps.Clone(s.stored)
}

// Add records an origin of blob d, whose digest has been verified. If saving fails, the origin still applies in memory
// until the node stops.
func (s *Origins) Add(d digest.Digest, o Origin) error {
	isNew := s.insert(d, o)
	if !isNew && !s.isLogged(d) {
		return nil
	}
	return s.save(d)
}

// insert adds o in memory, and reports whether that has changed d's origins.
func (s *Origins) insert(d digest.Digest, o Origin) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.stored[d]
	o = current(known, o)
	if o.Source < FromOldVersion || slices.Contains(known, o) {
		return false
	}
	all := confirmedBy(o, known)
	if !slices.ContainsFunc(all, func(k Origin) bool { return k.WithoutCheck() == o.WithoutCheck() }) {
		all = ranked(append([]Origin{o}, all...))
	}
	s.stored[d] = all
	return !slices.Equal(all, known)
}

// ranked sorts a blob's origins, the widest first, and returns up to maxOrigins of them.
func ranked(all []Origin) []Origin {
	slices.SortStableFunc(all, func(a, b Origin) int {
		return cmp.Or(cmp.Compare(b.Scope, a.Scope), cmp.Compare(b.Source, a.Source))
	})
	return all[:min(len(all), maxOrigins)]
}

// OfPartial returns the origin of the bytes in d's partial file. ok is false if none is recorded.
func (s *Origins) OfPartial(d digest.Digest) (o Origin, ok bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	o, ok = s.partial[d]
	return o, ok
}

// AddToPartial records that d's partial file gets bytes from origin o. If the file already has another origin, the two
// are combined with [Mix]. The call must succeed before those bytes are written.
func (s *Origins) AddToPartial(d digest.Digest, o Origin) error {
	done := s.tryLog(logEntry{digest: d, origin: o})
	if done {
		return nil
	}
	s.logMu.Lock()
	s.mu.Lock()
	was, ok := s.partial[d]
	if ok {
		o = Mix(was, o)
	}
	s.partial[d] = o
	restartsLoggedBlob := !ok && s.logged[d]
	changesSavedOrigin := o != was && (isResumable(o) || isResumable(was))
	mustSave := s.unsaved[d] || restartsLoggedBlob || changesSavedOrigin
	s.mu.Unlock()
	s.logMu.Unlock()
	if !mustSave {
		return nil
	}
	return s.savePartial(d)
}

// savePartial saves the origins of the given blobs and of their partial files. If that fails, it notes the blobs in
// s.unsaved, so that the next write to their partial files tries again.
func (s *Origins) savePartial(all ...digest.Digest) error {
	err := s.save(all...)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range all {
		if err == nil {
			delete(s.unsaved, d)
		} else {
			s.unsaved[d] = true
		}
	}
	return err
}

// isResumable reports whether o, the origin of a partial file, must be saved so that the download can resume after a
// restart. That of a release need not be, because a release's download verifies each piece again.
func isResumable(o Origin) bool { return o.Source >= FromOldVersion }

// ForgetPartial forgets the origin of d's partial file. Call it only when nobody can read that file's bytes any more.
func (s *Origins) ForgetPartial(d digest.Digest) error {
	s.mu.Lock()
	was := s.partial[d]
	delete(s.partial, d)
	s.mu.Unlock()
	if !isResumable(was) {
		return nil
	}
	return s.savePartial(d)
}

// CommitPartial makes the origin of d's partial file an origin of the blob, whose digest has been verified. That is
// durable after [Origins.Sync].
func (s *Origins) CommitPartial(d digest.Digest) error {
	o, _ := s.OfPartial(d)
	done := s.tryLog(logEntry{digest: d, isStored: true, origin: o})
	if done {
		return nil
	}
	s.insert(d, o)
	return s.ForgetPartial(d)
}

// Prune forgets the origins of blobs that have been deleted. It calls whileGone for each known blob. whileGone must
// call forget only if the blob has no file, and must keep downloads of the blob from starting until forget returns.
func (s *Origins) Prune(whileGone func(d digest.Digest, forget func())) error {
	s.mu.RLock()
	all := slices.AppendSeq(slices.Collect(maps.Keys(s.stored)), maps.Keys(s.partial))
	s.mu.RUnlock()
	var gone []digest.Digest
	for _, d := range all {
		whileGone(d, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.stored, d)
			delete(s.partial, d)
			s.unsaved[d] = true
			gone = append(gone, d)
		})
	}
	if len(gone) == 0 {
		return nil
	}
	return s.savePartial(gone...)
}

// save makes the current origins of the given blobs, and of their partial files, durable.
func (s *Origins) save(all ...digest.Digest) error {
	if s.isLogged(all...) {
		if err := s.drainLog(); err != nil {
			return err
		}
	}
	return s.writeAll(all)
}

// writeAll writes the current origins of the given blobs to the database. It reads them inside the transaction, so that
// the last writer saves the newest.
func (s *Origins) writeAll(all []digest.Digest) error {
	for len(all) > 0 {
		done := 0
		err := s.records.Update(func(tx kv.Txn) error {
			done = 0
			for n := 0; done < len(all) && n < originsPerTransaction; done++ {
				n += 1 + len(s.Of(all[done]))
				if err := s.write(tx, all[done]); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("saving the origins of %s: %w", all[0], err)
		}
		all = all[done:]
	}
	return nil
}

func (s *Origins) write(tx kv.Txn, d digest.Digest) error {
	stored := s.Of(d)
	partial, _ := s.OfPartial(d)
	var lines []string
	for _, o := range stored {
		lines = append(lines, o.String())
	}
	checked := checkedRecord(append(slices.Clip(stored), partial))
	return errors.Join(
		setIf(tx, checked != "", checkedKey+d.String(), checked),
		setIf(tx, len(lines) > 0, originsKey+d.String(), strings.Join(lines, "\n")),
		setIf(tx, isResumable(partial), partialKey+d.String(), partial.String()),
	)
}

// setIf sets key if exists is true, and deletes it otherwise.
func setIf(tx kv.Txn, exists bool, key, value string) error {
	if exists {
		return tx.Set(key, []byte(value))
	}
	return tx.Delete(key)
}
