package imagesearch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/upstream"
)

// maxSuggestedTags limits the tags in the error for a tag that is not cached.
const maxSuggestedTags = 10

// A cachedMatch is the cached image that a user has named.
type cachedMatch struct {
	cachedHit
	byDigest       bool
	repositoryTags []string
}

// showUnreleased describes a shared or cached image. noRelease says why text names no release.
func (x Service) showUnreleased(ctx context.Context, text string, noRelease error) (api.Shown, error) {
	m, notCached := x.findCached(ctx, text, true, noRelease)
	name, k, notShared := x.deps.Catalog.Shares.Lookup(ctx, x.deps.Approver.People(), text)
	switch {
	case notShared != nil && notCached != nil:
		return api.Shown{}, notCached
	case notShared != nil:
		return x.showCached(ctx, m)
	}
	s, err := x.showShared(ctx, name, k)
	if err == nil && s.Digest != "" {
		s.Revoked, err = x.deps.Approver.OwnersRevocation(ctx, name, digest.Digest(s.Digest), "")
	}
	switch {
	case err != nil || notCached != nil:
	case s.Digest != "" && m.HasDigest(s.Digest):
		s.Cached, _ = x.deps.Cache.Describe(m.CachedImage)
		err = x.addCachedDetails(ctx, s.Cached, m)
		s.NoHolder = s.NoHolder && !s.Cached.Complete && len(s.Cached.Members) == 0
	case m.byDigest:
		return x.showCached(ctx, m)
	default:
		s.CachedAs = m.Repository + "@" + m.Root.Digest.String()
	}
	return s, err
}

func (x Service) showCached(ctx context.Context, m cachedMatch) (s api.Shown, err error) {
	f, content := x.cachedResult(ctx, m.cachedHit)
	s = api.Shown{Found: f, MediaType: m.Root.MediaType, Blobs: content.Blobs}
	s.Tags = window(m.repositoryTags, 0, maxShown)
	// Only stored opinions count, because a request to peers would reveal the image.
	rec := index.Record{Digest: m.Root.Digest, Repo: m.Repository}
	s.Standing, _ = x.deps.Rater.Of("", m.Repository)
	s.Opinions, err = x.deps.Catalog.OpinionsWith(rec, x.deps.Approver.People(), x.deps.Rater.RemoteEntries())
	if err != nil {
		return s, err
	}
	if s.Revoked, err = x.deps.Approver.OwnersRevocation(ctx, m.name, m.Root.Digest, ""); err != nil {
		return s, err
	}
	return s, x.addCachedDetails(ctx, s.Cached, m)
}

func (x Service) addCachedDetails(ctx context.Context, c *api.Cached, m cachedMatch) error {
	details, err := x.detailsOf(ctx, m.ID())
	if err != nil {
		return err
	}
	c.CacheDetails = details[0]
	c.UnmetRules, err = x.deps.Approver.UnmetRules(ctx, m.name, m.Root.Digest)
	return err
}

// findCached returns the cached image that text names, as Docker reads names. If there is none, and text may as well
// mean an author's image, the error is noRelease. If site is set, members are asked for an image that is not here.
func (x Service) findCached(ctx context.Context, text string, site bool, noRelease error) (m cachedMatch, _ error) {
	want, ok := x.cachedName(text)
	if !ok {
		return m, noRelease
	}
	all, err := x.deps.Cache.List()
	if err != nil {
		return m, err
	}
	found := want.among(all)
	if len(found) == 0 && site {
		others, err := x.lookUpAtMembers(ctx, all, want)
		if err != nil {
			return m, err
		}
		found, all = want.among(others), append(all, others...)
	}
	if len(found) == 0 {
		if tags := window(tagsOf(all, want.repo), 0, maxSuggestedTags); len(tags) > 0 {
			return m, fmt.Errorf("%w: %s %w. Cached tags: %s",
				api.ErrNotFound, want, api.ErrNotCached, strings.Join(tags, ", "))
		}
		if errors.Is(noRelease, api.ErrOtherRegistry) {
			return m, fmt.Errorf("%w: %s belongs to another registry, and %w",
				api.ErrNotFound, want, api.ErrNotCached)
		}
		return m, noRelease
	}
	img := found[0]
	differs := func(other listing.CachedImage) bool { return other.Root.Digest != img.Root.Digest }
	if _, isFull := image.MeantDigest(want.digest); want.digest != "" && !isFull && slices.ContainsFunc(found, differs) {
		return m, fmt.Errorf("%w: several images have digests that begin with %s; add more digits",
			api.ErrBadRequest, want.digest)
	}
	m = cachedMatch{cachedHit{CachedImage: img, name: img.Ref()}, want.digest != "", tagsOf(all, img.Repository)}
	if !m.byDigest {
		m.name = want.String()
	}
	return m, nil
}

