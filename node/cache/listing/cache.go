package listing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// Deps are the dependencies of [Cache].
type Deps struct {
	Records     kv.Bucket             // store.Upstream
	Version     func() memo.Version   // of Records
	Layers      *contentstore.Overlay // the node's blobs, and the cached layers that only containerd stores
	Origins     *access.Origins
	Content     imageContent
	Gates       releaseGates
	LocalImages imageRecords
	Inventory   *seed.Inventory
	Site        *site.Site
	IsPinned    func(root digest.Digest) bool
	// IsRestricted reports whether a repository has needed a client's login.
	IsRestricted func(upstream.Ref) bool
	BlockOf      func(name string, d digest.Digest) *api.Block
}

// These are the methods of package seed that this package uses.
type (
	imageContent interface {
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
	}
	releaseGates interface {
		Origins(ctx context.Context, _ string, d digest.Digest) []access.Origin
	}
	imageRecords interface {
		LastAccess(root digest.Digest, otherwise time.Time) time.Time
	}
)

// A Cache describes the images that were pulled from other registries. It asks no registry, and marks nothing as used.
// Its results include private names, so they are only for the node's owner.
type Cache struct {
	deps     Deps
	gate     *access.Gate
	outlines *lru.LRU[digest.Digest, []Blob]
	roots    *lru.LRU[digest.Digest, Blob]
	configs  *lru.LRU[digest.Digest, configSummary]
	decoded  memo.Value[uint64, []CachedImage]
}

// New returns a Cache.
func New(deps Deps) *Cache {
	return &Cache{
		deps:     deps,
		gate:     access.NewGate(deps.Layers, deps.Origins.Lookup, deps.Gates.Origins),
		outlines: lru.New[digest.Digest, []Blob](maxOutlines),
		roots:    lru.New[digest.Digest, Blob](maxOutlines),
		configs:  lru.New[digest.Digest, configSummary](maxOutlines),
	}
}

// An ImageID identifies a cached image. Without a repository, it means a published or shared one.
type ImageID struct {
	Repository string        // the canonical HOST/REPO
	Digest     digest.Digest // of its index, or of its only manifest
}

// A CachedImage is an image of one repository.
//
// A client pulls an index and then a platform's manifest, and each gets a record. That manifest counts as an image of
// its own only if it has a tag or a pin.
type CachedImage struct {
	Repository string   // the canonical HOST/REPO
	Tags       []string // sorted
	Root       image.Descriptor
	LastPull   time.Time
	Private    bool // the repository is not known to serve it without a login
	Intranet   bool // it needs no login, but came from a private address
	// IsImportedList means that it is no image, but an index with the annotation [pulled.ImportedList].
	IsImportedList bool

	PulledAs    upstream.Ref    // the repository, as a client spelled it
	manifests   []digest.Digest // those that Root lists and that have a record
	isAnonymous bool            // one of its tags was resolved without a login
	atMembers   *memberCopies   // set if only other members have it
}

// ID returns the image's repository and digest.
func (i CachedImage) ID() ImageID { return ImageID{i.Repository, i.Root.Digest} }

// Ref returns the first of the image's names.
func (i CachedImage) Ref() string { return i.Names()[0] }

// Names returns HOST/REPO:TAG for each tag, or HOST/REPO@DIGEST if the image has none.
func (i CachedImage) Names() (names []string) {
	if len(i.Tags) == 0 {
		name := i.Repository
		if i.PulledAs.Host != "" {
			name = i.PulledAs.Name()
		}
		return []string{name + "@" + i.Root.Digest.String()}
	}
	for _, tag := range i.Tags {
		names = append(names, i.Repository+":"+tag)
	}
	return names
}

// HasDigest reports whether the digest of the image, or of one of its pulled platforms, begins with prefix.
func (i CachedImage) HasDigest(prefix string) bool {
	matches := func(d digest.Digest) bool { return strings.HasPrefix(d.String(), prefix) }
	return matches(i.Root.Digest) || slices.ContainsFunc(i.manifests, matches)
}

// List returns all cached images, the most recently pulled first. It looks at no layer.
func (c *Cache) List() ([]CachedImage, error) {
	byID, err := c.images()
	if err != nil {
		return nil, err
	}
	all := make([]CachedImage, 0, len(byID))
	for _, img := range byID {
		c.complete(img)
		all = append(all, *img)
	}
	slices.SortFunc(all, func(a, b CachedImage) int {
		return cmp.Or(
			b.LastPull.Compare(a.LastPull),
			cmp.Compare(a.Repository, b.Repository),
			cmp.Compare(a.Root.Digest, b.Root.Digest),
		)
	})
	return all, nil
}

// complete sets the fields of img that do not follow from its records alone.
func (c *Cache) complete(img *CachedImage) {
	for _, d := range append(slices.Clip(img.manifests), img.Root.Digest) {
		if at := c.deps.LocalImages.LastAccess(d, img.LastPull); at.After(img.LastPull) {
			img.LastPull = at.UTC()
		}
	}
	c.classify(img)
	img.IsImportedList = slices.ContainsFunc(img.Tags, image.IsBesideTag) && c.isImportedList(img.Root)
}

func (c *Cache) isImportedList(root image.Descriptor) bool {
	if !image.IsIndex(root.MediaType) {
		return false
	}
	b, err := c.deps.Content.ReadBlob(root.Digest, image.MaxManifest)
	if err != nil {
		return false
	}
	doc, err := image.Parse(root.MediaType, b)
	return err == nil && doc.Annotations[pulled.ImportedList] != ""
}

