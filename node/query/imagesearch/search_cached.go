package imagesearch

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/versions"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/image"
)

// A cachedHit is a cached image under one of its names. Cached images are matched here and never enter the search
// index, which also answers strangers.
type cachedHit struct {
	listing.CachedImage
	name      string
	otherTags int
}

// searchCache returns all cached images that match q: exact names first, and then the most recently pulled.
func (x Service) searchCache(ctx context.Context, q index.Query, site bool) ([]cachedHit, error) {
	if q.Author != "" || q.Authors != nil || q.Infohash != "" || len(q.Labels) > 0 {
		return nil, nil
	}
	all, err := x.listCached(ctx, q, site)
	if err != nil {
		return nil, err
	}
	filter := newNameFilter(q, x.deps.Catalog.Normalize)
	if q.Line {
		filter.lineIn = repositoriesWithout(all, q.Tag)
	}
	var exact, others []cachedHit
	for _, img := range all {
		hits := filter.hitsOf(img)
		switch {
		case len(hits) == 0 || img.IsImportedList || !x.hasContent(q, img):
		case slices.Contains(filter.words, path.Base(img.Repository)):
			exact = append(exact, hits...)
		default:
			others = append(others, hits...)
		}
	}
	if q.Group {
		return groupByRepository(slices.Concat(exact, others)), nil
	}
	return slices.Concat(exact, others), nil
}

// hasContent applies the filters of q that need img's files: the platform, and whether it is on this node.
func (x Service) hasContent(q index.Query, img listing.CachedImage) bool {
	if q.Platform == "" && q.Among == nil {
		return true
	}
	content := x.deps.Cache.Inspect(img)
	if q.Among != nil {
		return content.Complete && matchesPlatform(q.Platform, content.Here)
	}
	return matchesPlatform(q.Platform, content.Platforms)
}

// A nameFilter is the part of a query that applies to the names and digests of cached images.
type nameFilter struct {
	words             []string
	repo, tag, digest string
	lineIn            map[string]bool // the repositories in which tag stands for a version line
}

// repositoriesWithout returns the repositories of which no image has tag.
func repositoriesWithout(all []listing.CachedImage, tag string) map[string]bool {
	without := map[string]bool{}
	for _, img := range all {
		soFar, seen := without[img.Repository]
		without[img.Repository] = (soFar || !seen) && !slices.Contains(img.Tags, tag)
	}
	return without
}

// matchesTag reports whether name, an image of repository, passes the tag filter.
func (f nameFilter) matchesTag(repository, name string) bool {
	tag := strings.TrimPrefix(name, repository+":")
	return f.tag == "" || tag == f.tag || (f.lineIn[repository] && slices.Contains(versions.Lines(tag), versions.Line(f.tag)))
}

func newNameFilter(q index.Query, normalize func(string) string) nameFilter {
	f := nameFilter{repo: q.Repo, tag: q.Tag, digest: q.Digest}
	for word := range strings.FieldsSeq(q.Text) {
		if (word == "sha256" && f.tag != "") || strings.HasSuffix(word, "@sha256") { // parsed as NAME:TAG
			word, f.tag = strings.TrimSuffix(strings.TrimSuffix(word, "sha256"), "@")+"@sha256:"+f.tag, ""
		}
		name, d, hasDigest := strings.Cut(strings.ToLower(normalize(word)), "@")
		if f.words = append(f.words, name); hasDigest {
			f.digest = d
		}
	}
	return f
}

// hitsOf returns a hit for each matching name of img. Signatures and attestations match only by tag or digest.
func (f nameFilter) hitsOf(img listing.CachedImage) (hits []cachedHit) {
	if !img.HasDigest(f.digest) || (f.repo != "" && !strings.HasSuffix("/"+img.Repository, "/"+f.repo)) {
		return nil
	}
	if f.tag == "" && f.digest == "" && isAttachment(img) {
		return nil
	}
	for _, name := range slices.SortedFunc(slices.Values(img.Names()), versions.CompareNames) {
		text := img.Repository
		if len(img.Tags) > 0 {
			text = strings.ToLower(name)
		}
		short := strings.Replace(text, "docker.io/library/", "docker.io/", 1)
		isMissing := func(word string) bool { return !hasWord(text, word) && !hasWord(short, word) }
		if f.matchesTag(img.Repository, name) && !slices.ContainsFunc(f.words, isMissing) {
			hits = append(hits, cachedHit{CachedImage: img, name: name})
		}
	}
	return hits
}

// isAttachment reports whether img has only tags under which tools store signatures, attestations or SBOMs.
func isAttachment(img listing.CachedImage) bool {
	return len(img.Tags) > 0 && !slices.ContainsFunc(img.Tags, func(tag string) bool { return !image.IsBesideTag(tag) })
}

