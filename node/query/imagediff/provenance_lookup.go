package imagediff

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// maxStatements limits how many attestation manifests, and how many layers of each, are searched for provenance.
const maxStatements = 8

// recipeOf returns how an image was built. It tries the image's embedded provenance, its OCI referrers, attestations
// in authors' logs and its labels, and uses the first that names a source repository. Build arguments from embedded
// provenance apply even if it names no repository. Unless useNetwork is set, only local data is read.
func (c *Comparer) recipeOf(ctx context.Context, img openImage, p platform, m manifest, useNetwork bool) recipe {
	inside := img.provenanceIn(ctx, p.attestations)
	inside.claimedBy = "BuildKit's provenance in the image"
	for _, find := range []func() (recipe, string){
		func() (recipe, string) { return inside, inside.claimedBy },
		func() (recipe, string) {
			return c.provenanceInReferrers(ctx, img, useNetwork), "GitHub's attestation beside the image"
		},
		func() (recipe, string) { return c.provenanceInLog(img) },
		func() (recipe, string) {
			return recipeFromLabels(m.Annotations, m.config.Config.Labels), "a label of the image"
		},
		func() (recipe, string) {
			return recipeFromLabels(cmp.Or(img.release, &noRelease).Labels), "a label of the release"
		},
	} {
		r, says := find()
		if r.url == "" {
			continue
		}
		r.claimedBy = says
		return combine(r, inside)
	}
	return inside
}

// combine merges two descriptions of one build: r, which names the git source, and inside, the provenance embedded in
// the image, which supplies further details.
func combine(r, inside recipe) recipe {
	if inside.url != "" || (!inside.hasAllBases && len(inside.args) == 0) || (r.hasAllArgs && r.hasAllBases) {
		return r // inside is r itself, or adds nothing
	}
	inside.gitSource, inside.claimedBy = r.gitSource, r.claimedBy
	inside.isDirKnown, inside.isHint = r.isDirKnown, r.isHint
	inside.dockerfile, inside.target = cmp.Or(r.dockerfile, inside.dockerfile), cmp.Or(r.target, inside.target)
	inside.warnings = append(inside.warnings, r.warnings...)
	maps.Copy(inside.args, r.args)
	maps.Copy(inside.bases, r.bases)
	return inside
}

var noRelease index.Record

func recipeFromLabels(places ...map[string]string) recipe {
	r := newRecipe()
	for _, labels := range places {
		if source := labels["org.opencontainers.image.source"]; source != "" {
			r.setSource(parseGitSource(source, labels["org.opencontainers.image.revision"]))
			break
		}
	}
	return r
}

// provenanceIn returns the first provenance found in the layers of the given manifests.
func (img openImage) provenanceIn(ctx context.Context, manifests []image.Descriptor) recipe {
	for _, d := range provenanceCandidates(manifests) {
		doc, err := img.document(ctx, d)
		if err != nil {
			continue // another manifest may have provenance
		}
		for _, l := range provenanceCandidates(doc.Layers) {
			if kind := l.Annotations["in-toto.io/predicate-type"]; l.Size > image.MaxManifest || (kind != "" && !strings.HasPrefix(kind, provenanceType)) {
				continue
			}
			if b, err := img.readVerified(ctx, l); err == nil {
				if predicate := parseStatement(b); predicate != nil {
					return parseProvenance(predicate)
				}
			}
		}
	}
	return newRecipe()
}

// provenanceInReferrers returns the first build provenance in the Sigstore bundles among img's OCI referrers. Unless
// useNetwork is set, it reads only local data.
func (c *Comparer) provenanceInReferrers(ctx context.Context, img openImage, useNetwork bool) recipe {
	if img.name == "" {
		return newRecipe()
	}
	list, err := []image.Descriptor(nil), api.ErrNotFound
	if useNetwork {
		req := mirror.ReferrersRequest{Name: img.name, Subject: img.root.Digest, Peek: true}
		var got mirror.ReferrersResult
		got, err = c.deps.Puller.Referrers(ctx, access.As(access.Local), req)
		list = got.Manifests
		img.open = c.openReferrers(img)
	}
	if err != nil {
		list = c.referrersByTag(ctx, img)
	}
	return img.provenanceIn(ctx, slices.DeleteFunc(list, func(d image.Descriptor) bool { return !mayBeProvenanceBundle(d) }))
}

// mayBeProvenanceBundle reports whether the referrer d is worth reading. On a registry without the referrers API,
// cosign 3.0 lists its bundles with the type of their empty config. Those are skipped only if they name another predicate.
func mayBeProvenanceBundle(d image.Descriptor) bool {
	if d.ArtifactType == ocispec.MediaTypeEmptyJSON {
		predicate, isNamed := d.Annotations[bundlePredicateKey]
		return !isNamed || strings.HasPrefix(predicate, provenanceType)
	}
	return strings.HasPrefix(d.ArtifactType, "application/vnd.dev.sigstore.bundle")
}

// bundlePredicateKey is the annotation that holds the predicate type of a Sigstore bundle's statement.
const bundlePredicateKey = "dev.sigstore.bundle.predicateType"

