package store

import (
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
)

const cosignedPrefix = "cosigned/" // + author id -> signed note

// PutCosigned stores the latest checkpoint of an author's log that a quorum of witnesses cosigned. The log may have
// grown since. If the record is lost, the witnesses sign again.
func (s *Store) PutCosigned(author ledger.AuthorID, signed []byte) error {
	if _, err := ledger.ParseAuthorID(string(author)); err != nil {
		return fmt.Errorf("storing a cosigned checkpoint: %w", err)
	}
	if len(signed) == 0 || len(signed) > ledger.MaxNote {
		return fmt.Errorf("storing a cosigned checkpoint: %w: %d bytes", ErrInvalid, len(signed))
	}
	return s.updateDisposable(func(txn *badger.Txn) error { return txn.Set([]byte(cosignedPrefix+author), signed) })
}

// Cosigned returns the checkpoint stored by PutCosigned, or ErrNotFound.
func (s *Store) Cosigned(author ledger.AuthorID) (signed []byte, err error) {
	err = s.view(func(txn *badger.Txn) error {
		signed, err = getBytes(txn, cosignedPrefix+string(author))
		return err
	})
	return signed, err
}
