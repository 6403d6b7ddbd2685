package exchange

import (
	"os"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/retention"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// NewRestored is for an author whose keys are marked as restored.
var NewRestored = identity.NewRestored

// From domains.
type (
	Author      = identity.Author
	AuthorFiles = identity.AuthorFiles
	Copies      = identity.Copies
	Copy        = identity.Copy
	Network     = peers.Network
	PeerInfo    = peers.PeerInfo
	PeerStatus  = peers.PeerStatus
)

// From errdefs.
type (
	RejectedError = errdefs.RejectedError
)

// From site.
type (
	Around     = mirror.SiteNetwork
	SiteConfig = mirror.Config
	SiteStatus = mirror.Status
)

// From errdefs.
var (
	ErrBadRequest      = errdefs.ErrBadRequest
	ErrBehind          = errdefs.ErrBehind
	ErrCopied          = errdefs.ErrCopied
	ErrDiverged        = errdefs.ErrDiverged
	ErrElsewhere       = errdefs.ErrElsewhere
	ErrEngineDenied    = errdefs.ErrEngineDenied
	ErrGarbage         = errdefs.ErrMalformed
	ErrAliasTaken      = errdefs.ErrAliasTaken
	ErrNameTaken       = errdefs.ErrNameTaken
	ErrNeedsOthers     = errdefs.ErrNeedsOthers
	ErrNoAlias         = errdefs.ErrNoAlias
	ErrNoEngine        = errdefs.ErrNoEngine
	ErrNoPolicy        = errdefs.ErrNoPolicy
	ErrNoSpace         = errdefs.ErrNoSpace
	ErrNotFound        = errdefs.ErrNotFound
	ErrNotGiven        = errdefs.ErrNotGiven
	ErrNotOpen         = errdefs.ErrNotOpen
	ErrUndecided       = errdefs.ErrUndecided
	ErrNotLoaded       = errdefs.ErrNotLoaded
	ErrNotYours        = errdefs.ErrNotYours
	ErrSiteSecret      = errdefs.ErrSiteSecret
	ErrOffline         = errdefs.ErrOffline
	ErrOverQuota       = errdefs.ErrOverQuota
	ErrOwnFrozen       = errdefs.ErrOwnFrozen
	ErrPaused          = errdefs.ErrPaused
	ErrDamaged         = errdefs.ErrDamaged
	ErrRejected        = errdefs.ErrRejected
	ErrReplaced        = errdefs.ErrReplaced
	ErrRestored        = errdefs.ErrRestored
	ErrStorageQuota    = errdefs.ErrStorageQuota
	ErrTimeout         = errdefs.ErrTimeout
	ErrUnknownHash     = errdefs.ErrUnknownHash
	ErrUnwitnessed     = errdefs.ErrUnwitnessed
	ErrUpstream        = errdefs.ErrUpstream
	ErrUpstreamDenied  = errdefs.ErrUpstreamDenied
	ErrUpstreamLimited = errdefs.ErrUpstreamLimited
)

// From approval.
type (
	TrustStatus   = trustpolicy.TrustStatus
	TrustedPerson = trustpolicy.TrustedPerson
	TrustedKey    = trustpolicy.TrustedKey
	TrustRequest  = trustpolicy.TrustRequest
	TrustRule     = trustpolicy.TrustRule
)

// From peers.
type (
	ClockStatus = peers.ClockStatus
	Operation   = peers.Operation
)

// From peers.
const (
	MaxDirectBlob = peers.MaxDirectBlob
	OpBlob        = peers.OpBlob
	OpChunks      = peers.OpChunks
	OpCosign      = peers.OpCosign
	OpEvidence    = peers.OpEvidence
	OpFrozen      = peers.OpFrozen
	OpGrowth      = peers.OpGrowth
	OpHead        = peers.OpHead
	OpInfo        = peers.OpInfo
	OpKeep        = peers.OpKeep
	OpLayer       = peers.OpLayer
	OpLog         = peers.OpLog
	OpReconcile   = peers.OpReconcile
	OpRelease     = peers.OpRelease
	OpReadme      = peers.OpReadme
	OpReleases    = peers.OpReleases
	OpSeek        = peers.OpSeek
	OpTime        = peers.OpTime
)

// From transfers.
type (
	Content      = transfers.Content
	Progress     = transfers.Progress
	PullConfig   = transfers.PullConfig
	PullRecord   = transfers.PullRecord
	PullRequest  = transfers.PullRequest
	Pulled       = transfers.Pulled
	PullsRequest = transfers.PullsRequest
	Transfer     = transfers.Transfer
)

// From transfers.
const (
	PullDone    = transfers.PullDone
	PullFailed  = transfers.PullFailed
	PullRunning = transfers.PullRunning
)

// From transfers.
var (
	ErrBusy = transfers.ErrBusy
)

// From catalog.
type (
	Alias           = authorlog.Alias
	Attestation     = authorlog.Attestation
	AttestedContent = authorlog.AttestedContent
	Endorsement     = authorlog.Endorsement
	Found           = authorlog.Found
	Shared          = authorlog.Shared
	SaidDigest      = authorlog.SaidDigest
	Likeness        = authorlog.Likeness
	Move            = authorlog.Move
	Opinions        = authorlog.Opinions
	Owner           = authorlog.Owner
	SearchRequest   = authorlog.SearchRequest
	Shown           = authorlog.Shown
	ShownBlob       = authorlog.ShownBlob
	Voucher         = authorlog.Voucher
)

// From catalog.
const (
	OwnerAuthor = authorlog.OwnerAuthor
	OwnerMe     = authorlog.OwnerMe
	OwnerNone   = authorlog.OwnerNone
	SelfAuthor  = authorlog.SelfAuthor
)

// From quotas.
type (
	LimitStatus    = authorlog.LimitStatus
	OverQuotaError = authorlog.OverQuotaError
)

// From forks.
type (
	Judgement = authorlog.Judgement
)

// From forks.
const (
	Accept = authorlog.Accept
	Ignore = authorlog.Ignore
	Reject = authorlog.Reject
)

// From authorlog.
type (
	CheckedProof = authorlog.CheckedProof
	ExportedLog  = authorlog.ExportedLog
	LedgerProof  = authorlog.LedgerProof
	Log          = authorlog.Log
	LogEntry     = authorlog.LogEntry
	LogRequest   = authorlog.LogRequest
	Records      = authorlog.Records
)

// From authorlog.
const (
	MaxProofFile = authorlog.MaxProofFile
	ProofEntry   = authorlog.ProofEntry
	ProofLatest  = authorlog.ProofLatest
)

// From authorlog.
var (
	ErrForeignRecord = authorlog.ErrForeignRecord
	ErrNoProof       = authorlog.ErrNoProof
)

// From logsync.
const (
	ManyParts = authorlog.MultiPartSize
	// KeepEvery is how often what changes all the time is written to the store.
	KeepEvery = peers.FlushInterval
)

// From witnesses.
type (
	Cosigned        = authorlog.Cosigned
	CosignedRequest = authorlog.CosignedRequest
	PolicyGroup     = authorlog.PolicyGroup
	PolicyRequest   = authorlog.PolicyRequest
	PolicyStatus    = authorlog.PolicyStatus
	PolicyWitness   = authorlog.PolicyWitness
	Sighted         = authorlog.Sighted
	SightingWitness = authorlog.SightingWitness
	WitnessStatus   = authorlog.WitnessStatus
)

// From witnesses.
const (
	AnswerCosigned = authorlog.AnswerCosigned
	AnswerNone     = authorlog.AnswerNone
	AnswerRefused  = authorlog.AnswerRefused
	PeerScheme     = authorlog.PeerScheme
)

// From signing.
type (
	AcceptRequest   = authorlog.AcceptRequest
	AttestRequest   = authorlog.AttestRequest
	AuthorStatus    = authorlog.AuthorStatus
	EndorseRequest  = authorlog.EndorseRequest
	KeyChange       = authorlog.KeyChange
	RecoverRequest  = authorlog.RecoverRequest
	Recovered       = authorlog.Recovered
	RevokeRequest   = authorlog.RevokeRequest
	Revoked         = authorlog.Revoked
	RevokedKey      = authorlog.RevokedKey
	Said            = authorlog.Appended
	TransferRequest = authorlog.TransferRequest
	Voice           = authorlog.SigningIdentity
	VouchRequest    = authorlog.VouchRequest
	Way             = authorlog.Way
)

// From seeding.
type (
	LayoutFile = images.LayoutFile
	Swarm      = images.Swarm
)

// From fetch.
type (
	Engine       = images.Engine
	Exporter     = images.Exporter
	FetchRequest = images.FetchRequest
	Fetched      = images.Fetched
	Loading      = images.Loading
	Source       = images.Source
)

// From publish.
type (
	Attached       = images.Attached
	Importer       = images.Importer
	PublishRequest = images.PublishRequest
	Published      = images.Published
	Pushed         = images.Pushed
	Tagged         = images.Tagged
)

// From publish.
const (
	EngineTransport = images.EngineTransport
)

// From pullthrough.
type (
	ReferrersRequest = mirror.ReferrersRequest
	Upstream         = mirror.Upstream
	UpstreamStats    = mirror.UpstreamStats
)

// From pins.
type (
	Followed      = retention.Followed
	Pin           = retention.Pin
	PinRequest    = retention.PinRequest
	Pins          = retention.Pins
	StorageConfig = retention.StorageConfig
)

// From retention.
type (
	CollectRequest = retention.CollectRequest
	Collected      = retention.Collected
	CollectedItem  = retention.CollectedItem
	ImageHere      = retention.ImageHere
	ImagesHere     = retention.ImagesHere
	ImagesRequest  = retention.ImagesRequest
	KindHere       = retention.KindHere
	Shelf          = retention.Shelf
	StorageFigures = retention.StorageFigures
	StorageStatus  = retention.StorageStatus
	Sweep          = retention.Sweep
)

// Whole gives the file of a content that is here whole, at its present place, so
// that it can be sent without being copied; nil for one that is on its way.
func Whole(c Content) *os.File { return transfers.CompleteFile(c) }

// AddWebSeed puts a URL before the web seeds of a .torrent file that TorrentFile gave.
func AddWebSeed(torrent []byte, webSeed string) ([]byte, error) {
	return metainfo.AddWebSeed(torrent, webSeed)
}

// CheckProof verifies what ProveRelease made, or any proved entry, without any
// store.
func CheckProof(proof []byte) (CheckedProof, error) { return authorlog.CheckProof(proof) }

// About says in a line what an entry says.
func About(e *ledger.Entry) string { return authorlog.DescribeEntry(e) }
