package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/recordkind"
)

// Badger's size limits for keys and values.
const (
	MaxKey   = 65_000 // maximum length of a database key, in bytes
	MaxValue = valueLogSize
)

// Contents summarizes the records in a backup, for display.
type Contents struct {
	Logs    int `json:"logs"`
	Entries int `json:"entries"` // entries in all logs
	Names   int `json:"names"`   // number of aliases (the user's names for authors)
	Pins    int `json:"pins"`
	Records int `json:"records"` // total number of records
}

func (c *Contents) count(key string, value []byte) {
	c.Records++
	switch {
	case strings.HasPrefix(key, headPrefix) && len(value) > 8:
		c.Logs++
		c.Entries += int(binary.BigEndian.Uint64(value))
	case strings.HasPrefix(key, aliasPrefix):
		c.Names++
	case strings.HasPrefix(key, recordkind.Pin):
		c.Pins++
	}
}

// Copy calls yield, in key order, for each record that belongs in a backup. It reads from a snapshot, and calls begin
// once the snapshot is taken. It skips the records of local images and torrents, unless hasBlob reports that the backup
// has their blob. yield may retain the values.
func (s *Store) Copy(
	hasBlob func(digest.Digest) bool, begin func() error, yield func(key string, value []byte) error,
) (Contents, error) {
	var c Contents
	err := s.viewWithUnsynced(func(txn *badger.Txn) error {
		if err := begin(); err != nil {
			return err
		}
		for key, item := range each(txn, "", "", true) {
			kind := recordkind.Of(key)
			if kind.Has(recordkind.NoBackup) || (kind.Has(recordkind.NeedsFiles) && !hasBlob(blobOf(txn, key))) {
				continue
			}
			value, err := item.ValueCopy(nil)
			if err != nil {
				return fmt.Errorf("reading %s: %w", key, err)
			}
			c.count(key, value)
			if err := yield(key, value); err != nil {
				return err
			}
		}
		return s.Verify()
	})
	return c, err
}

// blobOf returns the blob without which a record with the trait NeedsFiles is useless, or "" if that is unreadable. For
// a local image, it is the torrent map.
func blobOf(txn *badger.Txn, key string) digest.Digest {
	kind, rest, _ := strings.Cut(key, "/")
	switch kind + "/" {
	case torrentOfPrefix:
		_, d, _ := strings.Cut(rest, "/")
		return digest.Digest(d)
	case localImagePrefix:
		var h Held
		_ = getJSON(txn, key, &h) // leaves h empty
		return h.Map
	default:
		var t torrentRecord
		_ = getJSON(txn, torrentPrefix+rest, &t) // leaves t empty
		return t.Digest
	}
}

// Format returns the newest data format version that this program writes.
func Format() int { return currentSchema().newest() }

// Fill creates a database in dir from the records of [Store.Copy], calling next until it returns io.EOF. format is the
// records' version, which may be older than [Format]. dir must not have a database yet.
func Fill(dir string, format int, log *slog.Logger, next func() (key string, value []byte, err error)) (err error) {
	switch {
	case format > Format():
		return newerFormatError(dir, format, Format())
	case format < 1:
		return fmt.Errorf("%w: format %d", ErrInvalid, format)
	}
	s, err := openAs(dir, profile{memTable: largeMemTable}, log, schema{format: format})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for more := true; more; {
		if more, err = s.fillBatch(next); err != nil {
			return err
		}
	}
	return nil
}

// fillBatch restores a few MiB of backup records, whose keys and values it gets from next, after checking the free
// disk space. more is false once next returns io.EOF.
func (s *Store) fillBatch(next func() (string, []byte, error)) (more bool, err error) {
	const some = 4 << 20
	if err := s.disk.checkSpaceFor(some); err != nil {
		return false, err
	}
	defer s.writes.Add()
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	for size := 0; size < some; {
		key, value, err := next()
		if errors.Is(err, io.EOF) {
			return false, batch.Flush()
		}
		if err != nil {
			return false, err
		}
		if key == "" || recordkind.Of(key).Has(recordkind.NoBackup) {
			return false, fmt.Errorf("%w: a backup cannot have a record %q", ErrInvalid, key)
		}
		if err := batch.Set([]byte(key), value); err != nil {
			return false, fmt.Errorf("writing %s: %w", key, err)
		}
		size += len(key) + len(value)
	}
	return true, batch.Flush()
}
