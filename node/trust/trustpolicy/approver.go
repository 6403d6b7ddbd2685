package trustpolicy

import (
	"context"
	"log/slog"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// RuleTrusted is the name of the check, in a verification result, that says whether an image meets the user's
// signature rules.
const RuleTrusted = "trusted"

// ThirdPartyImages looks up images that were pulled from upstream registries.
type ThirdPartyImages interface {
	// Find returns the descriptor of blob d if it belongs to an image pulled from the repository name.
	Find(name string, d digest.Digest) (image.Descriptor, bool)
	// IndexesWith returns the indexes pulled from name, HOST/REPO, that contain manifest d.
	IndexesWith(name string, d digest.Digest) []digest.Digest
	// ManifestsWith returns the manifests pulled from name that contain the config or layer d.
	ManifestsWith(name string, d digest.Digest) []image.Descriptor
}

// Signatures finds cosign's signatures.
type Signatures interface {
	// CosignSignatures returns the signatures of image d in the repository name. An error means that the result is
	// unknown.
	CosignSignatures(ctx context.Context, who access.Requester, name string, d digest.Digest) ([]cosign.Signature, error)
	// CachedSignatures returns the locally stored cosign signatures of image d in the repository name. It does not use
	// the network.
	CachedSignatures(ctx context.Context, who access.Requester, name string, d digest.Digest) ([]cosign.Signature, error)
}

// ApproverDeps are the dependencies of [Approver].
type ApproverDeps struct {
	Me         *identity.Author
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Clock      clock.Source
	Net        peers.Network
	Dates      *authorlog.Dates
	Catalog    *authorlog.Catalog
	Syncer     *authorlog.Syncer
	Inventory  *seed.Inventory
	Content    approverContent
	ThirdParty ThirdPartyImages
	Signatures Signatures // finds cosign signatures of upstream images
	// ReleasedSignatures finds cosign signatures of images that authors have released.
	ReleasedSignatures Signatures
	// IsThirdParty reports whether a name belongs to another registry.
	IsThirdParty func(name string) bool
	// OpenUpstream and OpenReleased open blob d of an image in the repository name, HOST/REPO or AUTHOR-ID/REPO,
	// without applying the rules.
	OpenUpstream, OpenReleased func(
		ctx context.Context, who access.Requester, name string, d digest.Digest,
	) (transfers.Content, error)
}

// An Approver decides whether the user's rules allow an image. Without a policy file it allows every image.
type Approver struct {
	deps      ApproverDeps
	log       *slog.Logger
	file      *PolicyFile
	decisions decisionCache
	syncs     *logSyncs
	// forged caches invalid signatures. Anyone can write thousands, so each is verified only once.
	forged  *lru.LRU[forgery, struct{}]
	parents parentIndexes
	// approved caches the configs and layers of images that passed the rules, because clients request them next. An
	// entry is valid only while its policyState equals the current one.
	approved *lru.LRU[repoBlob, policyState]
	// subjects maps artifacts, such as signatures and SBOMs, to the images that they are attached to. Some artifacts
	// name that image only in their tag, which a client's later requests by digest do not include.
	subjects *lru.LRU[repoBlob, digest.Digest]
	// runnable caches whether a container runtime could run or unpack a blob that claims to be part of a signature,
	// SBOM or similar artifact.
	runnable *lru.LRU[digest.Digest, bool]
}

// NewApprover returns an Approver that applies the rules in file. An invalid file is not an error here; see
// [Approver.PolicyError].
func NewApprover(file *PolicyFile, deps ApproverDeps, log *slog.Logger) *Approver {
	return &Approver{
		deps:      deps,
		file:      file,
		log:       log,
		decisions: decisionCache{entries: lru.New[string, cachedDecision](maxDecisions)},
		syncs:     newLogSyncs(),
		forged:    lru.New[forgery, struct{}](maxForgeries),
		parents:   parentIndexes{byManifest: lru.New[digest.Digest, []digest.Digest](maxIndexedManifests)},
		approved:  lru.New[repoBlob, policyState](maxApprovedBlobs),
		subjects:  lru.New[repoBlob, digest.Digest](maxAttachments),
		runnable:  lru.New[digest.Digest, bool](maxAttachments),
	}
}

// PolicyError returns the error from loading the policy file, or nil. Until the file has loaded once, every image that
// a rule could match is refused.
func (ap *Approver) PolicyError() error { return ap.file.Err() }

// PolicyVersion changes with the people and rules that apply.
func (ap *Approver) PolicyVersion() memo.Version {
	_, version, _ := ap.file.read()
	return memo.Version{Number: uint64(version)}
}

// OnEntries invalidates the cached results of signature rule checks if the new log entries could add or revoke
// signatures.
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
