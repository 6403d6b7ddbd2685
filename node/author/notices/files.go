package notices

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/ledger"
)

// Restrictions returns the proofs of the notices about author, except that of the newest head.
func (s *Service) Restrictions(author ledger.AuthorID) (proofs [][]byte) {
	for slot, n := range s.deps.Store.get(author) {
		if slot != headSlot {
			proofs = append(proofs, n.data)
		}
	}
	slices.SortFunc(proofs, bytes.Compare)
	return slices.CompactFunc(proofs, bytes.Equal)
}

// AddRestrictions verifies and stores another node's result of [Service.Restrictions].
func (s *Service) AddRestrictions(author ledger.AuthorID, proofs [][]byte) error {
	for _, data := range proofs {
		all, err := verify(data)
		if err != nil {
			return fmt.Errorf("verifying a notice: %w", err)
		}
		s.add(author, withoutHeads(all))
	}
	return nil
}
