package store

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
)

// usagePrefix, followed by an author ID, is the key of the [Usage] record of that author's log. Records lost in a
// crash are recomputed.
const usagePrefix = "usage/"

// Usage records the measured size of an author's log, and when the log was last used.
type Usage struct {
	Entries  int64     `json:"entries"` // how many entries, from the start of the log, were measured
	Bytes    int64     `json:"bytes"`   // total size of the measured entries
	WorkBits int       `json:"work_bits"`
	Since    time.Time `json:"since"` // when the log was first stored
	Used     time.Time `json:"used"`  // when this node last used the log; zero if never
	Fetched  bool      `json:"fetched,omitempty"`
}

func (u Usage) validate() error {
	if u.Entries < 0 || u.Bytes < 0 || u.WorkBits < 0 {
		return fmt.Errorf("%w: usage of %d entries, %d bytes, %d bits", ErrInvalid, u.Entries, u.Bytes, u.WorkBits)
	}
	return nil
}

// SaveUsage stores the given usage records. It is not atomic, since the records are independent.
func (s *Store) SaveUsage(all map[ledger.AuthorID]Usage) error {
	if err := s.disk.checkSpace(); err != nil {
		return fmt.Errorf("storing usage: %w", err)
	}
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	for author, u := range all {
		err := u.validate()
		if err == nil {
			var b []byte
			if b, err = json.Marshal(u); err == nil {
				err = batch.Set([]byte(usagePrefix+string(author)), b)
			}
		}
		if err != nil {
			return fmt.Errorf("storing usage of %s: %w", author, err)
		}
	}
	if err := batch.Flush(); err != nil {
		return fmt.Errorf("storing usage: %w", err)
	}
	return nil
}

// LoadUsage returns all usage records. It skips damaged ones, which can be recomputed.
func (s *Store) LoadUsage() (map[ledger.AuthorID]Usage, error) {
	all := map[ledger.AuthorID]Usage{}
	err := s.view(func(txn *badger.Txn) error {
		for author, item := range each(txn, usagePrefix, "", true) {
			var u Usage
			err := item.Value(func(b []byte) error { return decode(usagePrefix+author, b, &u) })
			if err == nil {
				err = u.validate()
			}
			if err != nil {
				s.log.Warn("ignoring a usage record", "err", err)
				continue
			}
			all[ledger.AuthorID(author)] = u
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("loading usage: %w", err)
	}
	return all, nil
}
