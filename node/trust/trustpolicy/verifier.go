package trustpolicy

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/iolock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/transport"
)

// Image is the result of hashing an image in the Docker Engine, an archive or a registry.
type Image struct {
	ID      digest.Digest   // Docker Engine image id; "" for other sources
	Names   []string        // the image's names, as "docker images" shows them
	Origins []string        // REPO@DIGEST that Docker pulled from or pushed to
	Root    digest.Digest   // manifest or index digest; "" if unreadable
	Configs []digest.Digest // config digest of each platform
	Indexes []digest.Digest // indexes that are stored with the image, and list Root as a platform
	InFile  bool            // the image is in an archive or layout, so its sender chose Names
	// Altered is set if the image's content does not match its config and manifest.
	Altered error
	// Unread is set if the image could not be read.
	Unread error
}

// ImageOf returns the Image for a result of [transport.Hasher]. It leaves out configs that do not identify the content.
func ImageOf(p transport.Passed) Image {
	img := Image{Names: p.Names, Root: p.Root.Digest, Indexes: p.Indexes}
	if !p.DigestOnly {
		img.Configs = p.Configs
	}
	return img
}

// Reader hashes images in place, without importing them.
type Reader interface {
	// Read hashes the image at source, such as docker-daemon:NAME or oci:DIR, and passes progress to report. insecure
	// allows plain HTTP and unverified TLS for a registry.
	Read(ctx context.Context, source string, insecure bool, report func(item string, done, total int64)) (Image, error)
	// ReadEngine hashes all images in the Docker Engine, and calls found once for each as soon as it is done. Calls of
	// found do not overlap.
	ReadEngine(ctx context.Context, report func(done, total int64), found func(Image)) error
}

// A parentFinder finds the released index that lists a platform's manifest.
type parentFinder interface {
	FindParent(ctx context.Context, t authorlog.Target, cause error) (authorlog.Target, error)
}

// VerifierDeps are the dependencies of [Verifier].
type VerifierDeps struct {
	Me          *identity.Author
	Store       *store.Store
	Blobs       *blobs.Store
	Ledger      *ledger.Ledger
	Upstream    mirror.Upstream // client for third-party registries; nil if they are not used
	ImageReader Reader          // hashes images in place; if nil, only releases can be verified
	Catalog     *authorlog.Catalog
	Quotas      *authorlog.Quotas
	Syncer      *authorlog.Syncer
	Witnesses   *authorlog.Witnesses
	Inventory   *seed.Inventory
	Content     verifierContent
	Gates       verifierGates
	LocalImages verifierImages
	Seeder      verifierSeeder
	Fetcher     parentFinder
	Puller      *mirror.Puller
	Approver    *Approver
	// IsRegistry reports whether a host or host:port names this node's registry. It may be nil.
	IsRegistry func(host string) bool
	Pulls      *pull.Service
}

// A Verifier checks that published releases and local images are authentic, are not revoked, and meet the user's
// signature rules.
type Verifier struct {
	deps VerifierDeps
	log  *slog.Logger

	// ownerMu serializes lookups of namespace owners. While one lookup checks a claim, another would find no owner.
	ownerMu iolock.Lock
}

// NewVerifier returns a Verifier that uses deps.
func NewVerifier(deps VerifierDeps, log *slog.Logger) *Verifier {
	return &Verifier{deps: deps, log: log}
}
