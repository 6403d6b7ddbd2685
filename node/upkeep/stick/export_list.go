package stick

import (
	"cmp"
	"slices"

	"github.com/opencontainers/go-digest"
)

// An imageList collects the images of a stick, one for each [Image.line].
type imageList struct {
	images    []Image
	positions map[string]int
}

func newImageList(present []Image) *imageList {
	l := &imageList{images: []Image{}, positions: map[string]int{}}
	for _, img := range present {
		l.add(img)
	}
	return l
}

// add puts img in place of any image with the same line. The platforms of one image add up, and so do the images that
// the line replaces.
func (l *imageList) add(img Image) {
	i, isListed := l.positions[img.line()]
	if !isListed {
		l.positions[img.line()] = len(l.images)
		l.images = append(l.images, img)
		return
	}
	if old := l.images[i]; old.Root.Digest == img.Root.Digest && !img.isRelease() {
		img.Blobs = slices.Clone(img.Blobs)
		for _, b := range old.Blobs {
			if !slices.ContainsFunc(img.Blobs, func(other Blob) bool { return other.Digest == b.Digest }) {
				img.Blobs = append(img.Blobs, b)
				img.Unproved = img.Unproved || old.Unproved
			}
		}
		img.Private = img.Private || old.Private
	}
	img.addReplaced(l.images[i].Replaces)
	img.Since = cmp.Or(img.Since, l.images[i].Since)
	l.images[i] = img
}

// digestsByLabel returns the digests of the images that were named by both a tag and a digest, by [Image.tagName].
func digestsByLabel(images []Image) map[string][]digest.Digest {
	all := map[string][]digest.Digest{}
	for _, img := range images {
		if img.Label != "" {
			all[img.tagName()] = append(all[img.tagName()], img.Root.Digest)
		}
	}
	return all
}

// addReplaced adds digests to img.Replaces. Those beyond maxReplaced are left out, and so stay pinned.
func (img *Image) addReplaced(digests []digest.Digest) {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(img.Replaces, digests))))
	img.Replaces = all[:min(len(all), maxReplaced)]
}

// tagClaims maps HOST/REPO:TAG to the digest that the targets of an export name beside that tag. The digest is "" if
// they name several, or the tag alone. A target counts even if it fails, so that its tag goes to no other image.
type tagClaims map[string]digest.Digest

func (c tagClaims) add(tag string, d digest.Digest) {
	if other, isClaimed := c[tag]; isClaimed && other != d {
		d = ""
	}
	c[tag] = d
}

// withTags returns the images. Another registry's image gets its label as its tag, unless another line claims that.
func (l *imageList) withTags(claims tagClaims) []Image {
	for i := range l.images {
		img := &l.images[i]
		d, isClaimed := claims[img.tagName()]
		if img.Label == "" || !isClaimed {
			continue
		}
		img.Tag = ""
		if _, isTaken := l.positions[img.tagName()]; !isTaken && d == img.Root.Digest {
			img.Tag = img.Label
		}
	}
	return l.images
}
