package store

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// releasePrefix begins the keys of the release index: prefix + infohash or digest + "/" + author + "/" + index in 16
// hex digits, with no value. Unlike the search index, it keeps superseded releases of a tag, because magnet links and
// digests do not expire.
const releasePrefix = "release-of/"

// Limits on the results of ReleasesOf. Once it has maxReleases results, it adds only the minReleasesPerAuthor newest
// releases of each author. An attacker who republishes an image many times therefore cannot push the real author's
// release out of the results, which would hide its revocation.
const (
	maxReleases          = 1000
	minReleasesPerAuthor = 4
)

// ReleaseAt identifies a release by its author and log index.
type ReleaseAt struct {
	Author ledger.AuthorID
	Index  uint64
}

// NoteReleases indexes the log entries that publish an image, by infohash and digest. Entries that share an image from
// another registry go into a separate index. It is idempotent.
func (s *Store) NoteReleases(entries ...*ledger.Entry) error {
	if s.disk.checkSpace() != nil {
		var keys [][]byte
		for _, e := range entries {
			keys = append(keys, releaseKeys(e)...)
		}
		if err := s.putMissing(keys); err != nil {
			return fmt.Errorf("recording releases: %w", err)
		}
		return nil
	}
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	defer s.writes.Add()
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	for _, e := range entries {
		for _, key := range releaseKeys(e) {
			if err := batch.Set(key, nil); err != nil {
				return fmt.Errorf("recording a release: %w", err)
			}
		}
	}
	return batch.Flush()
}

// releaseKeys returns the index keys of a release or share entry, or nil for other entries.
func releaseKeys(e *ledger.Entry) (keys [][]byte) {
	if e.Release == nil {
		return shareKeys(e)
	}
	for _, of := range []string{e.Release.Infohash, e.Release.Image.Digest.String()} {
		keys = append(keys, fmt.Appendf(nil, "%s%s/%s/%016x", releasePrefix, of, e.Author, e.Index))
	}
	return keys
}

// ReleasesOf returns the releases of an image torrent, if any, sorted by author and then newest first.
func (s *Store) ReleasesOf(infohash string) ([]ReleaseAt, error) { return s.releasesOf(infohash, "") }

// ReleasesOfDigest is like ReleasesOf, but looks up the image by its root digest.
func (s *Store) ReleasesOfDigest(d digest.Digest) ([]ReleaseAt, error) {
	return s.releasesOf(d.String(), "")
}

// ReleasesOfDigestBy is like ReleasesOfDigest, for a single author. Only the size of her log limits the results.
func (s *Store) ReleasesOfDigestBy(d digest.Digest, author ledger.AuthorID) ([]ReleaseAt, error) {
	return s.releasesOf(d.String(), string(author)+"/")
}

// DigestsFrom returns up to 100 sorted digests of released images that have the given prefix, such as
// "sha256:9a6baf4a709f".
func (s *Store) DigestsFrom(begins string) ([]digest.Digest, error) {
	var all []digest.Digest
	err := s.view(func(txn *badger.Txn) error {
		for rest := range each(txn, releasePrefix+begins, "", false) {
			end, _, _ := strings.Cut(rest, "/")
			if d := digest.Digest(begins + end); len(all) == 0 || all[len(all)-1] != d {
				all = append(all, d)
			}
			if len(all) >= 100 {
				return nil
			}
		}
		return nil
	})
	return all, err
}

func (s *Store) releasesOf(key, by string) ([]ReleaseAt, error) {
	var all, current []ReleaseAt // current holds one author's releases, oldest first
	flush := func() {
		slices.Reverse(current)
		n := len(current)
		if by == "" {
			n = min(n, max(maxReleases-len(all), minReleasesPerAuthor))
		}
		all, current = append(all, current[:n]...), current[:0]
	}
	isReplaced := map[ledger.AuthorID]bool{}
	err := s.view(func(txn *badger.Txn) error {
		for rest := range each(txn, releasePrefix+key+"/"+by, "", false) {
			author, hex, _ := strings.Cut(by+rest, "/")
			n, err := strconv.ParseUint(hex, 16, 64)
			if err != nil {
				return fmt.Errorf("reading %s%s/%s: %w", releasePrefix, key, rest, ErrCorrupt)
			}
			at := ReleaseAt{ledger.AuthorID(author), n}
			if len(current) > 0 && current[0].Author != at.Author {
				flush()
			}
			if len(current) == 0 {
				if isReplaced[at.Author], err = exists(txn, replacedPrefix+author); err != nil {
					return err
				}
			}
			current = append(current, at)
		}
		flush()
		return nil
	})
	// Keys of a replaced history remain after a crash, and in data directories of earlier versions.
	return slices.DeleteFunc(all, func(at ReleaseAt) bool { return isReplaced[at.Author] && !s.releases(at, key) }), err
}

// releases reports whether the entry at is a release of the image with the given infohash or digest.
func (s *Store) releases(at ReleaseAt, image string) bool {
	e, err := s.entryAt(at.Author, at.Index)
	return err == nil && e.Release != nil && (e.Release.Infohash == image || e.Release.Image.Digest.String() == image)
}

func (s *Store) entryAt(author ledger.AuthorID, index uint64) (*ledger.Entry, error) {
	leaves, err := s.Ledgers().Leaves(author, index, index+1)
	if err != nil {
		return nil, err
	}
	return ledger.DecodeEntry(author, index, leaves[0])
}

// outdatedKeys returns the lookup keys of the entries that leaves replace, in a log of size entries from first on.
func (s *Store) outdatedKeys(author ledger.AuthorID, first, size uint64, leaves [][]byte) (keys [][]byte) {
	for index := first; index < size; index++ {
		e, err := s.entryAt(author, index)
		if err != nil {
			break
		}
		if i := index - first; i >= uint64(len(leaves)) || !bytes.Equal(e.Leaf, leaves[i]) {
			keys = append(append(keys, releaseKeys(e)...), subjectKeys(e)...)
		}
	}
	return keys
}
