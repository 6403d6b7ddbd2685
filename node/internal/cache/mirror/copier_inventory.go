package mirror

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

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
				key := copyKey(img.ID(), m.digest)
				a.Held[key] = copyAge(c.deps.Clock.Now(), img.LastPull)
				held[key] = heldImage{img.pulledAs.Name(), img.Root.Digest}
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
		if _, ok := held[key]; !ok && !c.deps.Grants.isRecorded(was.name, was.root) {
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
func (c *Copier) manifestsOf(img CachedImage) []listedBlob {
	if root := listedBlobOf(img.Root); root.isManifest {
		return []listedBlob{root}
	}
	listed, _ := c.deps.Cache.outline(img.Root.Digest)
	return slices.DeleteFunc(slices.Clone(listed), func(m listedBlob) bool { return !m.isManifest || m.isAttestation })
}

// isOffered reports whether a member could copy all of img's platform m from this node.
func (c *Copier) isOffered(img CachedImage, m listedBlob) bool {
	// A private repository may have only public blobs. Its name and tags are private all the same.
	if img.Private && !c.deps.Puller.deps.Waivers.Opens(img.Repository) {
		return false
	}
	isMissing := func(b listedBlob) bool {
		return !c.deps.Site.hasForCopy(img.Repository, b.digest, b.size)
	}
	if isMissing(m) || isMissing(listedBlobOf(img.Root)) || !c.deps.Puller.mayCopy(img.pulledAs, img.Root.Digest) {
		return false
	}
	listed, ok := c.deps.Cache.outline(m.digest)
	return ok && !slices.ContainsFunc(listed, isMissing)
}

// borrowedLayers returns the layers of manifest m that only containerd stores, or may soon.
func (c *Copier) borrowedLayers(m listedBlob) []listedBlob {
	layers := c.deps.Puller.deps.Layers
	if !layers.IsEnabled() {
		return nil
	}
	listed, _ := c.deps.Cache.outline(m.digest)
	return slices.DeleteFunc(slices.Clone(listed), func(b listedBlob) bool {
		return b.size < contentstore.MinSize || layers.IsKept(b.digest)
	})
}

// find returns the offered image with this key, and its manifest.
func (c *Copier) find(key string) (CachedImage, listedBlob, error) {
	all, err := c.deps.Cache.List()
	for _, img := range all {
		for _, m := range c.manifestsOf(img) {
			if copyKey(img.ID(), m.digest) == key && c.isOffered(img, m) {
				return img, m, nil
			}
		}
	}
	return CachedImage{}, listedBlob{}, cmp.Or(err, errdefs.ErrNotFound)
}

// describe returns what a member needs to copy the image with this key.
func (c *Copier) describe(key string) (copyDescription, error) {
	img, m, err := c.find(key)
	if err != nil {
		return copyDescription{}, err
	}
	return c.deps.Puller.describeCopy(img, m.digest), nil
}
