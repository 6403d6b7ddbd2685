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
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// RebuildRequest asks for a script that rebuilds an image from source.
type RebuildRequest struct {
	Target   string `json:"target"`             // the image: a release, a name in another registry, or a source to publish
	Platform string `json:"platform,omitempty"` // the platform to rebuild; "" means all, if the builder supports that
	Insecure bool   `json:"insecure,omitempty"` // allows plain HTTP and unverified TLS for registries
	With     string `json:"with,omitempty"`     // the builder: docker (default), buildx or buildah
	Source   string `json:"source,omitempty"`   // URL of a git repository; overrides the image's provenance
	Revision string `json:"revision,omitempty"` // git commit; overrides the image's provenance
}

// Rebuild describes how to rebuild an image from source and compare the result with the original.
type Rebuild struct {
	Source   string `json:"source"`   // URL of a git repository
	Revision string `json:"revision"` // the git commit, branch or tag to build
	Says     string `json:"says"`     // where the source and revision were found
	Script   string `json:"script"`   // POSIX shell script that rebuilds and compares the image
	// Warnings names the parts of the build that the script cannot reproduce, one on each line.
	Warnings string `json:"warnings,omitempty"`
}

// Rebuild generates a script that rebuilds an image from source. It does not run the script.
func (c *Comparer) Rebuild(ctx context.Context, req RebuildRequest, report func(transfers.Progress)) (Rebuild, error) {
	b := build{builder: cmp.Or(strings.ToLower(typed.Word(req.With)), "docker"), image: strings.TrimSpace(req.Target), insecure: req.Insecure}
	if !slices.Contains([]string{"docker", "buildx", "buildah"}, b.builder) {
		return Rebuild{}, fmt.Errorf("%w: the builder must be docker, buildx or buildah, not %.40q", errdefs.ErrBadRequest, req.With)
	}
	lease := c.deps.Blobs.NewLease()
	defer lease.Release()
	img, err := c.open(ctx, lease, b.image, req.Insecure, transfers.Reporter(report))
	if err != nil {
		return Rebuild{}, err
	}
	lease.AddImage(img.root.Digest)
	all, err := img.platforms(ctx)
	if err == nil {
		all, err = filterPlatform(all, req.Platform)
	}
	if err != nil {
		return Rebuild{}, err
	}
	p := defaultPlatform(all)
	m, err := img.manifest(ctx, p.manifest)
	if err != nil {
		return Rebuild{}, err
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
		return Rebuild{}, context.Cause(ctx)
	case b.url == "":
		return Rebuild{}, fmt.Errorf("%w: no source is known from provenance in or beside the image, from logs, "+
			"or from labels; name it with --source URL --revision COMMIT",
			errdefs.ErrNotFound)
	case b.revision == "":
		return Rebuild{}, fmt.Errorf("%w: %s names the source %.200q, but no commit; name it with --revision COMMIT", errdefs.ErrNotFound, b.claimedBy, b.url)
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
		return Rebuild{}, fmt.Errorf("%w: by %s, %w", errdefs.ErrBadRequest, b.claimedBy, err)
	}
	return Rebuild{b.url, b.revision, b.claimedBy, script, strings.Join(b.warnings, "\n")}, nil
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
