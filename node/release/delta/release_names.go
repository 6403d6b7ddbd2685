package delta

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// taggedImage is a local image with the tags that it was released under in one repository.
type taggedImage struct {
	*seed.LocalImage
	tags     []string
	variants []string // of the tags
}

func newTaggedImage(hold *seed.LocalImage, tags []string) taggedImage {
	img := taggedImage{LocalImage: hold, tags: tags}
	for _, tag := range tags {
		if v := variantOf(tag); !slices.Contains(img.variants, v) {
			img.variants = append(img.variants, v)
		}
	}
	return img
}

func compareAge(a, b taggedImage) int {
	return cmp.Or(b.Record.Added.Compare(a.Record.Added), cmp.Compare(a.Record.Infohash, b.Record.Infohash))
}

// releaseNames caches the repositories and tags under which authors released the local images. Without it, each new
// release would need one log read per local image.
type releaseNames struct {
	mu      sync.Mutex
	authors []*authorNames // the most recently queried is last
}

type authorNames struct {
	author     ledger.AuthorID
	size       uint64 // number of log entries that the cache reflects
	version    uint64 // of the inventory
	byInfohash map[string][]releaseName
	byRepo     map[string][]taggedImage // sorted by compareAge; nil if it must be built again
	// byRepo has all images of the listed repositories, or of every repository if isWhole is set.
	listed  map[string]bool
	isWhole bool
}

type releaseName struct{ repo, tag string }

// nameOf copies the strings of r, which would keep the whole entry in memory.
func nameOf(r *ledger.Release) releaseName {
	return releaseName{strings.Clone(r.Repo), strings.Clone(r.Tag)}
}

const (
	// maxNewEntries limits the new log entries that are read to update the cache of local images' repositories and tags.
	// With more, the cache is reset.
	maxNewEntries    = 1000
	maxCachedAuthors = 8
)

// of returns the cache for author's log, which has size entries. The caller holds mu.
func (n *releaseNames) of(author ledger.AuthorID, size uint64) *authorNames {
	k := &authorNames{author: author, size: size, byInfohash: map[string][]releaseName{}}
	if i := slices.IndexFunc(n.authors, func(k *authorNames) bool { return k.author == author }); i >= 0 {
		if old := n.authors[i]; old.size <= size && size-old.size <= maxNewEntries {
			k = old
		}
		n.authors = slices.Delete(n.authors, i, i+1)
	} else if len(n.authors) == maxCachedAuthors {
		n.authors = slices.Delete(n.authors, 0, 1)
	}
	n.authors = append(n.authors, k)
	return k
}

// releasedIn returns the local images that author released in repo, most recently stored first.
func (u *Updater) releasedIn(ctx context.Context, author ledger.AuthorID, repo string) []taggedImage {
	u.names.mu.Lock()
	defer u.names.mu.Unlock()
	head, err := u.deps.Ledger.Head(author)
	if err != nil {
		return nil
	}
	k := u.names.of(author, head.Size)
	err = errors.Join(u.addNewImages(ctx, k), u.addNewReleases(ctx, k), u.addRepo(ctx, k, repo))
	found := slices.Clone(k.byRepo[repo])
	if err != nil {
		k.byRepo = nil
	}
	return found
}

// addNewImages brings k up to date with the inventory.
func (u *Updater) addNewImages(ctx context.Context, k *authorNames) error {
	added, version, ok := u.deps.Inventory.AddedSince(k.version)
	if !ok || k.byRepo == nil {
		added, k.byRepo, k.listed, k.isWhole = nil, map[string][]taggedImage{}, map[string]bool{}, false
	}
	k.version = version
	return u.addImages(ctx, k, added)
}

// addRepo makes sure that k has all local images of repo. Unless their tags are in memory, it has to read the log entries
// of all local images.
func (u *Updater) addRepo(ctx context.Context, k *authorNames, repo string) error {
	if k.isWhole || k.listed[repo] {
		return nil
	}
	var tags map[metainfo.Infohash][]string
	if u.deps.TagsIn != nil {
		tags, k.listed[repo] = u.deps.TagsIn(ctx, k.author, repo)
	}
	if !k.listed[repo] {
		k.isWhole = true
		return u.addImages(ctx, k, u.deps.Inventory.All())
	}
	var images []taggedImage
	for ih := range tags {
		if hold, ok := u.deps.Inventory.Get(ih); ok {
			images = append(images, newTaggedImage(hold, tags[ih]))
		}
	}
	slices.SortFunc(images, compareAge)
	k.byRepo[repo] = images
	return nil
}

// addImages adds local images to k. It skips those whose names it cannot read.
func (u *Updater) addImages(ctx context.Context, k *authorNames, added []*seed.LocalImage) (failed error) {
	slices.SortFunc(added, func(a, b *seed.LocalImage) int { return b.Record.Added.Compare(a.Record.Added) })
	for _, hold := range added {
		if err := ctx.Err(); err != nil {
			return err
		}
		if _, ok := k.byInfohash[hold.Record.Infohash]; !ok {
			names, err := u.namesOf(hold.Record.Infohash, k.author)
			if err != nil {
				failed = err
				continue
			}
			k.byInfohash[hold.Record.Infohash] = names
		}
		k.put(hold)
	}
	return failed
}

// addNewReleases brings k up to date with its author's log.
func (u *Updater) addNewReleases(ctx context.Context, k *authorNames) error {
	return u.deps.Ledger.EntriesOf(ctx, k.author, k.size, func(e *ledger.Entry) error {
		if r := e.Release; r != nil {
			names, err := u.namesOf(r.Infohash, k.author)
			if err != nil {
				return err
			}
			k.byInfohash[strings.Clone(r.Infohash)] = append(names, nameOf(r)) // may not be indexed yet
			ih, _ := metainfo.ParseInfohash(r.Infohash)                        // the ledger has checked it
			if hold, ok := u.deps.Inventory.Get(ih); ok {
				k.put(hold)
			}
		}
		k.size = e.Index + 1
		return nil
	})
}

// put adds an image to its repositories, or updates its tags there.
func (k *authorNames) put(hold *seed.LocalImage) {
	tags := map[string][]string{}
	for _, n := range k.byInfohash[hold.Record.Infohash] {
		tags[n.repo] = append(tags[n.repo], n.tag)
	}
	for repo := range tags {
		img := newTaggedImage(hold, tags[repo])
		if i, ok := slices.BinarySearchFunc(k.byRepo[repo], img, compareAge); ok {
			k.byRepo[repo][i] = img
		} else {
			k.byRepo[repo] = slices.Insert(k.byRepo[repo], i, img)
		}
	}
}

// namesOf returns the repositories and tags under which author released an image.
func (u *Updater) namesOf(infohash string, author ledger.AuthorID) (names []releaseName, _ error) {
	places, err := u.deps.Store.ReleasesOf(infohash)
	if err != nil {
		return nil, err
	}
	for _, at := range places {
		if at.Author != author {
			continue
		}
		leaves, err := u.deps.Ledger.Leaves(author, at.Index, at.Index+1)
		if errors.Is(err, ledger.ErrNotFound) {
			continue // the entry belongs to an abandoned history
		}
		if err != nil {
			return nil, err
		}
		e, err := ledger.DecodeEntry(author, at.Index, leaves[0])
		if err != nil {
			return nil, err
		}
		if e.Release != nil {
			names = append(names, nameOf(e.Release))
		}
	}
	return names, nil
}
