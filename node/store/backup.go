package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/dgraph-io/badger/v4"
)

// Bounds of a record, which Badger sets.
const (
	MaxKey   = 65_000 // bytes
	MaxValue = valueLogSize
)

// excludedFromBackup tells which records a backup leaves out. What this node cosigned as a witness is
// of one node alone: set back, it would cosign a second history. What others cosigned may
// be old then, and is asked for anew. The format has a place of its own.
func excludedFromBackup(key string) bool {
	return hasAnyPrefix(key, "meta/", witnessPrefix, cosignedPrefix)
}

// isImageRecord tells records that are for nothing without the files of images.
func isImageRecord(key string) bool {
	return hasAnyPrefix(key, localImagePrefix, torrentPrefix, infoPrefix, torrentOfPrefix)
}

func hasAnyPrefix(key string, prefixes ...string) bool {
	for _, p := range prefixes {
		if strings.HasPrefix(key, p) {
			return true
		}
	}
	return false
}

// Contents is how much there is, as people count it.
type Contents struct {
	Logs    int `json:"logs"`
	Entries int `json:"entries"` // of these logs
	Names   int `json:"names"`   // that the user gave to authors
	Pins    int `json:"pins"`
	Records int `json:"records"` // all of them
}

func (c *Contents) count(key string, value []byte) {
	c.Records++
	switch {
	case strings.HasPrefix(key, headPrefix) && len(value) > 8:
		c.Logs++
		c.Entries += int(binary.BigEndian.Uint64(value))
	case strings.HasPrefix(key, aliasPrefix):
		c.Names++
	case strings.HasPrefix(key, storagePrefix+"pin/"):
		c.Pins++
	}
}

// Copy gives the records that belong into a backup, as they are at one moment, in the
// order of their keys: without images, not those that are about their files. The moment
// is fixed when begin is called. Values are the caller's.
func (s *Store) Copy(images bool, begin func() error, yield func(key string, value []byte) error) (Contents, error) {
	var c Contents
	err := s.view(func(txn *badger.Txn) error {
		if err := begin(); err != nil {
			return err
		}
		for key, item := range each(txn, "", "", true) {
			if excludedFromBackup(key) || !images && isImageRecord(key) {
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
		return nil
	})
	return c, err
}

// Format is the newest format of the data which this program writes.
func Format() int { return currentSchema().newest() }

// Fill makes the database of a data directory out of the records that Copy gave, which
// next gives until io.EOF, and which are of a format that may be older than Format. There
// must be none yet.
func Fill(dir string, format int, log *slog.Logger, next func() (key string, value []byte, err error)) (err error) {
	switch {
	case format > Format():
		return newerFormatError(dir, format, Format())
	case format < 1:
		return fmt.Errorf("%w: format %d", ErrInvalid, format)
	}
	s, err := openAs(dir, log, schema{format: format})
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

// fillBatch writes a few MiB of records, after a look whether there is room.
func (s *Store) fillBatch(next func() (string, []byte, error)) (more bool, err error) {
	const some = 4 << 20
	if err := s.disk.checkSpaceFor(some); err != nil {
		return false, err
	}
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
		if key == "" || excludedFromBackup(key) {
			return false, fmt.Errorf("%w: a backup cannot have a record %q", ErrInvalid, key)
		}
		if err := batch.Set([]byte(key), value); err != nil {
			return false, fmt.Errorf("writing %s: %w", key, err)
		}
		size += len(key) + len(value)
	}
	return true, batch.Flush()
}
