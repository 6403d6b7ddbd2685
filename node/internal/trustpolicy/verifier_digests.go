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
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// equivalentDigests are the digests that an image has, as far as is known here. Its config is what makes
// them one: who signed a manifest, signed the config in it.
func (vf *Verifier) equivalentDigests(ctx context.Context, img Image) []digest.Digest {
	all := []digest.Digest{img.Root}
	add := func(d digest.Digest) {
		if image.CheckDigest(d) == nil && !slices.Contains(all, d) {
			all = append(all, d)
		}
	}
	for _, origin := range img.Origins {
		_, d, _ := strings.Cut(origin, "@")
		// Docker compared it as it pulled. What is here of it is better than its word.
		if configs, err := vf.configs(ctx, digest.Digest(d), vf.localDocument); err != nil || intersects(configs, img.Configs) {
			add(digest.Digest(d))
		}
	}
	for _, config := range img.Configs {
		for _, ih := range vf.deps.Seeder.Inventory.WithBlob(config) {
			hold, ok := vf.deps.Seeder.Inventory.Get(ih)
			if !ok {
				continue
			}
			root := hold.Map.Image.Digest
			if configs, err := vf.configs(ctx, root, vf.localDocument); err == nil && slices.Contains(configs, config) {
				add(root)
			}
		}
	}
	return all
}

func intersects(a, b []digest.Digest) bool {
	return slices.ContainsFunc(a, func(d digest.Digest) bool { return slices.Contains(b, d) })
}

// maxManifests bounds the documents of an image that are read for their configs.
const maxManifests = 1000

// manifestGetter gives a manifest or an index.
type manifestGetter func(context.Context, digest.Digest) ([]byte, error)

func (vf *Verifier) localDocument(_ context.Context, d digest.Digest) ([]byte, error) {
	return vf.deps.Seeder.ReadBlob(d, image.MaxManifest)
}

// configs are those of all platforms of an image.
func (vf *Verifier) configs(ctx context.Context, root digest.Digest, get manifestGetter) (all []digest.Digest, err error) {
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

// documentTimeout bounds the asking for the documents of a release that is not here.
const documentTimeout = 5 * time.Second

// releaseConfigs are the configs of a release. Its documents come from who has them.
func (vf *Verifier) releaseConfigs(ctx context.Context, rec index.Record) ([]digest.Digest, error) {
	if configs, err := vf.configs(ctx, rec.Digest, vf.localDocument); err == nil && len(configs) > 0 {
		return configs, nil
	}
	ctx, cancel := context.WithTimeout(ctx, documentTimeout)
	defer cancel()
	name := string(rec.Author) + "/" + rec.Repo
	req := transfers.PullRequest{Target: name + "@" + rec.Digest.String(), Peek: true}
	opts := pull.Options{SkipRules: pull.InspectOnly}
	if _, err := vf.deps.Pulls.Pull(ctx, req, opts); err != nil {
		return nil, err
	}
	return vf.configs(ctx, rec.Digest, func(ctx context.Context, d digest.Digest) ([]byte, error) {
		c, err := vf.deps.Pulls.Open(ctx, pull.Blob{Name: name, Digest: d, Resolved: true, Peek: true}, opts)
		if err != nil {
			return nil, err
		}
		defer c.Close()
		return io.ReadAll(io.LimitReader(c, image.MaxManifest))
	})
}

// imageLocation is the repository that a name means.
type imageLocation struct {
	author         ledger.AuthorID // "": it is in another registry
	repo           string
	tag            string
	full           string // HOST/REPO:TAG in another registry
	viaOwnRegistry bool   // it has this node's registry before it: the author's and nobody else's
	isOrigin       bool   // this very image was loaded from there
}

// target names a place of an author.
func (p imageLocation) target() string { return string(p.author) + "/" + p.repo }

// parseLocation reads a name as docker images shows it. ok is false for what was pushed to this
// node under no author's name.
func (vf *Verifier) parseLocation(name string, loaded func(string) (imageLocation, bool)) (p imageLocation, ok bool) {
	if p, ok := loaded(name); ok {
		return p, true
	}
	host, rest, more := strings.Cut(name, "/")
	own := more && vf.deps.IsRegistry != nil && vf.deps.IsRegistry(host)
	if !own {
		rest = name
	}
	repo, tag := rest, ""
	if i := strings.LastIndexByte(rest, ':'); i > strings.LastIndexByte(rest, '/') {
		repo, tag = rest[:i], rest[i+1:]
	}
	first, below, more := strings.Cut(repo, "/")
	if owner, err := vf.deps.Catalog.OwnerOf(first); more && err == nil && owner != authorlog.OwnerNone {
		author, err := vf.deps.Catalog.ResolveAuthor(first)
		return imageLocation{author: author, repo: below, tag: tag, viaOwnRegistry: own}, err == nil
	}
	p.full = qualifyName(rest)
	return p, !own || vf.deps.Puller.IsThirdParty(rest)
}

// qualifyName writes a name with its registry, as Docker reads it.
func qualifyName(name string) string {
	first, _, more := strings.Cut(name, "/")
	switch {
	case !more:
		return "docker.io/library/" + name
	case strings.ContainsAny(first, ".:") || first == "localhost":
		return name
	}
	return "docker.io/" + name
}
