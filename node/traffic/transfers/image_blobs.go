package transfers

import (
	"hash/crc32"
	"io"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// maxScannedDocuments limits the manifests that imageHasBlob reads, because it runs with the PullList locked.
const (
	// maxScannedDocuments limits the manifests that imageHasBlob looks at, because it runs with the PullList locked.
	maxScannedDocuments = 32
	// maxListings limits the cached listings. One has at most 80 kB.
	maxListings = 512
)

// A listing is what a manifest or index lists. It decides no access, so checksums stand in for the digests.
type listing struct {
	parts     []uint32 // sorted
	config    digest.Digest
	manifests []digest.Digest // at most maxScannedDocuments

	hasSubject bool // it is attached to an image, as a signature or an SBOM is
}

func checksum(d digest.Digest) uint32 { return crc32.ChecksumIEEE([]byte(d)) }

// listingOf returns the listing of the stored document d. It parses each document once.
func (t *Transfers) listingOf(d digest.Digest) (listing, bool) {
	l, ok := t.listings.Get(d)
	if ok {
		return l, true
	}
	doc, err := t.document(d)
	if api.IsNotFound(err) {
		return l, false
	}
	if err == nil {
		for i, part := range slices.Concat(doc.Manifests, doc.Layers) {
			if l.parts = append(l.parts, checksum(part.Digest)); i < min(len(doc.Manifests), maxScannedDocuments) {
				l.manifests = append(l.manifests, part.Digest)
			}
		}
		if doc.Config != nil {
			l.config = doc.Config.Digest
			l.parts = append(l.parts, checksum(doc.Config.Digest))
		}
		slices.Sort(l.parts)
		l.hasSubject = doc.Subject != nil
	}
	t.listings.Set(d, l)
	return l, true
}

// NoteDocument reads a manifest or index that a client is about to get, so that the list of pulls need not do so while
// it is locked.
func (t *Transfers) NoteDocument(d digest.Digest) { t.listingOf(d) }

// imageHasBlob reports whether the local manifests of image root refer to the blob part. It returns true if root
// itself is not stored.
func (t *Transfers) imageHasBlob(root, part digest.Digest) bool {
	if root == part {
		return true
	}
	below := []digest.Digest{root}
	for i := 0; i < len(below); i++ {
		l, isStored := t.listingOf(below[i])
		if _, found := slices.BinarySearch(l.parts, checksum(part)); found || (i == 0 && !isStored) {
			return true
		}
		for _, m := range l.manifests {
			if len(below) < maxScannedDocuments && !slices.Contains(below, m) {
				below = append(below, m)
			}
		}
	}
	return false
}

func (t *Transfers) document(d digest.Digest) (*image.Document, error) {
	f, err := t.deps.Blobs.Open(d)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, image.MaxManifest))
	if err != nil {
		return nil, err
	}
	return image.Parse("", b)
}

// isConfig reports whether d is known to be a config of image root.
func (p *PullList) isConfig(root, d digest.Digest) bool {
	if p.listingOf == nil || root == "" {
		return false
	}
	l, _ := p.listingOf(root)
	return l.config == d || slices.ContainsFunc(l.manifests, func(m digest.Digest) bool {
		child, _ := p.listingOf(m)
		return child.config == d
	})
}

// isAttachment reports whether the manifest d is known to be attached to an image.
func (p *PullList) isAttachment(d digest.Digest) bool {
	if p.listingOf == nil {
		return false
	}
	l, _ := p.listingOf(d)
	return l.hasSubject
}
