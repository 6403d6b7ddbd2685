package doctor

import (
	"context"
	"slices"
)

// nodeProblems returns the problems that a running node lists, except those that the checks have found. The checks
// repeat some of its rules, because they must also work while it is stopped.
func nodeProblems(ctx context.Context, p *Patient, found []Line) (lines []Line) {
	if !p.Running {
		return nil
	}
	s, _ := p.Node.Status(ctx) // checkRegistry reports the error
	for _, problem := range s.Problems {
		isSame := func(l Line) bool {
			return l.Text == problem.Text || l.Check == problem.Check && l.State == problem.State
		}
		if !slices.ContainsFunc(found, isSame) {
			lines = append(lines, Line{
				Check: problem.Check, State: problem.State, Text: problem.Text, Cause: problem.Cause, Mend: problem.Fix,
			})
		}
	}
	return lines
}
