package trustpolicy

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// equivalentDigests returns img's digest and those of the known manifests and indexes that have all its configs. A
// signature on any of them covers the configs, and so img.
func (vf *Verifier) equivalentDigests(ctx context.Context, img Image) []digest.Digest {
	all := append([]digest.Digest{img.Root}, img.Indexes...)
	add := func(d digest.Digest) {
		if image.CheckDigest(d) == nil && !slices.Contains(all, d) {
			all = append(all, d)
		}
	}
	for _, origin := range img.Origins {
		_, d, _ := strings.Cut(origin, "@")
		// Docker verified this digest during the pull. Accept it unless the local manifest contradicts it.
		configs, _ := configsOf(ctx, digest.Digest(d), vf.localDocument)
		if len(configs) == 0 || covers(configs, img.Configs) {
			add(digest.Digest(d))
		}
	}
	addIfCovers := func(root digest.Digest) {
		if configs, err := configsOf(ctx, root, vf.localDocument); err == nil && covers(configs, img.Configs) {
			add(root)
		}
	}
	for _, name := range img.Names { // podman and Docker's classic store save an image without its registry's manifests
		p, _ := vf.parseLocation(name)
		if ref, ok := vf.registryRef(p.full); ok {
			if cached, ok := vf.deps.Puller.CachedTag(ref); ok {
				addIfCovers(cached.Root.Digest)
			}
		}
	}
	for _, config := range img.Configs {
		for _, ih := range vf.deps.Inventory.WithBlob(config) {
			if hold, ok := vf.deps.Inventory.Get(ih); ok {
				addIfCovers(hold.Map.Image.Digest)
			}
		}
	}
	return all
}

// covers reports whether an image with the config digests signed includes every platform of an image with the config
// digests local. One common platform is not enough, because anyone can put it into an index beside others.
func covers(signed, local []digest.Digest) bool {
	return len(local) > 0 && !slices.ContainsFunc(local, func(d digest.Digest) bool { return !slices.Contains(signed, d) })
}

// maxManifests limits the manifests and indexes that are read to find an image's configs.
const maxManifests = 1000

// manifestGetter returns the bytes of a manifest or index.
type manifestGetter func(context.Context, digest.Digest) ([]byte, error)

func (vf *Verifier) localDocument(_ context.Context, d digest.Digest) ([]byte, error) {
	return vf.deps.Content.ReadBlob(d, image.MaxManifest)
}

// configsOf returns the config digests of all available platforms of the image root.
func configsOf(ctx context.Context, root digest.Digest, get manifestGetter) (all []digest.Digest, err error) {
	todo := []digest.Digest{root}
	for n := 0; n < len(todo); n++ {
		if n == maxManifests {
			return nil, fmt.Errorf("%w: more than %d manifests", image.ErrTooLarge, maxManifests)
		}
		b, err := get(ctx, todo[n])
		if err != nil {
			if n > 0 { // a platform that is not here
				continue
			}
			return nil, err
		}
		doc, err := image.Parse("", b)
		if err != nil {
			return nil, err
		}
		for _, m := range doc.Manifests {
			if !slices.Contains(todo, m.Digest) && (image.IsIndex(m.MediaType) || image.IsManifest(m.MediaType)) {
				todo = append(todo, m.Digest)
			}
		}
		if doc.Config != nil {
			all = append(all, doc.Config.Digest)
		}
	}
	return all, nil
}

// documentTimeout limits the download of a release's manifests.
const documentTimeout = 5 * time.Second

