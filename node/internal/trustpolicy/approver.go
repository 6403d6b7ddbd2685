package trustpolicy

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/store"
)

// RuleTrusted is the name of the user's own rules in a verdict.
const RuleTrusted = "trusted"

// ThirdPartyImages is what is known of images of other registries.
type ThirdPartyImages interface {
	// Granted describes a blob of an image that was pulled by a name.
	Granted(name string, d digest.Digest) (image.Descriptor, bool)
	// IndexesWith are the images that were pulled by a name, HOST/REPO, and have a
	// manifest in them.
	IndexesWith(name string, d digest.Digest) []digest.Digest
	// ManifestsWith are those that were pulled by a name, and have a config or layer.
	ManifestsWith(name string, d digest.Digest) []image.Descriptor
}

// Signatures finds cosign's signatures.
type Signatures interface {
	// CosignSignatures are those that a repository has of an image. An error says that
	// it cannot be found out.
	CosignSignatures(ctx context.Context, name string, d digest.Digest) ([]cosign.Signature, error)
	// CachedSignatures returns those that are known without the network.
	CachedSignatures(ctx context.Context, name string, d digest.Digest) ([]cosign.Signature, error)
}

// ApproverDeps are the dependencies of [Approver].
type ApproverDeps struct {
	Me         *identity.Author
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Clock      clock.Source
	Net        peers.Network // nil offline
	Dates      *authorlog.Dates
	Catalog    *authorlog.Catalog
	Syncer     *authorlog.Syncer
	Seeder     *images.Seeder
	ThirdParty ThirdPartyImages
	Signatures Signatures // of other registries' images
	// ReleasedSignatures finds those of authors' images.
	ReleasedSignatures Signatures
	// IsThirdParty reports whether a name belongs to another registry.
	IsThirdParty func(name string) bool
}

// An Approver decides whether the user's rules allow an image. Without a policy file it allows every image.
type Approver struct {
	deps      ApproverDeps
	log       *slog.Logger
	file      *PolicyFile
	decisions decisionCache
	syncs     *logSyncs
	// forged caches invalid signatures. Anyone can write thousands, so each is verified only once.
	forged  *cache.LRU[forgery, struct{}]
	parents parentIndexes
	// approved caches the blobs of approved images, which clients request next. An entry is valid only in the state
	// that approved it.
	approved *cache.LRU[repoBlob, policyState]
}

// NewApprover returns an Approver that applies the rules in file. An invalid file is not an error here; see
// [Approver.PolicyError].
func NewApprover(file *PolicyFile, deps ApproverDeps, log *slog.Logger) *Approver {
	return &Approver{
		deps:      deps,
		file:      file,
		log:       log,
		decisions: decisionCache{entries: cache.New[string, cachedDecision](maxDecisions)},
		syncs:     newLogSyncs(),
		forged:    cache.New[forgery, struct{}](maxForgeries),
		parents:   parentIndexes{byManifest: cache.New[digest.Digest, []digest.Digest](maxIndexedManifests)},
		approved:  cache.New[repoBlob, policyState](maxApprovedBlobs),
	}
}

// PolicyError is why the file of people and rules cannot be used, or nil. Nothing that a rule
// might refuse is given before it was read once.
func (ap *Approver) PolicyError() error {
	_, _, err := ap.file.read()
	return err
}

// OnEntries is told of new entries: they may be signatures that were missing, or take some
// back.
func (ap *Approver) OnEntries(entries []*ledger.Entry) {
	for _, e := range entries {
		switch e.Statement.(type) {
		case *ledger.Vouch, *ledger.Transfer, *ledger.Accept:
		default:
			ap.decisions.invalidate()
			return
		}
	}
}
