package doctor

import (
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/people"
)

// CanBypass reports whether a container runtime could evade trust rule r by pulling directly from an upstream
// registry. Rules for images published on dockchain cannot be evaded, because only nodes serve those images.
func CanBypass(r api.TrustRule) bool { return restrictsRegistry(r, isRegistry) }

// CanBypassBlock is [CanBypass] for a block. An image is blocked by its digest, which any registry may have.
func CanBypassBlock(b api.Block) bool {
	host, _, _ := strings.Cut(b.ID, "/")
	return b.Kind == "image" || isRegistry(host)
}

func restrictsRegistry(r api.TrustRule, matches func(host string) bool) bool {
	name, err := people.Names{}.Repository(r.Images) // debian is docker.io/library/debian
	if err != nil {
		name = r.Images // a wildcard pattern
	}
	host, _, _ := strings.Cut(name, "/")
	return r.Signatures > 0 && (host == "*" || matches(host))
}

func isRegistry(host string) bool { return strings.ContainsAny(host, ".:") || host == "localhost" }

// bypassLines warns about container runtimes that can pull images without going through the node. It includes those
// set up with --strict, which should prevent that. It includes the others only if hasRules says that the user has
// trust rules to enforce.
func bypassLines(bypasses []setup.Bypass, hasRules bool) []Line {
	var lines []Line
	for _, b := range bypasses {
		switch {
		case b.Broken:
			lines = append(lines, warn("setup", b.Client+" can bypass the node despite --strict", b.Cause, b.Fix)...)
		case hasRules:
			lines = append(lines, warn("setup", "your trust rules do not bind "+b.Client, b.Cause, b.Fix)...)
		}
	}
	return lines
}
