package news

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// recentUseTTL is how long somebody has an image that was only fetched or pulled.
const recentUseTTL = 30 * 24 * time.Hour

// localImage is an image that somebody has here.
type localImage struct {
	tag        string
	roots      []digest.Digest // of its manifest or index, which Docker may know by several; none: only its name is known
	containers []string        // names of containers
}

// inventory is what is here, by repository: an author's, or one in another registry.
type inventory map[images.Repo][]*localImage

// add notes an image, or what else is known of it.
func (s inventory) add(repo images.Repo, h localImage) {
	same := func(k *localImage) bool {
		return k.tag == h.tag && (len(k.roots) == 0 || len(h.roots) == 0 || slices.ContainsFunc(h.roots, func(d digest.Digest) bool { return slices.Contains(k.roots, d) }))
	}
	i := slices.IndexFunc(s[repo], same)
	if i < 0 {
		s[repo] = append(s[repo], &h)
		return
	}
	k := s[repo][i]
	k.roots = slices.Compact(slices.Sorted(slices.Values(append(k.roots, h.roots...))))
	k.containers = append(k.containers, h.containers...)
}

// inventoryBuilder takes stock once.
type inventoryBuilder struct {
	*News
	inventory
	named map[string]string // infohashes by the names that the user has for them: AUTHOR-ID/REPO:TAG
	since time.Time
}

// buildInventory takes stock of what the news is about.
func (n *News) buildInventory(ctx context.Context) (inventory, error) {
	g := inventoryBuilder{News: n, inventory: inventory{}, since: n.deps.Clock.Now().Add(-recentUseTTL)}
	var err error
	if g.named, err = n.deps.Seeder.AllNames(); err != nil {
		return nil, err
	}
	g.addFetched()
	g.addPinned(ctx)
	if err := g.addPulled(ctx); err != nil {
		return nil, err
	}
	g.addDocker(ctx)
	if n.Containers != nil {
		for _, c := range n.Containers() {
			name := c.Name
			if name == "" {
				name = c.ID[:min(len(c.ID), 12)]
			}
			g.addImage(ctx, c.Image, []string{sanitizeLine(name)}, false, digest.Digest(c.Digest), digest.Digest(c.Config))
		}
	}
	return g.inventory, ctx.Err()
}

// addFetched are the images that somebody fetched lately, by the names that were asked for.
func (g *inventoryBuilder) addFetched() {
	for name, infohash := range g.named {
		repo, tag, ok := splitName(name)
		ih, err := metainfo.ParseInfohash(infohash)
		if !ok || err != nil || repo.Author == g.deps.Me.ID {
			continue // who published an image knows what came of it
		}
		if held, here := g.deps.Seeder.Inventory.Get(ih); here && held.Record.Added.After(g.since) {
			g.add(repo, localImage{tag: tag, roots: g.rootsOf(repo, infohash, held.Record.Root.Digest)})
		}
	}
}

// rootsOf are the digests by which a registry may know an image: of one that somebody shares, also that of
// the index that it is in.
func (g *inventoryBuilder) rootsOf(repo images.Repo, infohash string, root digest.Digest) []digest.Digest {
	roots := []digest.Digest{root}
	if !upstream.IsHost(string(repo.Author)) || infohash == "" {
		return roots
	}
	sharers, _, err := g.deps.Catalog.Shares.Of(infohash)
	if err != nil {
		g.log.Debug("who shares an image is not read", "infohash", infohash, "err", err)
	}
	for _, s := range sharers {
		if d := s.Root().Digest; !slices.Contains(roots, d) {
			roots = append(roots, d)
		}
	}
	return roots
}

func (g *inventoryBuilder) addPinned(ctx context.Context) {
	for _, p := range g.deps.PinState.Pins.List() {
		repo, tag, ok := splitName(string(p.Author) + "/" + p.Name)
		if p.Author == "" {
			repo, tag, ok = splitName(p.Name)
		}
		if ok {
			g.add(repo, localImage{tag: tag, roots: g.rootsOf(repo, p.Infohash, p.Digest)})
		} else {
			g.addImage(ctx, "", nil, true, p.Digest)
		}
	}
}

