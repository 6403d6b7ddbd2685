package doctor

import (
	"context"
)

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
