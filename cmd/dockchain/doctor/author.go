package doctor

import (
	"context"

	"github.com/dockchains/dockchain/internal/diagnosis"
)

// RestoredFix is the suggested fix for a node that was restored from a backup, and does not sign yet.
const RestoredFix = diagnosis.RestoredFix

// KeysReplaced is the problem text for a node whose keys were rotated on another machine.
const KeysReplaced = diagnosis.KeysReplaced

// checkAuthor names the author for whom this node signs.
func checkAuthor(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil
	}
	a, err := p.Node.Author(ctx, "me")
	if err != nil {
		return fail("author", "cannot read the state of your author", err.Error(), "dockchain author")
	}
	if !a.CanSign {
		return nil // knownProblems says why
	}
	return ok("author", a.Author+", "+plural(int(a.Size), "1 entry", "%d entries"))
}
