package doctor

import (
	"context"

	"github.com/dockchains/dockchain/internal/diagnosis"
)

// Suggested fixes for an author who cannot sign here.
const (
	ThawFix     = diagnosis.ThawFix     // for a frozen log
	CopyFix     = diagnosis.CopyFix     // for two nodes that sign with the same keys
	RestoredFix = diagnosis.RestoredFix // for a node that was restored from a backup
	BackupFix   = diagnosis.BackupFix   // for its original, if that still runs
	ReplacedFix = diagnosis.ReplacedFix // for a node whose keys were rotated on another machine
)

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
