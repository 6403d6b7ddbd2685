package trustpolicy

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/node/store"
)

// Image is an image somewhere, after its bytes were hashed.
type Image struct {
	ID      digest.Digest   // in the Docker Engine; "": it is elsewhere
	Names   []string        // as docker images shows them
	Origins []string        // REPO@DIGEST: where Docker has it from, or pushed it to
	Root    digest.Digest   // of the manifest or index; "": its bytes could not be read
	Configs []digest.Digest // of its platforms
	// Altered is why its bytes are not what its config and manifest say.
	Altered error
	// Unread is why its bytes could not be read.
	Unread error
}

// Reader hashes images where they are, and keeps nothing of them.
type Reader interface {
	// Read hashes one image; source is as for publish.
	Read(ctx context.Context, source string, insecure bool, report func(item string, done, total int64)) (Image, error)
	// ReadEngine hashes what the Docker Engine has, and gives each image once, as soon as
	// it is known. Calls of found do not overlap.
	ReadEngine(ctx context.Context, report func(done, total int64), found func(Image)) error
}

// VerifierDeps are the dependencies of [Verifier].
type VerifierDeps struct {
	Me          *identity.Author
	Store       *store.Store
	Blobs       *blobs.Store
	Ledger      *ledger.Ledger
	Upstream    mirror.Upstream // nil if other registries are not used
	ImageReader Reader          // if nil, only releases can be verified
	Catalog     *authorlog.Catalog
	Quotas      *authorlog.Quotas
	Witnesses   *authorlog.Witnesses
	Seeder      *images.Seeder
	Puller      *mirror.Puller
	Approver    *Approver
	// IsRegistry reports whether a host or host:port names this node's registry. It may be nil.
	IsRegistry func(host string) bool
	Pulls      *pull.Service
}

// A Verifier checks releases and local images against their verdicts and the user's rules.
type Verifier struct {
	deps VerifierDeps
	log  *slog.Logger
}

// NewVerifier returns a Verifier that uses deps.
func NewVerifier(deps VerifierDeps, log *slog.Logger) *Verifier {
	return &Verifier{deps: deps, log: log}
}
