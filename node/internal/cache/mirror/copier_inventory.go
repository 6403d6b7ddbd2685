package mirror

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/cache/listing"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/storage/contentstore"
)

// A heldImage names the record of a cached image.
type heldImage struct {
	name string
	root digest.Digest
}

// inventory lists the most recently used images that members may copy from this node, and those that it declines.
func (c *Copier) inventory() (copyInventory, error) {
	all, err := c.deps.Cache.List()
	if err != nil {
		return copyInventory{}, err
	}
	a := copyInventory{
		Takes:    c.copies > 0 && !c.deps.Pause.Active(),
		Zone:     c.deps.Site.Zone(),
		Held:     map[string]int64{},
		Borrowed: map[string]bool{},
	}
	held := map[string]heldImage{}
	for _, img := range all {
		for _, m := range c.manifestsOf(img) {
			if len(held) < maxCopyKeys && c.isOffered(img, m) {
				key := copyKey(img.ID(), m.Digest)
				a.Held[key] = copyAge(c.deps.Clock.Now(), img.LastPull)
				held[key] = heldImage{img.PulledAs.Name(), img.Root.Digest}
				if len(c.borrowedLayers(m)) > 0 {
					a.Borrowed[key] = true
				}
			}
		}
	}
	a.Declined = c.updateDeclined(held)
	return a, nil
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
	maps.Copy(c.had, held)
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
	if img.Private && !c.deps.Puller.deps.Waivers.Opens(img.Repository) {
		return false
	}
	isMissing := func(b listing.Blob) bool {
		return !c.deps.Site.HasForCopy(img.Repository, b.Digest, b.Size)
	}
	if isMissing(m) || isMissing(listing.BlobOf(img.Root)) || !c.deps.Puller.mayCopy(img.PulledAs, img.Root.Digest) {
		return false
	}
	listed, ok := c.deps.Cache.Outline(m.Digest)
	return ok && !slices.ContainsFunc(listed, isMissing)
}

// borrowedLayers returns the layers of manifest m that only containerd stores, or may soon.
func (c *Copier) borrowedLayers(m listing.Blob) []listing.Blob {
	layers := c.deps.Puller.deps.Layers
	if !layers.IsEnabled() {
		return nil
	}
	listed, _ := c.deps.Cache.Outline(m.Digest)
	return slices.DeleteFunc(slices.Clone(listed), func(b listing.Blob) bool {
		return b.Size < contentstore.MinSize || layers.IsKept(b.Digest)
	})
}

// find returns the offered image with this key, and its manifest.
func (c *Copier) find(key string) (listing.CachedImage, listing.Blob, error) {
	all, err := c.deps.Cache.List()
	for _, img := range all {
		for _, m := range c.manifestsOf(img) {
			if copyKey(img.ID(), m.Digest) == key && c.isOffered(img, m) {
				return img, m, nil
			}
		}
	}
	return listing.CachedImage{}, listing.Blob{}, cmp.Or(err, errdefs.ErrNotFound)
}

// describe returns what a member needs to copy the image with this key.
func (c *Copier) describe(key string) (copyDescription, error) {
	img, m, err := c.find(key)
	if err != nil {
		return copyDescription{}, err
	}
	return c.deps.Puller.describeCopy(img, m.Digest), nil
}
