package news

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/tally"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// localImage is an image that is stored or running on this machine.
type localImage struct {
	tag        string
	roots      []digest.Digest // manifest and index digests; empty if only the name is known
	containers []string        // names of the containers that run the image
	names      []clientName    // the image's names in Docker, where they say how to update it
}

// inventory holds the local images by repository, either an author's or an upstream one.
type inventory map[seed.Repo][]*localImage

// add adds an image, or merges it into an existing entry for the same image.
func (s inventory) add(repo seed.Repo, h localImage) {
	same := func(k *localImage) bool {
		shared := func(d digest.Digest) bool { return slices.Contains(k.roots, d) }
		return k.tag == h.tag && (len(k.roots) == 0 || len(h.roots) == 0 || slices.ContainsFunc(h.roots, shared))
	}
	i := slices.IndexFunc(s[repo], same)
	if i < 0 {
		s[repo] = append(s[repo], &h)
		return
	}
	k := s[repo][i]
	k.roots = slices.Compact(slices.Sorted(slices.Values(append(k.roots, h.roots...))))
	k.containers = append(k.containers, h.containers...)
	k.names = append(k.names, h.names...)
}

// An inventoryBuilder collects the images on this machine that are to be checked for revocations and updates.
type inventoryBuilder struct {
	deps      *Deps
	log       *slog.Logger
	inventory inventory
	named     map[string]string // infohashes of fetched images, by AUTHOR-ID/REPO:TAG
	since     time.Time
	prefix    string // network name that precedes repositories; "" in the primary network
}

func (n *News) newInventoryBuilder() (*inventoryBuilder, error) {
	named, err := n.deps.Fetched()
	if err != nil {
		return nil, err
	}
	return &inventoryBuilder{
		deps:      &n.deps,
		log:       n.log,
		inventory: inventory{},
		named:     named,
		since:     n.deps.Clock.Now().Add(-transfers.RecentTTL),
		prefix:    n.sources.Prefix,
	}, nil
}

// buildInventory returns the local images to check for revocations and updates: those that are running, in Docker,
// pinned, or recently fetched or pulled.
func (n *News) buildInventory(ctx context.Context) (inventory, error) {
	b, err := n.newInventoryBuilder()
	if err != nil {
		return nil, err
	}
	b.addFetched()
	b.addPinned(ctx)
	b.addRecent(ctx)
	b.addDocker(ctx, n.docker.images(ctx))
	for _, c := range n.containers() {
		b.addContainer(ctx, c, false)
	}
	return b.inventory, ctx.Err()
}

func (b *inventoryBuilder) addContainer(ctx context.Context, c tally.Container, isUpstream bool) {
	name := sanitizeLine(cmp.Or(c.Name, c.ID[:min(len(c.ID), 12)]))
	b.addImage(ctx, c.Image, []string{name}, isUpstream, digest.Digest(c.Digest), digest.Digest(c.Config))
}

// addFetched adds recently fetched images under the names by which they were requested.
func (b *inventoryBuilder) addFetched() {
	for name, infohash := range b.named {
		repo, tag, ok := splitName(name)
		ih, err := metainfo.ParseInfohash(infohash)
		if !ok || err != nil || repo.Author == b.deps.Me {
			continue // authors need no news of their own releases
		}
		if held, here := b.deps.Inventory.Get(ih); here && held.Record.Added.After(b.since) {
			b.inventory.add(repo, localImage{tag: tag, roots: b.rootsOf(repo, infohash, held.Record.Root.Digest)})
		}
	}
}

// rootsOf returns the digests that a tag may point to for the image whose top-level digest is root. These are root
// itself and, for an image that peers share from another registry, the multi-platform indexes that contain it.
func (b *inventoryBuilder) rootsOf(repo seed.Repo, infohash string, root digest.Digest) []digest.Digest {
	roots := []digest.Digest{root}
	if !upstream.IsHost(string(repo.Author)) || infohash == "" {
		return roots
	}
	sharers, _, err := b.deps.Shares.Of(infohash)
	if err != nil {
		b.log.Debug("cannot look up who shares an image", "infohash", infohash, "err", err)
	}
	for _, s := range sharers {
		if d := s.Root().Digest; !slices.Contains(roots, d) {
			roots = append(roots, d)
		}
	}
	return roots
}

func (b *inventoryBuilder) addPinned(ctx context.Context) {
	for _, p := range b.deps.Pins() {
		repo, tag, ok := splitName(string(p.Author) + "/" + p.Name)
		if p.Author == "" {
			repo, tag, ok = splitName(p.Name)
		}
		if ok {
			b.inventory.add(repo, localImage{tag: tag, roots: b.rootsOf(repo, p.Infohash, p.Digest)})
		} else {
			b.addImage(ctx, "", nil, true, p.Digest)
		}
	}
}

