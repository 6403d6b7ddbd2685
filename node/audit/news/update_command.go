package news

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/upstream"
)

// A clientName is a name under which Docker has a release.
type clientName struct {
	repo, tag string
	isLoaded  bool // this node loaded the image under the name; otherwise repo begins with a registry's host
	isRunning bool // a container was created from the name
}

// nameRegexp matches REPO[:TAG][@DIGEST] if a shell takes it for one plain word.
var nameRegexp = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\w[\w.:/-]*?)(?::([\w.-]+))?(?:@[\w:]+)?$`)
})

// clientNames returns name, which a client uses for a release in repo, if it is known how to update that name. runs
// names the containers that were created from it.
//
// Any other name may belong to a local build or to Docker Hub's image. Anyone can release a copy of those, so a
// suggested command must not give such a name to that author's next release.
func (b *inventoryBuilder) clientNames(name string, repo seed.Repo, runs []string) []clientName {
	m := nameRegexp().FindStringSubmatch(name)
	if m == nil {
		return nil
	}
	c := clientName{repo: m[1], tag: cmp.Or(m[2], image.DefaultTag), isRunning: len(runs) > 0}
	from, _, wasLoaded := fetch.Loaded(b.deps.Store, c.repo+":"+c.tag)
	c.isLoaded = wasLoaded && from == repo

	host, _, hasPath := strings.Cut(c.repo, "/")
	isLocalPrefix := host == "localhost" || host == "docker.io" // podman adds these to names without a host
	t, err := b.deps.Names.ParseTarget(name)
	isAuthorsDomain := err == nil && t.Author == repo.Author && !b.isOwnRegistry(name)
	hasRegistry := hasPath && upstream.IsHost(host) && !isLocalPrefix && !isAuthorsDomain
	if !c.isLoaded && !hasRegistry {
		return nil
	}
	return []clientName{c}
}

// command returns a command of dockchain for this network. Another one may have other images under the same names.
func (n *News) command(words string) string {
	if n.deps.Network == nil || n.deps.Network() == "" {
		return "dockchain " + words
	}
	return "dockchain " + words + " --network " + n.deps.Network()
}

// updateCommand returns a shell command that gives Docker the release repo:tag, under the names that it uses for the
// older image h. If containers run h, only their names count.
func (n *News) updateCommand(repo seed.Repo, h *localImage, tag string) string {
	fetchCommand := n.command("fetch " + n.refOf(repo, tag))
	var commands []string
	for _, c := range h.names {
		if len(h.containers) > 0 && !c.isRunning {
			continue
		}
		name := c.repo + ":" + tag
		if c.isLoaded && c.tag != h.tag {
			name = c.repo + ":" + c.tag // the user chose this tag, so it names no version
		}
		switch {
		case !c.isLoaded:
			commands = append(commands, "docker pull "+name)
		case name == repo.Name+":"+tag:
			commands = append(commands, fetchCommand+" --load")
		default:
			commands = append(commands, fetchCommand+" --load-as "+name)
		}
	}
	if len(commands) == 0 {
		return fetchCommand + " --load"
	}
	slices.Sort(commands)
	return strings.Join(slices.Compact(commands), " && ")
}
