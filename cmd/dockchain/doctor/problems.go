package doctor

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/query/diagnosis"
)

// knownProblems returns the problems that the node's status and page show too.
func knownProblems(ctx context.Context, p *Patient) []health.CacheProblem {
	if p.Node == nil {
		return nil
	}
	networks, _ := p.networks(ctx) // checkMembers reports the error
	f := diagnosis.Facts{Running: p.Running, Claims: p.claims(ctx), Networks: networks, Now: p.Now()}
	f.Status, _ = p.Node.Status(ctx) // checkStore reports the error
	f.Status.Home = p.Home
	if a, err := p.Node.Author(ctx, "me"); err == nil { // checkAuthor reports the error
		f.Author = &a
	}
	return diagnosis.Problems(f)
}

// itemizedChecks have a line for each item, so that a problem leaves their other lines true.
var itemizedChecks = []string{"dates", "guests", "members", "rate limit"}

// withProblems adds the known problems to the results of the checks, except those that a check has found too.
func withProblems(checked []Line, known []health.CacheProblem) []Line {
	lines := slices.Clone(checked)
	for _, p := range known {
		isSame := func(l Line) bool { // the free space changes between two readings
			return l.State == p.State && (l.Text == p.Text || (l.Check == "disk" && p.Check == "disk"))
		}
		line := Line{Check: p.Check, State: p.State, Text: p.Text, Cause: p.Cause, Mend: p.Fix}
		switch {
		case slices.ContainsFunc(checked, isSame):
		case slices.Contains(itemizedChecks, p.Check):
			lines = append(lines, line)
		default:
			lines = overrule(lines, []Line{line})
		}
	}
	return lines
}
