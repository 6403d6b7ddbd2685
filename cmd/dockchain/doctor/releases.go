package doctor

import (
	"context"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
)

// checkReleases warns if the user's own releases are not on the disk, because this node may have been their only source.
func checkReleases(ctx context.Context, p *Patient) []Line {
	if p.Node == nil {
		return nil
	}
	s, _ := p.Node.Status(ctx) // node errors are reported by another check
	problem, fix := MissingReleases(s.MissingReleases)
	if problem == "" {
		return nil
	}
	return warn("releases", problem,
		"a backup without images was restored, files were lost, or another machine published for you", fix)
}

// MissingReleases describes the user's releases that are not on the disk, and how to get them back. Both results are
// empty if m is nil.
func MissingReleases(m *api.MissingReleases) (problem, fix string) {
	if m == nil || len(m.Refs) == 0 {
		return "", ""
	}
	const maxNamed = 3
	named := m.Refs[:min(len(m.Refs), maxNamed)]
	problem = plural(m.Count, "1 of your releases is", "%d of your releases are") +
		" not on this disk: " + strings.Join(named, ", ")
	if more := m.Count - len(named); more > 0 {
		problem += fmt.Sprintf(" and %d more", more)
	}
	return problem, "if a peer has a copy: dockchain fetch " + named[0] + "; otherwise publish it again, or revoke it"
}
