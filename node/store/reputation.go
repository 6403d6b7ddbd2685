package store

import (
	"fmt"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/reputation"
)

const reputationPrefix = "reputation/" // + kind + "/" + id -> the subject's record, as package reputation writes it

// SaveReputation stores the changed records, and deletes those whose Record is nil. It is not atomic: a crash may lose
// some changes, which are independent of each other.
func (s *Store) SaveReputation(changes []reputation.Change) error {
	if err := s.disk.checkSpace(); err != nil {
		return fmt.Errorf("storing reputation: %w", err)
	}
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	batch := s.db.NewWriteBatch()
	defer batch.Cancel()
	for _, c := range changes {
		key := []byte(reputationPrefix + string(c.Subject.Kind) + "/" + c.Subject.ID)
		var err error
		if c.Record == nil {
			err = batch.Delete(key)
		} else {
			err = batch.Set(key, c.Record)
		}
		if err != nil {
			return fmt.Errorf("storing reputation: %w", err)
		}
	}
	if err := batch.Flush(); err != nil {
		return fmt.Errorf("storing reputation: %w", err)
	}
	return nil
}

// LoadReputation loads all stored records into book. Records that book rejects are deleted; they are only local
// observations, so no evidence is lost.
func (s *Store) LoadReputation(book *reputation.Book) error {
	var refused []reputation.Change
	err := s.view(func(txn *badger.Txn) error {
		for rest, item := range each(txn, reputationPrefix, "", true) {
			kind, id, _ := strings.Cut(rest, "/")
			subject := reputation.Subject{Kind: reputation.Kind(kind), ID: id}
			err := item.Value(func(b []byte) error {
				if err := book.Restore(subject, b); err != nil {
					s.log.Warn("dropped a reputation record", "err", err)
					refused = append(refused, reputation.Change{Subject: subject})
				}
				return nil
			})
			if err != nil {
				return fmt.Errorf("loading reputation: %w", err)
			}
		}
		return nil
	})
	if err != nil || len(refused) == 0 {
		return err
	}
	return s.SaveReputation(refused)
}