// hasWord reports whether name contains word, at its start or after a separator.
func hasWord(name, word string) bool {
	for !strings.HasPrefix(name, word) {
		i := strings.IndexAny(name, "/:._-")
		if i < 0 {
			return false
		}
		name = name[i+1:]
	}
	return true
}

// groupByRepository keeps one hit for each repository: the first with a tag, if there is one.
func groupByRepository(hits []cachedHit) (groups []cachedHit) {
	positions := map[string]int{}
	for _, h := range hits {
		switch i, seen := positions[h.Repository]; {
		case !seen:
			positions[h.Repository], groups = len(groups), append(groups, h)
		case len(h.Tags) == 0:
		case len(groups[i].Tags) == 0:
			groups[i] = h
		default:
			groups[i].otherTags++
		}
	}
	return groups
}

// namesPrivateImage reports whether q has a path or a digest of a cached image that is not public. If it cannot tell,
// it reports true.
func (x Service) namesPrivateImage(q index.Query) bool {
	f := newNameFilter(q, x.deps.Catalog.Normalize)
	paths := slices.DeleteFunc(append(f.words, f.repo), func(word string) bool { return !strings.Contains(word, "/") })
	if len(paths) == 0 && f.digest == "" {
		return false
	}
	all, err := x.deps.Cache.List()
	return err != nil || slices.ContainsFunc(all, func(img listing.CachedImage) bool {
		names := func(p string) bool { return hasWord(img.Repository, p) || strings.Contains(p, img.Repository) }
		isNamed := (f.digest != "" && img.HasDigest(f.digest)) || slices.ContainsFunc(paths, names)
		return isNamed && (img.Private || img.Intranet)
	})
}

// mergedPage returns q's page of the cached hits followed by hits, which must start at offset 0. An image that is both
// cached and shared under one name gets one result.
func (x Service) mergedPage(
	ctx context.Context, q index.Query, cached []cachedHit, hits []index.Hit, total int, remote remoteResults,
) (api.SearchPage, error) {
	shared, err := x.sharedAndCached(ctx, cached, hits)
	if err != nil {
		return api.SearchPage{}, err
	}
	hits = slices.DeleteFunc(hits, func(h index.Hit) bool { return shared[h.Ref()] != nil })
	page, err := x.page(ctx, q, window(hits, q.Offset-len(cached), q.Limit), total+len(cached)-len(shared), remote)
	if err != nil {
		return api.SearchPage{}, err
	}
	for i, h := range window(cached, q.Offset, q.Limit) {
		f, _ := x.cachedResult(ctx, h)
		if k := shared[h.name]; k != nil {
			if f.Cached.OnlyMembers { // this node may have fetched the shared copy
				fetched := x.sharedResult(ctx, h.name, k)
				f.Local, f.LocalPlatforms = fetched.Local, fetched.LocalPlatforms
			}
			f.Shared = k.View(h.name, x.deps.Seeder.ListedLinkTo)
			f.Magnet, f.Standing = f.Shared.Digests[0].Magnet, x.standingOf(index.Record{Repo: h.Repository})
		}
		page.Results = slices.Insert(page.Results, i, f)
	}
	return page, nil
}

// sharedAndCached returns the shared images among hits that equal a cached hit, by name.
func (x Service) sharedAndCached(
	ctx context.Context, cached []cachedHit, hits []index.Hit,
) (map[string]*authorlog.KnownImage, error) {
	both := map[string]*authorlog.KnownImage{}
	if len(cached) == 0 {
		return both, nil
	}
	shared, err := x.sharedAmong(ctx, hits)
	for _, h := range cached {
		if k := shared[h.name]; k != nil && len(k.Said) > 0 && h.HasDigest(k.Said[0].Digest.String()) {
			both[h.name] = k
		}
	}
	return both, err
}

// window returns the elements of all from offset to offset+limit. Both ends may lie outside of all.
func window[T any](all []T, offset, limit int) []T {
	clamp := func(i int) int { return min(max(i, 0), len(all)) }
	return all[clamp(offset):clamp(min(offset, len(all))+limit)]
}

func (x Service) cachedResult(ctx context.Context, h cachedHit) (api.Found, listing.CachedContent) {
	cached, content := x.deps.Cache.Describe(h.CachedImage)
	f := api.Found{
		Ref:       h.name,
		Digest:    h.Root.Digest.String(),
		SignedBy:  x.deps.Approver.SignedBy(ctx, h.name, h.Root.Digest),
		Platforms: content.Platforms,
		Size:      content.Size,
		Created:   content.Created,
		Local:     content.HasAllPlatforms(),
		OtherTags: h.otherTags,
		Cached:    cached,
	}
	if !f.Local {
		f.LocalPlatforms = content.Here
	}
	return f, content
}
