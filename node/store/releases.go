package store

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// releasePrefix + infohash or digest + "/" + author + "/" + index in 16 hex
// digits; no value. Unlike the catalogue it remembers releases that a later one
// of the same tag has superseded: magnet links and digests do not expire.
const releasePrefix = "release-of/"

// maxReleases bounds the answers of ReleasesOf.
const maxReleases = 1000

// ReleaseAt is the place of a release in the network's ledger.
type ReleaseAt struct {
	Author ledger.AuthorID
	Index  uint64
}

// NoteReleases remembers under which infohash and digest the releases among
// these entries stand, and the shares apart from them. It may be told the same again.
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

// releaseKeys are those that an entry stands under; none if it releases and shares nothing.
func releaseKeys(e *ledger.Entry) (keys [][]byte) {
	if e.Release == nil {
		return shareKeys(e)
	}
	for _, of := range []string{e.Release.Infohash, e.Release.Image.Digest.String()} {
		keys = append(keys, fmt.Appendf(nil, "%s%s/%s/%016x", releasePrefix, of, e.Author, e.Index))
	}
	return keys
}

// ReleasesOf finds the releases of an image torrent, ordered by author, the
// latest of each author first; none is no error.
func (s *Store) ReleasesOf(infohash string) ([]ReleaseAt, error) { return s.releasesOf(infohash, "") }

// ReleasesOfDigest finds the releases of an image by its root digest, in the
// same order.
func (s *Store) ReleasesOfDigest(d digest.Digest) ([]ReleaseAt, error) {
	return s.releasesOf(d.String(), "")
}

// ReleasesOfDigestBy finds those of one author.
func (s *Store) ReleasesOfDigestBy(d digest.Digest, author ledger.AuthorID) ([]ReleaseAt, error) {
	return s.releasesOf(d.String(), string(author)+"/")
}

// DigestsFrom finds the images with releases whose digests begin so, "sha256:9a6baf4a709f":
// at most 100, in their order.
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
	var all []ReleaseAt
	err := s.view(func(txn *badger.Txn) error {
		start := 0 // of the present author's
		for rest := range each(txn, releasePrefix+key+"/"+by, "", false) {
			author, hex, _ := strings.Cut(by+rest, "/")
			n, err := strconv.ParseUint(hex, 16, 64)
			if err != nil {
				return fmt.Errorf("reading %s%s/%s: %w", releasePrefix, key, rest, ErrCorrupt)
			}
			at := ReleaseAt{ledger.AuthorID(author), n}
			if start < len(all) && all[start].Author != at.Author {
				start = len(all)
			}
			all = append(all[:start], append([]ReleaseAt{at}, all[start:]...)...)
			if len(all) >= maxReleases {
				return nil
			}
		}
		return nil
	})
	return all, err
}
