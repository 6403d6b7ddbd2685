package retention

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Users refer to an image as "dockchain images" lists it. Removal works as in Docker: each name that the user
// published or requested is removed individually, and the image is deleted with its last name. Other names in authors'
// logs do not keep it.

// selection is the set of local images that a name, digest or magnet link refers to.
type selection struct {
	name    string                 // display name; "" for a digest or link
	matches func(name string) bool // reports whether a name stored by seed.Seeder is the selected one
	local   []store.Held
	pulled  []pulledImage
}

func (c selection) isEmpty() bool { return len(c.local)+len(c.pulled) == 0 }

// root returns the digest of the selected image. The selection may hold both a multi-platform index pulled from a
// registry and one of its platforms that is shared with peers. root then returns the platform's digest.
func (c selection) root() digest.Digest {
	if len(c.local) > 0 {
		return c.local[0].Root.Digest
	}
	return c.pulled[0].root
}

// pulledImage is an image that was pulled from a repository of another registry, with its tags there.
type pulledImage struct {
	name       string // the image's repository, as HOST/REPO
	repository string // the canonical form of name; "" if it does not parse
	root       digest.Digest
	tags       []string // the image's tags that are being removed, as HOST/REPO:TAG
	otherTags  []string // the image's tags that are not being removed
}

// names returns the image's tags that are selected for removal, or NAME@DIGEST if the image has no tags.
func (p pulledImage) names() []string {
	if len(p.tags)+len(p.otherTags) == 0 {
		return []string{p.name + "@" + p.root.String()}
	}
	return p.tags
}

func (p pulledImage) isSame(q pulledImage) bool { return p.name == q.name && p.root == q.root }

// withAllTags returns a copy of p with all its tags selected for removal.
func (p pulledImage) withAllTags() pulledImage {
	p.tags, p.otherTags = slices.Concat(p.tags, p.otherTags), nil
	return p
}

// selectImage finds the local image that text, a name, digest or magnet link, refers to. It never selects a single
// platform's manifest of a pulled multi-platform index, even though clients pull those by digest. Removing one would
// leave the index incomplete.
func (x *snapshot) selectImage(ctx context.Context, text string) (selection, error) {
	c, err := x.find(ctx, text)
	if err != nil || len(c.pulled) == 0 {
		return c, err
	}
	all, err := x.pulledImages()
	for _, p := range all {
		if err == nil && !slices.ContainsFunc(c.pulled, p.isSame) {
			var parts []pulledImage
			parts, err = x.gc.childManifests(p, c.pulled)
			c.pulled = slices.DeleteFunc(c.pulled, func(q pulledImage) bool {
				return slices.ContainsFunc(parts, func(part pulledImage) bool { return part.root == q.root })
			})
		}
	}
	return c, err
}

// childManifests returns the elements of all that are platform manifests of the index whole. It includes only those
// that are in the same repository and have no tag of their own.
func (gc *Collector) childManifests(whole pulledImage, all []pulledImage) (parts []pulledImage, err error) {
	below := map[digest.Digest]bool{}
	for _, p := range all {
		if p.name != whole.name || p.root == whole.root || len(p.tags)+len(p.otherTags) > 0 {
			continue
		}
		if len(below) == 0 {
			mark := func(d digest.Digest, _ int64) { below[d] = true }
			if err := gc.deps.Pinner.WalkBlobs(whole.root, mark); err != nil {
				return nil, err
			}
		}
		if below[p.root] {
			parts = append(parts, p)
		}
	}
	return parts, nil
}

// HasImage reports whether a name, digest or link means an image on this disk.
func (gc *Collector) HasImage(ctx context.Context, text string) (bool, error) {
	c, err := gc.newSnapshot().find(ctx, text)
	return !c.isEmpty(), err
}

func (x *snapshot) find(ctx context.Context, text string) (c selection, err error) {
	if begins, ok := image.BareDigest(text); ok {
		return x.byDigest(begins)
	}
	if metainfo.IsMagnet(text) {
		m, err := metainfo.ParseMagnet(text)
		if err != nil {
			return c, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
		}
		c.local, err = x.filterLocal(func(rec store.Held) bool { return rec.Infohash == m.Infohash.String() })
		return c, err
	}
	c, err = x.byName(ctx, text)
	ref, refErr := authorlog.ParseRegistryName(x.gc.deps.Catalog.Normalize(text))
	if refErr != nil || len(c.pulled) > 0 {
		return c, err
	}
	// An image that was pulled before an author claimed the domain is still listed under this name. It comes first,
	// unless her release is listed so too.
	earlier, earlierErr := x.byThirdPartyName(ref)
	switch {
	case earlierErr == nil && earlier.isEmpty():
		return c, err
	case earlierErr == nil && !c.isEmpty() && c.name == earlier.name:
		if c.root() == earlier.root() {
			c.pulled = earlier.pulled
		}
		return c, err
	}
	return earlier, earlierErr
}