// referrersByTag returns the referrers of img from the index under the OCI fallback tag, for local releases and for
// registries without the referrers API.
func (c *Comparer) referrersByTag(ctx context.Context, img openImage) []image.Descriptor {
	name := img.name + ":" + image.ReferrersTag(img.root.Digest)
	var list openImage
	if img.release == nil {
		list, _ = c.openUpstream(ctx, name)
	} else if t, err := c.deps.Catalog.ParseTarget(name); err == nil {
		list, _ = c.findLocal(ctx, t)
	}
	doc, err := list.document(ctx, list.root)
	if err != nil {
		return nil // most images have none
	}
	return doc.Manifests
}

// openReferrers returns a function that opens the manifests and blobs of the referrers of img.
func (c *Comparer) openReferrers(img openImage) func(context.Context, digest.Digest) (io.ReadCloser, error) {
	return func(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
		if img.release != nil {
			return c.openBlob(ctx, img.name, d)
		}
		if _, known := c.deps.Pulled.Find(img.name, d); !known {
			if _, err := c.peek(ctx, img.name+"@"+d.String()); err != nil {
				return nil, err
			}
		}
		return c.openBlob(ctx, img.name, d)
	}
}

// provenanceInLog returns the provenance that a log entry attests for img, and a description of its origin. Anyone can
// attest anything, so it accepts only the publisher or, failing that, an author whom the user trusts.
func (c *Comparer) provenanceInLog(img openImage) (found recipe, says string) {
	if img.release == nil {
		return found, ""
	}
	opinions, _ := c.deps.Catalog.OpinionsOf(*img.release, c.deps.Approver.People()) // on error, fall back to labels
	for _, a := range opinions.Attestations {
		isPublisher := a.Author == string(img.release.Author)
		if !strings.HasPrefix(a.PredicateType, provenanceType) || (!isPublisher && (!a.Trusted || found.url != "")) {
			continue
		}
		e, _, err := c.deps.Catalog.EntryAt(store.EntryAt{Author: ledger.AuthorID(a.Author), Index: a.Entry})
		if err != nil {
			continue
		}
		if said, ok := e.Statement.(*ledger.Attest); ok {
			if r := parseProvenance(said.Predicate); r.url != "" {
				found, says = r, "an attestation in the log of "+c.deps.Catalog.NameOf(e.Author)
			}
		}
	}
	return found, says
}

// Describe fills in the source that the release s was built from, and the preceding release. It uses only local data.
func (c *Comparer) Describe(ctx context.Context, s *api.Shown) {
	t, err := c.deps.Catalog.MovedTarget(s.Ref)
	if err != nil || s.Shared != nil {
		return
	}
	t.Ref.Digest = digest.Digest(s.Digest)
	img, ok := c.findLocal(ctx, t)
	if !ok {
		return
	}
	s.Before = c.previousTag(ctx, *img.release)
	if img.root.Digest == "" { // some platforms may still be stored locally
		img.root = image.Descriptor{MediaType: s.MediaType, Digest: t.Ref.Digest}
	}
	p, m := platform{}, manifest{Document: &image.Document{}}
	if all, err := img.platforms(ctx); err == nil {
		p = defaultPlatform(all)
		if known, err := img.manifest(ctx, p.manifest); err == nil {
			m = known
		}
	}
	if r := c.recipeOf(ctx, img, p, m, false); r.url != "" && r.validate() == nil {
		s.BuiltFrom = r.String()
	}
}

// maxLookBack limits how many entries of an author's log are searched for the release that precedes a given one.
const maxLookBack = 100

// previousTag returns the reference of the latest image released before r that still has a tag in the same repository,
// or "" if there is none.
func (c *Comparer) previousTag(ctx context.Context, r index.Record) string {
	from := r.Index - min(r.Index, maxLookBack)
	leaves, err := c.deps.Ledger.Leaves(r.Author, from, r.Index)
	for i := len(leaves) - 1; i >= 0 && err == nil && ctx.Err() == nil; i-- {
		e, err := ledger.DecodeEntry(r.Author, from+uint64(i), leaves[i])
		if err != nil || e.Release == nil || e.Release.Repo != r.Repo || e.Release.Image.Digest == r.Digest || image.IsBesideTag(e.Release.Tag) {
			continue
		}
		if now, err := c.deps.Ledger.Tagged(r.Author, r.Repo, e.Release.Tag); err == nil && now == e.Index {
			return c.deps.Catalog.RefOf(r.Author, r.Repo, e.Release.Tag)
		}
	}
	return ""
}

// provenanceCandidates returns at most maxStatements of all, beginning with those that are annotated as provenance.
func provenanceCandidates(all []image.Descriptor) []image.Descriptor {
	isProvenance := func(d image.Descriptor) bool {
		return strings.HasPrefix(d.Annotations["in-toto.io/predicate-type"], provenanceType) ||
			strings.HasPrefix(d.Annotations[bundlePredicateKey], provenanceType)
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b image.Descriptor) int {
		return authorlog.TrueFirst(isProvenance(a), isProvenance(b))
	})[:min(len(all), maxStatements)]
}
