package diagnosis

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
)

// maxNamed is how many images are named one by one.
const maxNamed = 3

func lostData(f Facts) found {
	return found{health.Loss(f.Status.Lost, f.Status.Unclaimed, f.Status.IncompleteLogs...)}
}

func contentStore(f Facts) found {
	s := f.Status.Storage
	if s == nil || s.Containerd == nil {
		return nil
	}
	return found{health.ContentStore(s.Containerd.Fault, s.Containerd.Damaged)}
}

// revokedImages warns about local images that their authors have revoked. It fails if such an image is running.
func revokedImages(f Facts) (all found) {
	running := map[string]bool{}
	if news := f.Status.News; news != nil {
		for _, i := range news.RevokedRunning {
			running[i.Digest] = true
			all = append(all, health.RevokedRunning(i.Ref, cmp.Or(i.Reason, i.Text), i.RunsAs, i.Command))
		}
	}
	var stored found
	var refs []string
	for _, r := range f.Status.Revoked {
		if !running[r.Digest] {
			refs = append(refs, r.Ref)
			stored = append(stored, warn(r.Ref+" was revoked by its author", r.Reason,
				"stop using it; dockchain search finds newer releases. To remove it: dockchain rm "+r.Digest))
		}
	}
	if len(stored) > maxNamed {
		stored = found{warn(fmt.Sprintf("%d images here were revoked by their authors", len(refs)), strings.Join(refs, ", "),
			"stop using them; dockchain images marks them, and dockchain rm DIGEST removes one")}
	}
	return append(all, stored...)
}

func keptReleases(f Facts) found {
	k := f.Status.Keeper
	if k == nil {
		return nil
	}
	all := found{health.KeptImages(k.Images, k.Missing), health.KeptLogs(len(k.Unconfirmed))}
	for _, p := range all {
		if p != nil && k.Presumed {
			p.Failed = false
			p.Fix += ". If nobody publishes through this node, delete keeper/active in its data directory"
		}
	}
	return all
}

// missingReleases warns if the user's releases are not on the disk, because this node may have been their only source.
func missingReleases(f Facts) found {
	const cause = "a backup without images was restored, files were lost, or another machine published for you"
	if text, fix := MissingReleases(f.Status.MissingReleases); text != "" && !f.Status.MissingReleases.AtKeeper {
		return found{warn(text, cause, fix)}
	}
	return nil
}

// MissingReleases describes the user's releases that are not on the disk, and how to get them back. Both results are
// empty if m is nil.
func MissingReleases(m *api.MissingReleases) (problem, fix string) {
	if m == nil || len(m.Refs) == 0 {
		return "", ""
	}
	named := m.Refs[:min(len(m.Refs), maxNamed)]
	verb := "are"
	if m.Count == 1 {
		verb = "is"
	}
	problem = fmt.Sprintf("%d of your releases %s not on this disk: %s", m.Count, verb, strings.Join(named, ", "))
	if more := m.Count - len(named); more > 0 {
		problem += fmt.Sprintf(" and %d more", more)
	}
	return problem, "if a peer has a copy: dockchain fetch " + named[0] + "; otherwise publish it again, or revoke it"
}