// byName selects the local image that the name text means now.
func (x *snapshot) byName(ctx context.Context, text string) (c selection, err error) {
	ref, outside, refErr := x.gc.deps.Shares.ParseUpstreamRef(text)
	if outside && refErr == nil {
		if c, err = x.byThirdPartyName(ref); err != nil || !c.isEmpty() {
			return c, err
		}
	}
	t, err := x.gc.deps.Catalog.MovedTarget(text)
	if err != nil {
		if outside && refErr == nil { // a name like postgres:17 has no author
			return c, nil
		}
		return c, err
	}
	if t.Ref.Digest == "" {
		c.name = x.gc.deps.Catalog.RefOf(t.Author, t.Ref.Repo, t.Ref.Tag)
		c.matches = func(name string) bool {
			author, rest, _ := strings.Cut(name, "/")
			return t.AcceptsAuthor(ledger.AuthorID(author)) && rest == t.Ref.Repo+":"+t.Ref.Tag
		}
	}
	c.local, err = x.byRelease(ctx, t)
	return c, err
}

// byDigest selects the one image whose digest has the given prefix, under all its names.
func (x *snapshot) byDigest(begins string) (c selection, err error) {
	is := func(d digest.Digest) bool { return strings.HasPrefix(d.String(), begins) }
	if c.local, err = x.filterLocal(func(rec store.Held) bool { return is(rec.Root.Digest) }); err != nil {
		return c, err
	}
	all, err := x.pulledImages()
	if err != nil {
		return c, err
	}
	roots := map[digest.Digest]bool{}
	for _, rec := range c.local {
		roots[rec.Root.Digest] = true
	}
	for _, p := range all {
		if is(p.root) {
			c.pulled, roots[p.root] = append(c.pulled, p.withAllTags()), true
		}
	}
	if len(roots) > 1 {
		return c, fmt.Errorf("%w: several images have digests that begin with %s; add more digits",
			api.ErrBadRequest, begins)
	}
	return c, nil
}

// byThirdPartyName selects the local images that were pulled or shared under the upstream reference ref.
func (x *snapshot) byThirdPartyName(ref upstream.Ref) (c selection, err error) {
	all, err := x.pulledImages()
	if err != nil {
		return c, err
	}
	if c.name = ref.String(); ref.Tag+string(ref.Digest) == "" {
		c.name += ":" + image.DefaultTag
	}
	c.matches = func(name string) bool { return name == c.name }
	repository := ref.Repository()
	for _, p := range all {
		if p.repository != repository || (ref.Digest != "" && ref.Digest != p.root) {
			continue
		}
		for _, tag := range p.otherTags {
			if ref.Digest != "" || hasTag(tag, ref.Tag) {
				p.tags = append(p.tags, tag)
			}
		}
		if len(p.tags) > 0 || ref.Digest != "" {
			p.otherTags = without(p.otherTags, p.tags)
			c.pulled = append(c.pulled, p)
		}
	}
	if c.local, err = x.localByName(c.name); len(c.local) == 0 && err == nil {
		c.local, err = x.filterLocal(func(rec store.Held) bool { return x.isSharedAs(rec, ref) })
	}
	c.local = newest(c.local)
	return c, err
}

// hasTag reports whether the reference name has the given tag. An empty tag means the default tag.
func hasTag(name, tag string) bool {
	ref, err := upstream.ParseRef(name)
	return err == nil && ref.Tag == authorlog.FirstNonEmpty(tag, image.DefaultTag)
}

// isSharedAs reports whether some author shares local image rec as ref, a name in another registry. It is false if an
// author has published the image as their own release.
func (x *snapshot) isSharedAs(rec store.Held, ref upstream.Ref) bool {
	return slices.ContainsFunc(x.sharersOf(rec.Infohash), func(s authorlog.Sharer) bool {
		if s.Registry+"/"+s.Repo != ref.Name() {
			return false
		}
		if ref.Digest != "" {
			return ref.Digest == s.Root().Digest || ref.Digest == s.Image.Digest
		}
		return s.Tag == authorlog.FirstNonEmpty(ref.Tag, image.DefaultTag)
	})
}