// ByDigest groups the images of [Cache.List] by their digests, and sorts each group by repository.
func (c *Cache) ByDigest() (map[digest.Digest][]CachedImage, error) {
	byID, err := c.images()
	groups := make(map[digest.Digest][]CachedImage, len(byID))
	for id, img := range byID {
		c.complete(img)
		groups[id.Digest] = append(groups[id.Digest], *img)
	}
	for _, group := range groups {
		slices.SortFunc(group, func(a, b CachedImage) int { return cmp.Compare(a.Repository, b.Repository) })
	}
	return groups, err
}

// Digests returns the digests of the images in [Cache.List], at less cost.
func (c *Cache) Digests() (map[digest.Digest]bool, error) {
	byID, err := c.images()
	roots := make(map[digest.Digest]bool, len(byID))
	for id := range byID {
		roots[id.Digest] = true
	}
	return roots, err
}

// classify sets Private and Intranet. Only img's own repository counts: a private one may have a public image's copy.
func (c *Cache) classify(img *CachedImage) {
	var widest access.Scope
	for _, o := range c.deps.Origins.Of(img.Root.Digest) {
		if o.Repository == img.Repository {
			widest = max(widest, o.Scope)
		}
	}
	img.Private = c.deps.IsRestricted(img.PulledAs) || (widest < access.Intranet && !img.isAnonymous)
	img.Intranet = !img.Private && widest == access.Intranet
}

// images returns a copy of the records with their tags, and merges each index with its manifests. Only the decoded
// records are remembered, so nothing but a write to the database can outdate them.
func (c *Cache) images() (map[ImageID]*CachedImage, error) {
	decoded, err := c.decoded.Get(c.deps.Version().Number, c.decode)
	if err != nil {
		return nil, fmt.Errorf("listing the cached images: %w", err)
	}
	byID := make(map[ImageID]*CachedImage, len(decoded))
	for _, img := range decoded {
		img.Tags = slices.Clone(img.Tags)
		byID[img.ID()] = &img
	}
	var merged []ImageID
	for _, img := range byID {
		if !image.IsIndex(img.Root.MediaType) {
			continue
		}
		listed, _ := c.Outline(img.Root.Digest)
		for _, m := range listed {
			if child := byID[ImageID{img.Repository, m.Digest}]; child != nil {
				img.manifests = append(img.manifests, m.Digest)
				if len(child.Tags) == 0 && !c.deps.IsPinned(m.Digest) {
					merged = append(merged, child.ID())
				}
			}
		}
	}
	for _, id := range merged {
		delete(byID, id)
	}
	return byID, nil
}

// decode reads all records, and adds their tags.
func (c *Cache) decode() ([]CachedImage, error) {
	byID, err := c.records(func(ImageID) bool { return true })
	if err != nil {
		return nil, err
	}
	if err := c.addTags(byID); err != nil {
		return nil, err
	}
	all := make([]CachedImage, 0, len(byID))
	for _, img := range byID {
		all = append(all, *img)
	}
	return all, nil
}

// records returns the wanted manifests and indexes that were pulled. It skips corrupt records.
func (c *Cache) records(wanted func(ImageID) bool) (map[ImageID]*CachedImage, error) {
	byID, names := map[ImageID]*CachedImage{}, repositoryNames{}
	return byID, c.deps.Records.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(pulled.ImageKey, "") {
			name, d, _ := strings.Cut(key, "@")
			ref, repository := names.lookUp(name)
			id := ImageID{repository, digest.Digest(d)}
			if repository == "" || byID[id] != nil || !wanted(id) {
				continue
			}
			if rec, err := pulled.DecodeTagRecord(b); err == nil {
				img := &CachedImage{Repository: repository, Root: rec.Root, LastPull: rec.Checked, PulledAs: ref}
				byID[img.ID()] = img
			}
		}
		return tx.Err()
	})
}

func (c *Cache) addTags(byID map[ImageID]*CachedImage) error {
	names := repositoryNames{}
	return c.deps.Records.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(pulled.TagKey, "") {
			colon := strings.LastIndexByte(key, ':')
			rec, err := pulled.DecodeTagRecord(b)
			if err != nil || colon < 0 {
				continue
			}
			name, tag := key[:colon], key[colon+1:]
			_, repository := names.lookUp(name)
			if name != repository { // as in Resolver.Cached, the key of an earlier version is only a fallback
				if _, err := tx.Get(pulled.TagKey + repository + ":" + tag); err == nil {
					continue
				}
			}
			if img := byID[ImageID{repository, rec.Root.Digest}]; img != nil {
				img.isAnonymous = img.isAnonymous || rec.Anonymous || (rec.FromMember != "" && !rec.Waived)
				if at, found := slices.BinarySearch(img.Tags, tag); !found {
					img.Tags = slices.Insert(img.Tags, at, tag)
				}
			}
		}
		return tx.Err()
	})
}

// repositoryNames parses the names in sorted keys, each only once.
type repositoryNames struct {
	last, canonical string
	ref             upstream.Ref
}

// lookUp returns name as a reference and in its canonical form, which is "" for an invalid name.
func (r *repositoryNames) lookUp(name string) (upstream.Ref, string) {
	if name != r.last {
		*r = repositoryNames{last: name}
		if ref, err := upstream.ParseRef(name); err == nil {
			r.ref, r.canonical = ref, ref.Repository()
		}
	}
	return r.ref, r.canonical
}