// addRecent adds the images that were pulled or fetched recently, even if the node has evicted them. It omits a
// fetched image that the user removed or replaced. A pulled one stays, because its client still has it.
func (b *inventoryBuilder) addRecent(ctx context.Context) {
	for _, img := range b.deps.Recent() {
		if img.Infohash == "" {
			b.addImage(ctx, img.Name, nil, true, img.Digest)
			continue
		}
		repo, tag, ok := splitName(img.Name)
		if ok && repo.Author != b.deps.Me && !b.isDiscarded(img) {
			b.inventory.add(repo, localImage{tag: tag, roots: b.rootsOf(repo, img.Infohash, img.Digest)})
		}
	}
}

// isDiscarded reports whether the user removed a fetched image or its name, or gave the name to another image.
func (b *inventoryBuilder) isDiscarded(img transfers.RecentImage) bool {
	infohash, named := b.named[img.Name]
	if named && infohash != img.Infohash {
		return true
	}
	if !named && len(b.deps.Inventory.WithBlob(img.Digest)) > 0 {
		return true
	}
	return b.deps.IsRemoved(img.Infohash)
}

// addDocker adds the images of the local Docker.
func (b *inventoryBuilder) addDocker(ctx context.Context, list []DockerImage) {
	for _, i := range list {
		var roots []digest.Digest
		for _, origin := range i.Origins {
			_, d, _ := strings.Cut(origin, "@")
			roots = append(roots, digest.Digest(d))
		}
		for _, name := range i.Names {
			if root := fetch.LoadedManifest(b.deps.Store, b.deps.Index, name, string(i.ID)); root != "" {
				roots = append(roots, digest.Digest(root))
			}
			b.addImage(ctx, name, nil, i.Pulled, append(roots, i.ID)...)
		}
	}
}

// addImage adds a local image to the inventory. runs names the containers that run it, and isUpstream says that it is
// known to come from another registry. It identifies the image by its digests, or by its name if no author published
// those digests. It adds an image of another registry only if the image is known to come from there, because polling
// for updates discloses the name to that registry.
func (b *inventoryBuilder) addImage(
	ctx context.Context, name string, runs []string, isUpstream bool, digests ...digest.Digest,
) {
	digests = slices.DeleteFunc(slices.Clone(digests), func(d digest.Digest) bool { return d.Validate() != nil })
	ref, isName := b.parseThirdParty(name)
	host, path, _ := strings.Cut(ref.Repository(), "/")
	there := seed.Repo{Author: ledger.AuthorID(host), Name: path}
	isUpstream = isName && (isUpstream || len(b.inventory[there]) > 0)
	if repo, h, ok := b.findRelease(ctx, name, isUpstream, digests); ok {
		h.containers = runs
		h.names = b.clientNames(name, repo, runs)
		b.inventory.add(repo, h)
		return
	}
	t, err := b.deps.Names.ParseTarget(name)
	if err == nil && t.Magnet == nil && b.isInNetwork(name) && (len(digests) == 0 || b.isOwnRegistry(name)) {
		repo := seed.Repo{Author: t.Author, Name: t.Ref.Repo}
		b.inventory.add(repo, localImage{tag: t.Ref.Tag, containers: runs, names: b.clientNames(name, repo, runs)})
		return
	}
	if isUpstream && len(digests) > 0 {
		b.inventory.add(there, localImage{tag: ref.Tag, roots: digests, containers: runs})
	}
}

// isInNetwork reports whether a client's image name can refer to this dockchain network. Except in the node's primary
// network, the repository must be prefixed with the network's name.
func (b *inventoryBuilder) isInNetwork(name string) bool {
	if b.isOwnRegistry(name) {
		_, name, _ = strings.Cut(name, "/")
	}
	return b.prefix == "" || strings.HasPrefix(name, b.prefix+"/")
}

// isOwnRegistry reports whether a name begins with this node's registry.
func (b *inventoryBuilder) isOwnRegistry(name string) bool {
	host, _, ok := strings.Cut(name, "/")
	return ok && b.deps.IsRegistry != nil && b.deps.IsRegistry(host)
}

// parseThirdParty parses the name of an image in another registry, as Docker does.
func (b *inventoryBuilder) parseThirdParty(name string) (ref upstream.Ref, ok bool) {
	first, _, several := strings.Cut(name, "/")
	switch {
	case name == "" || b.isOwnRegistry(name) || (several && first == "localhost"): // podman's prefix for local builds
		return ref, false
	case !several || !upstream.IsHost(first):
		name = "docker.io/" + name
	}
	ref, err := upstream.ParseRef(name)
	return ref, err == nil && ref.Tag != ""
}

// splitName splits AUTHOR-ID/REPO:TAG or HOST/REPO:TAG.
func splitName(name string) (repo seed.Repo, tag string, ok bool) {
	owner, rest, ok := strings.Cut(name, "/")
	at := strings.LastIndexByte(rest, ':')
	if !ok || owner == "" || at <= 0 {
		return repo, "", false
	}
	return seed.Repo{Author: ledger.AuthorID(owner), Name: rest[:at]}, rest[at+1:], true
}
