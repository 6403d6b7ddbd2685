package setup

import (
	"path/filepath"
	"slices"
	"strings"
)

// nextSteps holds, for each container runtime, the instructions for reloading its configuration.
var nextSteps = map[string]string{
	"docker":     "systemctl reload docker (or send SIGHUP to dockerd)",
	"containerd": "hosts.toml is read at each pull; where config.toml changed: systemctl restart containerd",
	"podman":     "nothing: it is read at each pull",
	"buildkit":   "restart buildkitd; a builder of docker buildx keeps what it was created with",
}

const (
	nextRootless = "systemctl --user restart docker"
	nextSnap     = "snap restart docker"
	nextHosts    = "nothing for pulls; restart Docker so that builds apply this to base images that they have used before"
)

// nextStepAfterUndo returns the reload instructions for the files that an undo plan changes.
func nextStepAfterUndo(p Plan, o Options) string {
	var all []string
	for _, f := range p.Files {
		then := nextSteps[p.Client]
		switch rel, _ := filepath.Rel(o.Root, f.Path); {
		case isPassedOn(f.Path):
			continue
		case p.Client == "docker" && (filepath.Base(f.Path) == hostsTOML || f.isNodeCA()):
			then = nextHosts
		case o.User != nil && p.Client == "docker":
			then = nextRootless
		case p.Client == "docker" && strings.HasPrefix(rel, "var/snap/"):
			then = nextSnap
		case p.Client == "containerd":
			for _, d := range distributions {
				if rel == d.file || (d.certs != "" && strings.HasPrefix(rel, filepath.Dir(d.certs))) {
					then = d.nextStep
				}
			}
		}
		if !slices.Contains(all, then) {
			all = append(all, then)
		}
	}
	if all == nil {
		return "nothing: the files no longer exist, and their record was removed"
	}
	return strings.Join(all, "; ")
}
