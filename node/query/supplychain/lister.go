package supplychain

import (
	"context"
	"errors"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Limits of one call of [Lister.List]. A single file is limited by image.MaxManifest.
const (
	maxPlatforms   = 16
	maxAttachments = 2000     // attachments that are looked at
	maxReads       = 128      // manifests and reports
	maxBytes       = 16 << 20 // of all manifests and reports
	maxPerList     = 8        // files of one type that are read from a list for each platform, newest first
	maxFormats     = 20       // items in the result
)

// maxCachedReports limits the parsed reports that a Lister remembers.
const maxCachedReports = 1024

// ErrAbsent means that a tag has no release that the viewer may see.
var ErrAbsent = errors.New("no such release")

// A Release is an image, or a list of attachments, that the author has signed.
type Release struct {
	Root  image.Descriptor
	Entry uint64       // its index in her log
	Get   image.Getter // reads one of its blobs, and verifies the digest
}

// An Attestation is a valid entry of the author's log about an image.
type Attestation struct {
	*ledger.Attest
	Entry uint64
}

// An Image is a release, with as much of its repository as the viewer may see.
type Image struct {
	Release
	Attestations []Attestation // oldest first
	// ByTag returns the valid release of a tag in the image's repository, or ErrAbsent.
	ByTag func(ctx context.Context, tag string) (Release, error)
	// IsWithdrawn reports whether a manifest or file is revoked or blocked.
	IsWithdrawn func(digest.Digest) bool
}

// A Lister lists attachments. It remembers the reports that it has parsed, so viewers who may read different blobs need
// different Listers.
type Lister struct{ reports *lru.LRU[reportKey, content] }

type reportKey struct{ file, subject digest.Digest }

// NewLister returns a Lister.
func NewLister() *Lister { return &Lister{lru.New[reportKey, content](maxCachedReports)} }

// List summarizes the attachments of img. It does not fail: what it cannot read makes the result incomplete.
func (l *Lister) List(ctx context.Context, img Image) api.Attachments {
	c := &collector{img: img, reports: l.reports}
	c.addAttestations()
	c.addTagsOf(ctx, subject{digest: img.Root.Digest})
	if image.IsIndex(img.Root.MediaType) {
		c.addPlatforms(ctx)
	} else {
		c.platforms = platformList{isSingle: true}
	}
	c.readReports(ctx)
	return summarize(c.found, c.platforms, c.isIncomplete)
}
