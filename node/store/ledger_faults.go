package store

import (
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
)

// Frozen returns up to limit authors for whom evidence of an invalid log is stored. They are in ascending order,
// starting after the given author ("" for the first).
func (s *Store) Frozen(after ledger.AuthorID, limit int) ([]ledger.AuthorID, error) {
	var authors []ledger.AuthorID
	err := s.view(func(txn *badger.Txn) error {
		for author := range each(txn, faultPrefix, string(after), false) {
			if len(authors) >= limit {
				break
			}
			if author != string(after) {
				authors = append(authors, ledger.AuthorID(author))
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("reading faults: %w", err)
	}
	return authors, nil
}
