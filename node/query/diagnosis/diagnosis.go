// Package diagnosis lists the problems that a node knows. It probes nothing.
//
// A node puts the list into its status, from which the page, the metrics, "dockchain status" and "dockchain doctor"
// take it. The commands pass that status through [Problems] again, because a running node may know fewer problems than
// the command.
package diagnosis

import (
	"slices"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// Facts are what a node knows about itself. A zero field causes no problem.
type Facts struct {
	Status   api.Status
	Running  bool
	Author   *api.AuthorStatus // the node's own
	Claims   []api.OwnClaim
	Networks []api.Network
	// Publishes and Follows say whether the node's author has releases, and whether it follows any author.
	Publishes, Follows bool
	Now                time.Time
}

// found is the result of a check. Its nil elements do not count.
type found = []*health.Problem

var checks = []struct {
	name string
	run  func(Facts) found
}{
	{"store", lostData},
	{"content", contentStore},
	{"images", revokedImages},
	{"releases", missingReleases},
	{"keeper", keptReleases},
	{"author", signing},
	{"copies", copies},
	{"names", names},
	{"dates", timestamps},
	{"readers", readerKeys},
	{"journal", journalCopies},
	{"members", memberships},
	{"guests", guests},
	{"peers", noPeers},
	{"site", site},
	{"containerd", pod},
}

// Problems returns those of f.Status, and the results of each check that has none there.
func Problems(f Facts) []health.CacheProblem {
	all := slices.Clone(f.Status.Problems)
	for _, c := range checks {
		if !slices.ContainsFunc(all, func(p health.CacheProblem) bool { return p.Check == c.name }) {
			all = health.Append(all, c.name, c.run(f)...)
		}
	}
	if f.Status.Pod != nil {
		for i, p := range all {
			all[i].Fix = health.FixInPod(p.Check, p.Fix)
		}
	}
	return all
}

func warn(text, cause, fix string) *health.Problem {
	return &health.Problem{Text: text, Cause: cause, Fix: fix}
}

func fail(text, cause, fix string) *health.Problem {
	return &health.Problem{Text: text, Cause: cause, Fix: fix, Failed: true}
}
