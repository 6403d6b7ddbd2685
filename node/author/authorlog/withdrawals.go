package authorlog

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
)

// Withdrawals tracks the releases of former members that the founder of a private network revoked.
type Withdrawals interface {
	// MayWithdraw reports whether this node may revoke author's releases. It may if its own author founded the private
	// network, and author can no longer publish there.
	MayWithdraw(author ledger.AuthorID) bool
	// FindWithdrawal returns the index of a revocation in the network founder's log that equals w, ignoring the
	// reason.
	FindWithdrawal(w ledger.Withdrawal) (entry uint64, ok bool)
	// AffectedAuthors returns the authors whose releases may be withdrawn or reinstated by entries. The result never
	// includes the founder.
	AffectedAuthors(entries []*ledger.Entry) []ledger.AuthorID
}

// applyWithdrawals reindexes the log of each former member whose releases the network's founder revokes or reinstates
// in entries. That updates search, seeding and news. Call it before entries are indexed, so that it is repeated after
// a crash.
func (c *Catalog) applyWithdrawals(entries []*ledger.Entry) error {
	for _, author := range c.Members().AffectedAuthors(entries) {
		c.deps.Validator.InvalidateAuthor(author)
		size, err := c.deps.Ledger.StandingSize(author)
		if err == nil {
			_, err = c.IndexLog(context.Background(), author, 0, size)
		}
		if err != nil && !api.IsNotFound(err) {
			return fmt.Errorf("applying withdrawals to the releases of %s: %w", author, err)
		}
	}
	return nil
}
