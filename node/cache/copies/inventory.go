package copies

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/store/contentstore"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// A heldImage names the record of a cached image.
type heldImage struct {
	name    string
	root    digest.Digest
	tagSets []uint32 // those that were copied, the latest first
}

// inventory lists the most recently used images that members may copy from this node, and those that it declines.
func (c *Copier) inventory(ctx context.Context) (copyInventory, error) {
	all, err := c.images(ctx)
	if err != nil {
		return copyInventory{}, err
	}
	a := copyInventory{
		Takes:    c.copies > 0 && !c.deps.Pause.Active(),
		Zone:     c.deps.Site.Zone(),
		Held:     map[string]int64{},
		Borrowed: map[string]bool{},
	}
	held, byKey := map[string]heldImage{}, map[string]listing.CachedImage{}
	for _, img := range all {
		for _, m := range c.manifestsOf(img) {
			if len(held) < maxCopyKeys && c.isOffered(img, m) {
				key := copyKey(img.ID(), m.Digest)
				a.Held[key] = copyAge(c.deps.Clock.Now(), img.LastPull)
				held[key], byKey[key] = heldImage{name: img.PulledAs.Name(), root: img.Root.Digest}, img
				if len(c.borrowedLayers(m)) > 0 {
					a.Borrowed[key] = true
				}
			}
		}
	}
	a.Declined = c.updateDeclined(held)
	c.addNames(&a, byKey)
	return a, nil
}

// images lists the cached images whose names mean the same on other members.
func (c *Copier) images(ctx context.Context) ([]listing.CachedImage, error) {
	all, err := c.deps.Cache.List()
	isLocal, pulledAt := map[string]bool{}, c.lastTimes(transfers.NamePulled)
	for i, img := range all {
		// The record has pulls that bypassed the node. Only the cache dates copies, and the earlier images of a tag.
		if at := pulledAt[img.ID()]; at.After(img.LastPull) {
			all[i].LastPull = at
		}
		if _, ok := isLocal[img.PulledAs.Host]; !ok {
			isLocal[img.PulledAs.Host] = c.isThisMachine(ctx, img.PulledAs)
		}
	}
	return slices.DeleteFunc(all, func(img listing.CachedImage) bool { return isLocal[img.PulledAs.Host] }), err
}

// lastTimes returns, for each image in the record of names in use, when one of its names last got the given state.
func (c *Copier) lastTimes(state transfers.UseState) map[listing.ImageID]time.Time {
	all := map[listing.ImageID]time.Time{}
	for _, img := range c.deps.Names() {
		ref, err := upstream.ParseRef(img.Name)
		id := listing.ImageID{Repository: ref.Repository(), Digest: img.Digest}
		if err == nil && img.Use.State == state && img.At.After(all[id]) {
			all[id] = img.At
		}
	}
	return all
}

// addNames sets a.Pinned and a.TagSets, for as many of the most recently used images as fit into a response.
func (c *Copier) addNames(a *copyInventory, byKey map[string]listing.CachedImage) {
	isPinned := map[digest.Digest]bool{}
	for _, img := range c.deps.Names() {
		if img.Use.State == transfers.NamePinned {
			isPinned[img.Digest] = true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	const keySize, setSize = 40, 11 // in JSON
	left := site.MaxViewResponse - len(peers.Encode(a)) - 2*keySize
	a.Pinned, a.TagSets = map[string]bool{}, map[string][]uint32{}
	byAge := func(x, y string) int { return cmp.Compare(a.Held[x], a.Held[y]) }
	for _, key := range slices.SortedFunc(maps.Keys(byKey), byAge) {
		sets := append([]uint32{tagSetOf(byKey[key])}, c.had[key].tagSets...)
		if left -= keySize + len(sets)*setSize; left < 0 {
			return
		}
		a.TagSets[key] = sets
		if isPinned[byKey[key].Root.Digest] {
			a.Pinned[key], left = true, left-keySize
		}
	}
}

// updateDeclined returns copyInventory.Declined. An image that was removed or evicted here stays away until the site
// uses it again.
func (c *Copier) updateDeclined(held map[string]heldImage) map[string]int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, was := range c.had {
		if _, ok := held[key]; !ok && !c.deps.Pulled.IsRecorded(was.name, was.root) {
			c.decline(key, declinedCopy{period: copyWindow, endsWithUse: true})
			delete(c.had, key)
		}
	}
	for key, img := range held {
		img.tagSets = c.had[key].tagSets
		c.had[key] = img
	}
	ages := map[string]int64{}
	for key, d := range c.declined {
		switch age := time.Since(d.at); {
		case age >= d.period:
			delete(c.declined, key)
		case d.endsWithUse:
			ages[key] = age.Milliseconds()
		default:
			ages[key] = 0
		}
	}
	return ages
}

// manifestsOf returns the manifests of img's platforms, stored or not.
func (c *Copier) manifestsOf(img listing.CachedImage) []listing.Blob {
	if root := listing.BlobOf(img.Root); root.IsManifest {
		return []listing.Blob{root}
	}
	listed, _ := c.deps.Cache.Outline(img.Root.Digest)
	return slices.DeleteFunc(slices.Clone(listed), func(m listing.Blob) bool { return !m.IsManifest || m.IsAttestation })
}

// isOffered reports whether a member could copy all of img's platform m from this node.
func (c *Copier) isOffered(img listing.CachedImage, m listing.Blob) bool {
	// A private repository may have only public blobs. Its name and tags are private all the same.
	if img.Private && !c.deps.Waivers.Opens(img.Repository) {
		return false
	}
	isMissing := func(b listing.Blob) bool {
		return !c.deps.Site.HasForCopy(img.Repository, b.Digest, b.Size)
	}
	if isMissing(m) || isMissing(listing.BlobOf(img.Root)) || !c.mayCopy(img.PulledAs, img.Root.Digest) {
		return false
	}
	listed, ok := c.deps.Cache.Outline(m.Digest)
	return ok && !slices.ContainsFunc(listed, isMissing)
}

// borrowedLayers returns the layers of manifest m that only containerd stores, or may soon.
func (c *Copier) borrowedLayers(m listing.Blob) []listing.Blob {
	layers := c.deps.Layers
	if !layers.IsEnabled() {
		return nil
	}
	listed, _ := c.deps.Cache.Outline(m.Digest)
	return slices.DeleteFunc(slices.Clone(listed), func(b listing.Blob) bool {
		return b.Size < contentstore.MinSize || layers.IsKept(b.Digest)
	})
}

// find returns the offered image with this key, and its manifest.
func (c *Copier) find(ctx context.Context, key string) (listing.CachedImage, listing.Blob, error) {
	all, err := c.images(ctx)
	for _, img := range all {
		for _, m := range c.manifestsOf(img) {
			if copyKey(img.ID(), m.Digest) == key && c.isOffered(img, m) {
				return img, m, nil
			}
		}
	}
	return listing.CachedImage{}, listing.Blob{}, cmp.Or(err, api.ErrNotFound)
}

// describe returns what a member needs to copy the image with this key.
func (c *Copier) describe(ctx context.Context, key string) (copyDescription, error) {
	img, m, err := c.find(ctx, key)
	if err != nil {
		return copyDescription{}, err
	}
	return c.describeCopy(img, m.Digest), nil
}