// releaseConfigs returns the config digests of a release. It downloads the manifests, unless the stored ones have all
// configs in wanted.
func (vf *Verifier) releaseConfigs(ctx context.Context, rec index.Record, wanted []digest.Digest) ([]digest.Digest, error) {
	complete := true
	configs, err := configsOf(ctx, rec.Digest, func(ctx context.Context, d digest.Digest) ([]byte, error) {
		b, err := vf.localDocument(ctx, d)
		complete = complete && err == nil
		return b, err
	})
	if err == nil && (complete || covers(configs, wanted)) {
		return configs, nil
	}
	ctx, cancel := context.WithTimeout(ctx, documentTimeout)
	defer cancel()
	get, err := vf.pulledDocuments(ctx, string(rec.Author)+"/"+rec.Repo, rec.Digest)
	if err != nil {
		return nil, err
	}
	return configsOf(ctx, rec.Digest, get)
}

// pulledDocuments returns a getter for the manifests of the image root in the repository name, AUTHOR-ID/REPO or
// HOST/REPO. It downloads missing ones, but no layers.
func (vf *Verifier) pulledDocuments(ctx context.Context, name string, root digest.Digest) (manifestGetter, error) {
	opts := pull.Options{Requester: access.As(access.Local), SkipRules: pull.InspectOnly}
	peek := func(ctx context.Context, d digest.Digest) error {
		_, err := vf.deps.Pulls.Pull(ctx, transfers.PullRequest{Target: name + "@" + d.String(), Peek: true}, opts)
		return err
	}
	if err := peek(ctx, root); err != nil {
		return nil, err
	}
	return func(ctx context.Context, d digest.Digest) ([]byte, error) {
		if d != root && !isAuthors(name) { // registries do not serve manifests as blobs
			if err := peek(ctx, d); err != nil {
				return nil, err
			}
		}
		c, err := vf.deps.Pulls.Open(ctx, pull.Blob{Name: name, Digest: d, Resolved: true, Peek: true}, opts)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		return io.ReadAll(io.LimitReader(c, image.MaxManifest))
	}, nil
}

// imageLocation is the repository and tag that a Docker image name resolves to.
type imageLocation struct {
	author         ledger.AuthorID // the repository's author; "" for an image of another registry
	repo           string
	tag            string
	full           string // HOST/REPO:TAG in another registry
	viaOwnRegistry bool   // the name starts with this node's registry, so it is unambiguous
	viaDomain      bool   // the name starts with the author's domain, so it is unambiguous
	isOrigin       bool   // dockchain loaded this exact image into Docker from this repository
}

// target returns AUTHOR-ID/REPO.
func (p imageLocation) target() string { return string(p.author) + "/" + p.repo }

// parseLocation resolves a name, as shown by docker images, to a repository and tag. ok is false for an image that
// was pushed to this node without an author prefix.
func (vf *Verifier) parseLocation(name string) (p imageLocation, ok bool) {
	host, rest, more := strings.Cut(name, "/")
	own := more && vf.deps.IsRegistry != nil && vf.deps.IsRegistry(host)
	if !own {
		rest = name
	}
	repo, tag := splitTag(rest)
	first, below, more := strings.Cut(repo, "/")
	if owner, err := vf.deps.Catalog.OwnerOf(first); more && err == nil && owner != authorlog.OwnerNone {
		author, err := vf.deps.Catalog.ResolveAuthor(first)
		domain := strings.Contains(first, ".")
		return imageLocation{author: author, repo: below, tag: tag, viaOwnRegistry: own, viaDomain: domain}, err == nil
	}
	p.full = qualifyName(rest)
	return p, !own || vf.deps.Puller.IsThirdParty(rest)
}

// splitTag splits REPO[:TAG][@DIGEST], and drops the digest.
func splitTag(name string) (repo, tag string) {
	name, _, _ = strings.Cut(name, "@")
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') {
		return name[:i], name[i+1:]
	}
	return name, ""
}

// qualifyName adds Docker's default registry and namespace to name if they are missing.
func qualifyName(name string) string {
	if _, _, hasHost := typed.CutHost(name); hasHost {
		return name
	}
	if !strings.Contains(name, "/") {
		return "docker.io/library/" + name
	}
	return "docker.io/" + name
}
