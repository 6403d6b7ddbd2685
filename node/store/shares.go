package store

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
)

// sharePrefix begins the keys that index the log entries which share an image from another registry: prefix + subject
// + "/" + author + "/" + (MaxUint64 - log index) in 16 hex digits, so that the newest sorts first. There is no value.
// Each entry is indexed under these subjects: the image's name HOST/REPO:TAG, its infohash, its digest, and the digest
// of the OCI index that the tag pointed to.
const sharePrefix = "share-of/"

// maxSharers limits the number of authors that Shares returns.
const maxSharers = 1000

// shareKeys returns the database keys that index e, if it is a log entry that shares an image from another registry.
// It returns nil for other entries.
func shareKeys(e *ledger.Entry) (keys [][]byte) {
	s := e.Share
	if s == nil {
		return nil
	}
	subjects := []string{s.Name(), s.Infohash, string(s.Image.Digest)}
	if s.Index != nil {
		subjects = append(subjects, string(s.Index.Digest))
	}
	for _, of := range subjects {
		keys = append(keys, fmt.Appendf(nil, "%s%s/%s/%016x", sharePrefix, of, e.Author, math.MaxUint64-e.Index))
	}
	return keys
}

// Shares returns the log entries, if any, that share an image from another registry. The of argument is the image's
// name HOST/REPO:TAG, infohash or digest, or the digest of its index. The by argument selects one author; "" selects
// up to 1,000, in sorted order. It returns at most ofEach entries per author, newest first.
func (s *Store) Shares(of string, by ledger.AuthorID, ofEach int) ([]EntryAt, error) {
	prefix, from := sharePrefix+of+"/", ""
	if by != "" {
		from = string(by) + "/"
	}
	var all []EntryAt
	err := s.view(func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte(prefix + from)})
		defer it.Close()
		authors, start := 0, 0 // start indexes the current author's first result
		for it.Rewind(); it.Valid(); {
			key := string(it.Item().Key()[len(prefix):])
			author, hex, _ := strings.Cut(key, "/")
			n, err := strconv.ParseUint(hex, 16, 64)
			if err != nil {
				return fmt.Errorf("reading %s%s: %w", prefix, key, ErrCorrupt)
			}
			at := EntryAt{ledger.AuthorID(author), math.MaxUint64 - n}
			if len(all) == 0 || all[len(all)-1].Author != at.Author {
				if authors++; authors > maxSharers {
					return nil
				}
				start = len(all)
			}
			if all = append(all, at); len(all)-start < ofEach {
				it.Next()
				continue
			}
			it.Seek([]byte(prefix + author + "0")) // skip to the next author: "0" follows "/"
		}
		return nil
	})
	return all, err
}

// SharedImages calls tell for each shared image from another registry, with its infohash and up to ofEach of the
// authors who share it, sorted.
func (s *Store) SharedImages(ofEach int, tell func(infohash string, by []ledger.AuthorID)) error {
	return s.view(func(txn *badger.Txn) error {
		it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte(sharePrefix)})
		defer it.Close()
		infohash, by := "", []ledger.AuthorID(nil)
		for it.Rewind(); it.Valid(); it.Next() {
			of, rest, _ := strings.Cut(string(it.Item().Key()[len(sharePrefix):]), "/")
			author, _, one := strings.Cut(rest, "/")
			if len(of) != infohashLen || !one || strings.Contains(of, ":") || strings.Count(rest, "/") > 1 {
				continue // keyed by name or digest
			}
			if of != infohash {
				if infohash != "" {
					tell(infohash, by)
				}
				infohash, by = of, nil
			}
			if id := ledger.AuthorID(author); len(by) < ofEach && (len(by) == 0 || by[len(by)-1] != id) {
				by = append(by, id)
			}
		}
		if infohash != "" {
			tell(infohash, by)
		}
		return nil
	})
}

const infohashLen = 40 // length of a BitTorrent infohash in hex digits