// addPulled are the images that clients of the registry pulled lately.
func (g *inventoryBuilder) addPulled(ctx context.Context) error {
	list, err := g.deps.Transfers.Pulls(ctx, transfers.PullsRequest{Limit: transfers.MaxPulls})
	if err != nil {
		return err
	}
	known := map[string]bool{} // by name: the newest pull comes first, and took the place of those before
	for _, p := range list {
		if p.State == transfers.PullDone && p.Client != transfers.SelfClient && p.Digest != "" && p.Started.After(g.since) && !known[p.Name] {
			known[p.Name] = true
			g.addImage(ctx, p.Name, nil, true, digest.Digest(p.Digest))
		}
	}
	return nil
}

// addDocker are the images of the local Docker. Without one, there are none.
func (g *inventoryBuilder) addDocker(ctx context.Context) {
	for _, i := range g.docker.images(ctx) {
		var roots []digest.Digest
		for _, origin := range i.Origins {
			_, d, _ := strings.Cut(origin, "@")
			roots = append(roots, digest.Digest(d))
		}
		for _, name := range i.Names {
			if root := images.LoadedManifest(g.deps.Store.Storage(), g.deps.Index, name, string(i.ID)); root != "" {
				roots = append(roots, digest.Digest(root))
			}
			g.addImage(ctx, name, nil, i.Pulled, append(roots, i.ID)...)
		}
	}
}

// addImage notes an image by its digests, and by its name where nobody released them. One of another registry
// is only taken where it is known to be there: the registry will be asked for that name.
func (g *inventoryBuilder) addImage(ctx context.Context, name string, runs []string, isElsewhere bool, digests ...digest.Digest) {
	digests = slices.DeleteFunc(slices.Clone(digests), func(d digest.Digest) bool { return d.Validate() != nil })
	ref, isName := g.parseThirdParty(name)
	host, path, _ := strings.Cut(ref.Repository(), "/")
	there := images.Repo{Author: ledger.AuthorID(host), Name: path}
	isElsewhere = isName && (isElsewhere || len(g.inventory[there]) > 0)
	if repo, h, ok := g.findRelease(ctx, name, isElsewhere, digests); ok {
		h.containers = runs
		g.add(repo, h)
		return
	}
	if t, err := g.deps.Catalog.ParseTarget(name); err == nil && t.Magnet == nil && (len(digests) == 0 || g.isOwnRegistry(name)) {
		g.add(images.Repo{Author: t.Author, Name: t.Ref.Repo}, localImage{tag: t.Ref.Tag, containers: runs})
		return
	}
	if isElsewhere && len(digests) > 0 {
		g.add(there, localImage{tag: ref.Tag, roots: digests, containers: runs})
	}
}

// isOwnRegistry reports whether a name begins with this node's registry.
func (g *inventoryBuilder) isOwnRegistry(name string) bool {
	host, _, ok := strings.Cut(name, "/")
	return ok && g.deps.IsRegistry != nil && g.deps.IsRegistry(host)
}

// parseThirdParty reads the name of an image in another registry, as Docker does.
func (g *inventoryBuilder) parseThirdParty(name string) (ref upstream.Ref, ok bool) {
	first, _, several := strings.Cut(name, "/")
	switch {
	case name == "" || g.isOwnRegistry(name) || several && first == "localhost": // what podman built
		return ref, false
	case !several || !upstream.IsHost(first):
		name = "docker.io/" + name
	}
	ref, err := upstream.ParseRef(name)
	return ref, err == nil && ref.Tag != ""
}

// splitName splits AUTHOR-ID/REPO:TAG or HOST/REPO:TAG.
func splitName(name string) (repo images.Repo, tag string, ok bool) {
	owner, rest, ok := strings.Cut(name, "/")
	at := strings.LastIndexByte(rest, ':')
	if !ok || owner == "" || at <= 0 {
		return repo, "", false
	}
	return images.Repo{Author: ledger.AuthorID(owner), Name: rest[:at]}, rest[at+1:], true
}