// localByName returns the local image that is recorded under name.
func (x *snapshot) localByName(name string) ([]store.Held, error) {
	infohash := x.gc.deps.LocalImages.LookupName(name)
	return x.filterLocal(func(rec store.Held) bool { return rec.Infohash == infohash })
}

// byRelease finds the local image that t, such as alice/app:1.0, refers to. It returns the first of these that exists:
// the image that the user published or fetched under that tag; the local copy of the release that t resolves to now;
// the newest local image that was ever released under that tag.
func (x *snapshot) byRelease(ctx context.Context, t authorlog.Target) ([]store.Held, error) {
	if t.Ref.Digest == "" {
		if mine, err := x.localByName(authorlog.RepoName(t) + ":" + t.Ref.Tag); err != nil || len(mine) > 0 {
			return mine, err
		}
	}
	records, err := x.gc.deps.Catalog.LocalRecords(ctx, t)
	if err != nil {
		return nil, err
	}
	now, err := x.filterLocal(func(rec store.Held) bool {
		return slices.ContainsFunc(records, func(r index.Record) bool { return r.Infohash == rec.Infohash })
	})
	if err != nil || len(now) > 0 {
		return newest(now), err
	}
	before, err := x.filterLocal(func(rec store.Held) bool {
		return slices.ContainsFunc(x.gc.releasesOf(ctx, rec.Infohash), func(r authorlog.Release) bool {
			return t.AcceptsAuthor(r.Author) && r.Repo == t.Ref.Repo && r.Tag == t.Ref.Tag && t.Ref.Digest == ""
		})
	})
	return newest(before), err
}

// newest returns a slice with only the most recently added image.
func newest(all []store.Held) []store.Held {
	if len(all) < 2 {
		return all
	}
	return []store.Held{slices.MaxFunc(all, func(a, b store.Held) int { return a.Added.Compare(b.Added) })}
}

// releasesOf returns the signed releases of an image, best first, or none if they cannot be read.
func (gc *Collector) releasesOf(ctx context.Context, infohash string) []authorlog.Release {
	all, err := gc.readReleases(ctx, infohash)
	if err != nil {
		gc.log.Debug("cannot read an image's releases", "infohash", infohash, "err", err)
	}
	return all
}

func (gc *Collector) readReleases(ctx context.Context, infohash string) ([]authorlog.Release, error) {
	ih, err := metainfo.ParseInfohash(infohash)
	if err != nil {
		return nil, err
	}
	return gc.deps.Catalog.Releases(ctx, authorlog.Target{Magnet: &metainfo.Magnet{Infohash: ih}})
}

// notFoundError explains why there is nothing to remove.
func (x *snapshot) notFoundError(ctx context.Context, text string) error {
	if key, err := x.gc.deps.Fetches.keyOf(text); err == nil && x.gc.deps.Fetches.hasPending(key) {
		return fmt.Errorf("%w: it is being fetched", api.ErrInUse)
	}
	if d, ok := image.MeantDigest(text[strings.LastIndex(text, "@")+1:]); ok {
		whole, err := x.parentImageName(ctx, d)
		if err != nil {
			return err
		}
		if whole != "" {
			return fmt.Errorf("%w: it is part of %s; remove that image", api.ErrNotFound, whole)
		}
	}
	return errNotOnDisk
}

// parentImageName names the image that a manifest or another file belongs to; "" if none does.
func (x *snapshot) parentImageName(ctx context.Context, d digest.Digest) (name string, err error) {
	for _, ih := range x.gc.deps.Inventory.WithBlob(d) {
		if hold, ok := x.gc.deps.Inventory.Get(ih); ok {
			return x.gc.namesOf(ctx, hold.Record)[0], nil
		}
	}
	all, err := x.pulledImages()
	for _, p := range all {
		if err == nil && name == "" && p.root != d {
			err = x.gc.deps.Pinner.WalkBlobs(p.root, func(part digest.Digest, _ int64) {
				if part == d {
					name = p.withAllTags().names()[0]
				}
			})
		}
	}
	return name, err
}