// A cachedName has a repository and a tag, or the beginning of a digest and perhaps a repository.
type cachedName struct{ repo, tag, digest string }

// cachedName converts text. ok is false unless it can mean an image of another registry.
func (x Service) cachedName(text string) (_ cachedName, ok bool) {
	if prefix, ok := image.BareDigest(text); ok {
		return cachedName{digest: prefix}, true
	}
	name := x.deps.Catalog.Normalize(text)
	if host, _, hasPath := strings.Cut(name, "/"); name != image.Meant(text) && (!hasPath || !upstream.IsHost(host)) {
		return cachedName{}, false // localhost:5000/app does not mean Docker Hub
	}
	name, prefix, isShort := image.ShortDigest(name)
	ref, ok, err := x.deps.Catalog.Shares.ParseUpstreamRef(name)
	if !isShort {
		prefix = ref.Digest.String()
	}
	return cachedName{ref.Repository(), ref.Tag, prefix}, ok && err == nil
}

// String returns the name as users type it.
func (n cachedName) String() string {
	if n.digest != "" {
		return n.repo + "@" + n.digest
	}
	return n.repo + ":" + n.tag
}

// among returns the images called n. The digest of a platform means its index, unless it is an image of its own.
func (n cachedName) among(all []listing.CachedImage) (found []listing.CachedImage) {
	var indexes []listing.CachedImage
	for _, img := range all {
		switch {
		case n.repo != "" && img.Repository != n.repo, n.digest == "" && !slices.Contains(img.Tags, n.tag):
		case strings.HasPrefix(img.Root.Digest.String(), n.digest):
			found = append(found, img)
		case img.HasDigest(n.digest):
			indexes = append(indexes, img)
		}
	}
	if len(found) == 0 {
		return indexes
	}
	return found
}

func tagsOf(all []listing.CachedImage, repository string) (tags []string) {
	for _, img := range all {
		if img.Repository == repository && !isAttachment(img) {
			tags = append(tags, img.Tags...)
		}
	}
	slices.Sort(tags)
	return tags
}

// Contents describes the layers and configuration of a released, shared or cached image.
func (x Service) Contents(ctx context.Context, req api.ContentsRequest) (api.Contents, error) {
	out, err := x.deps.Contents.Read(ctx, req)
	if !api.IsNoRelease(err) {
		return out, err
	}
	m, err := x.findCached(ctx, req.Target, false, err)
	if err != nil {
		return out, err
	}
	content := x.deps.Cache.Inspect(m.CachedImage)
	if req.Platform == "" && len(content.Pulled) > 0 {
		req.Platform = content.Pulled[0]
	}
	isHere := func(l image.Descriptor) bool {
		return slices.Contains(content.Blobs, api.ShownBlob{Digest: l.Digest.String(), Size: l.Size, Local: true})
	}
	get, manifest := x.deps.Cache.Documents(m.CachedImage), m.Root
	if image.IsIndex(m.Root.MediaType) {
		if manifest, err = fetch.ChoosePlatform(ctx, m.Root, req.Platform, get); err != nil {
			return out, err
		}
	}
	return fetch.ContentsOf(ctx, m.Root, manifest, get, isHere)
}
