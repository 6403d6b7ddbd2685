package imagediff

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Rebuild generates a script that rebuilds an image from source. It does not run the script.
func (c *Comparer) Rebuild(ctx context.Context, req api.RebuildRequest, report func(api.Progress)) (api.Rebuild, error) {
	b := build{builder: cmp.Or(strings.ToLower(typed.Word(req.With)), "docker"), image: strings.TrimSpace(req.Target), insecure: req.Insecure}
	if !slices.Contains([]string{"docker", "buildx", "buildah"}, b.builder) {
		return api.Rebuild{}, fmt.Errorf("%w: the builder must be docker, buildx or buildah, not %.40q", api.ErrBadRequest, req.With)
	}
	lease := c.deps.Blobs.NewLease()
	defer lease.Release()
	img, err := c.open(ctx, lease, b.image, req.Insecure, transfers.Reporter(report))
	if err != nil {
		return api.Rebuild{}, err
	}
	lease.AddImage(img.root.Digest)
	all, err := img.platforms(ctx)
	if err == nil {
		all, err = filterPlatform(all, req.Platform)
	}
	if err != nil {
		return api.Rebuild{}, err
	}
	p := defaultPlatform(all)
	m, err := img.manifest(ctx, p.manifest)
	if err != nil {
		return api.Rebuild{}, err
	}
	b.recipe = c.recipeOf(ctx, img, p, m, true)
	b.addImageHints(m, len(all) == 1)
	for _, other := range all {
		if other.name != p.name && b.builder != "docker" {
			b.addBases(img.provenanceIn(ctx, other.attestations).bases)
		}
	}
	if source := typed.Word(req.Source); source != "" {
		b.setSource(parseGitSource(source, ""))
		b.claimedBy, b.isHint = "--source", false
	}
	if revision := typed.Word(req.Revision); revision != "" && b.url != "" {
		b.revision, b.claimedBy = revision, cmp.Or(strings.TrimSuffix(b.claimedBy, "--source"), "--source")+" with --revision"
	}
	switch {
	case ctx.Err() != nil:
		return api.Rebuild{}, context.Cause(ctx)
	case b.url == "":
		return api.Rebuild{}, fmt.Errorf("%w: no source is known from provenance in or beside the image, from logs, "+
			"or from labels; name it with --source URL --revision COMMIT",
			api.ErrNotFound)
	case b.revision == "":
		return api.Rebuild{}, fmt.Errorf("%w: %s names the source %.200q, but no commit; name it with --revision COMMIT", api.ErrNotFound, b.claimedBy, b.url)
	}
	if b.platforms, b.defaultPlatform = namesOf(all), p.name; len(all) == 1 && m.config.OS == "" && p.manifest.Platform == nil { // the image names no platform
		b.platforms = []string{hostPlatform}
	}
	if !m.config.Created.IsZero() {
		b.created = strconv.FormatInt(max(m.config.Created.Unix(), 0), 10)
	}
	b.isDockerFormat, b.name = m.MediaType != ocispec.MediaTypeImageManifest, cmp.Or(img.name, b.image)
	script, err := b.script()
	if err != nil {
		return api.Rebuild{}, fmt.Errorf("%w: by %s, %w", api.ErrBadRequest, b.claimedBy, err)
	}
	return api.Rebuild{
		Source:   b.url,
		Revision: b.revision,
		Says:     b.claimedBy,
		Script:   script,
		Warnings: strings.Join(b.warnings, "\n"),
	}, nil
}

// addImageHints adds build arguments and the base image that r lacks, from m's history and annotations. The annotated
// base image applies to m's platform alone, so it is used only if isOnlyPlatform says that no other is being rebuilt.
func (r *recipe) addImageHints(m manifest, isOnlyPlatform bool) {
	var history []string
	for _, step := range m.config.History {
		history = append(history, step.CreatedBy)
	}
	r.addHistoryArgs(history)

	name, d := m.Annotations[ocispec.AnnotationBaseImageName], m.Annotations[ocispec.AnnotationBaseImageDigest]
	isInRegistry := baseRegexp().MatchString(name+"@"+d) && !strings.HasPrefix(name, "localhost/")
	if !r.hasAllBases && isOnlyPlatform && isInRegistry {
		r.bases[familiarName(name)] = d
	}
}

// addBases merges into r the base image digests, by name, that another platform of the image was built on. A rebuild
// script can pin each name to only one digest.
func (r *recipe) addBases(bases map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(bases)) {
		if r.bases[name] = cmp.Or(r.bases[name], bases[name]); r.bases[name] != bases[name] {
			r.warn("the platforms used different versions of %.200q; rebuild each with --platform", name)
		}
	}
}

const hostPlatform = "linux/" + runtime.GOARCH

// defaultPlatform returns the element of all that matches this machine, or else the first.
func defaultPlatform(all []platform) platform {
	return all[max(0, slices.IndexFunc(all, func(p platform) bool { return p.name == hostPlatform }))]
}
