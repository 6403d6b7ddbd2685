package authorlog

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/witness"
)

// IsHistoryAbandoned reports whether r, a checkpoint that this node cosigned as a witness, is on a branch of a forked
// log that the author has since abandoned by changing keys. origin names the log, and l holds its current history.
func IsHistoryAbandoned(ctx context.Context, l *ledger.Ledger, origin string, r witness.Record) bool {
	_, name, _ := strings.Cut(origin, "/l/")
	author, err := ledger.ParseAuthorID(name)
	if err != nil {
		return false
	}
	p, err := l.Prove(ctx, author, 0)
	if err != nil {
		return false
	}
	_, c, err := p.Verify()
	if err != nil {
		return false
	}
	keys, err := p.KeysAt(c.Size)
	if err != nil {
		return false
	}
	if root, err := l.RootAt(author, r.Size); err == nil && root == r.Root {
		return false // r belongs to the local history
	}
	var signers ledger.KeyState
	if _, err := ledger.ParseCheckpoint(r.Checkpoint, origin, keys); err == nil {
		signers = keys
	}
	given, err := l.GivenUp(author, r.Size, signers)
	return err == nil && given
}
