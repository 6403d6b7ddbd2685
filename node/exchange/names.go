package exchange

import (
	"os"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/domains"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/internal/rules"

	"github.com/dockchains/dockchain/node/internal/keeping"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/problem"

	"github.com/dockchains/dockchain/node/internal/mirror"

	"github.com/dockchains/dockchain/node/internal/transfers"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// NewRestored is for an author whose keys are marked as restored.
var NewRestored = domains.NewRestored

// From domains.
type (
	Author      = domains.Author
	AuthorFiles = domains.AuthorFiles
	Copies      = domains.Copies
	Copy        = domains.Copy
	Network     = domains.Network
	PeerInfo    = domains.PeerInfo
	PeerStatus  = domains.PeerStatus
)

// From problem.
type (
	RejectedError = problem.RejectedError
)

// From site.
type (
	Around     = mirror.SiteNetwork
	SiteConfig = mirror.Config
	SiteStatus = mirror.Status
)

// From problem.
var (
	ErrBadRequest      = problem.ErrBadRequest
	ErrBehind          = problem.ErrBehind
	ErrCopied          = problem.ErrCopied
	ErrDiverged        = problem.ErrDiverged
	ErrElsewhere       = problem.ErrElsewhere
	ErrEngineDenied    = problem.ErrEngineDenied
	ErrGarbage         = problem.ErrMalformed
	ErrAliasTaken      = problem.ErrAliasTaken
	ErrNameTaken       = problem.ErrNameTaken
	ErrNeedsOthers     = problem.ErrNeedsOthers
	ErrNoAlias         = problem.ErrNoAlias
	ErrNoEngine        = problem.ErrNoEngine
	ErrNoPolicy        = problem.ErrNoPolicy
	ErrNoSpace         = problem.ErrNoSpace
	ErrNotFound        = problem.ErrNotFound
	ErrNotGiven        = problem.ErrNotGiven
	ErrNotOpen         = problem.ErrNotOpen
	ErrUndecided       = problem.ErrUndecided
	ErrNotLoaded       = problem.ErrNotLoaded
	ErrNotYours        = problem.ErrNotYours
	ErrSiteSecret      = problem.ErrSiteSecret
	ErrOffline         = problem.ErrOffline
	ErrOverQuota       = problem.ErrOverQuota
	ErrOwnFrozen       = problem.ErrOwnFrozen
	ErrPaused          = problem.ErrPaused
	ErrDamaged         = problem.ErrDamaged
	ErrRejected        = problem.ErrRejected
	ErrReplaced        = problem.ErrReplaced
	ErrRestored        = problem.ErrRestored
	ErrStorageQuota    = problem.ErrStorageQuota
	ErrTimeout         = problem.ErrTimeout
	ErrUnknownHash     = problem.ErrUnknownHash
	ErrUnwitnessed     = problem.ErrUnwitnessed
	ErrUpstream        = problem.ErrUpstream
	ErrUpstreamDenied  = problem.ErrUpstreamDenied
	ErrUpstreamLimited = problem.ErrUpstreamLimited
)

// From approval.
type (
	TrustStatus   = rules.TrustStatus
	TrustedPerson = rules.TrustedPerson
	TrustedKey    = rules.TrustedKey
	TrustRequest  = rules.TrustRequest
	TrustRule     = rules.TrustRule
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
	Alias           = logs.Alias
	Attestation     = logs.Attestation
	AttestedContent = logs.AttestedContent
	Endorsement     = logs.Endorsement
	Found           = logs.Found
	Shared          = logs.Shared
	SaidDigest      = logs.SaidDigest
	Likeness        = logs.Likeness
	Move            = logs.Move
	Opinions        = logs.Opinions
	Owner           = logs.Owner
	SearchRequest   = logs.SearchRequest
	Shown           = logs.Shown
	ShownBlob       = logs.ShownBlob
	Voucher         = logs.Voucher
)

// From catalog.
const (
	OwnerAuthor = logs.OwnerAuthor
	OwnerMe     = logs.OwnerMe
	OwnerNone   = logs.OwnerNone
	SelfAuthor  = logs.SelfAuthor
)

// From quotas.
type (
	LimitStatus    = logs.LimitStatus
	OverQuotaError = logs.OverQuotaError
)

// From forks.
type (
	Judgement = logs.Judgement
)

// From forks.
const (
	Accept = logs.Accept
	Ignore = logs.Ignore
	Reject = logs.Reject
)

// From logs.
type (
	CheckedProof = logs.CheckedProof
	ExportedLog  = logs.ExportedLog
	LedgerProof  = logs.LedgerProof
	Log          = logs.Log
	LogEntry     = logs.LogEntry
	LogRequest   = logs.LogRequest
	Records      = logs.Records
)

// From logs.
const (
	MaxProofFile = logs.MaxProofFile
	ProofEntry   = logs.ProofEntry
	ProofLatest  = logs.ProofLatest
)

// From logs.
var (
	ErrForeignRecord = logs.ErrForeignRecord
	ErrNoProof       = logs.ErrNoProof
)

// From logsync.
const (
	ManyParts = logs.MultiPartSize
	// KeepEvery is how often what changes all the time is written to the store.
	KeepEvery = peers.FlushInterval
)

// From witnesses.
type (
	Cosigned        = logs.Cosigned
	CosignedRequest = logs.CosignedRequest
	PolicyGroup     = logs.PolicyGroup
	PolicyRequest   = logs.PolicyRequest
	PolicyStatus    = logs.PolicyStatus
	PolicyWitness   = logs.PolicyWitness
	Sighted         = logs.Sighted
	SightingWitness = logs.SightingWitness
	WitnessStatus   = logs.WitnessStatus
)

// From witnesses.
const (
	AnswerCosigned = logs.AnswerCosigned
	AnswerNone     = logs.AnswerNone
	AnswerRefused  = logs.AnswerRefused
	PeerScheme     = logs.PeerScheme
)

// From signing.
type (
	AcceptRequest   = logs.AcceptRequest
	AttestRequest   = logs.AttestRequest
	AuthorStatus    = logs.AuthorStatus
	EndorseRequest  = logs.EndorseRequest
	KeyChange       = logs.KeyChange
	RecoverRequest  = logs.RecoverRequest
	Recovered       = logs.Recovered
	RevokeRequest   = logs.RevokeRequest
	Revoked         = logs.Revoked
	RevokedKey      = logs.RevokedKey
	Said            = logs.Appended
	TransferRequest = logs.TransferRequest
	Voice           = logs.SigningIdentity
	VouchRequest    = logs.VouchRequest
	Way             = logs.Way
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
	Followed      = keeping.Followed
	Pin           = keeping.Pin
	PinRequest    = keeping.PinRequest
	Pins          = keeping.Pins
	StorageConfig = keeping.StorageConfig
)

// From retention.
type (
	CollectRequest = keeping.CollectRequest
	Collected      = keeping.Collected
	CollectedItem  = keeping.CollectedItem
	ImageHere      = keeping.ImageHere
	ImagesHere     = keeping.ImagesHere
	ImagesRequest  = keeping.ImagesRequest
	KindHere       = keeping.KindHere
	Shelf          = keeping.Shelf
	StorageFigures = keeping.StorageFigures
	StorageStatus  = keeping.StorageStatus
	Sweep          = keeping.Sweep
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
func CheckProof(proof []byte) (CheckedProof, error) { return logs.CheckProof(proof) }

// About says in a line what an entry says.
func About(e *ledger.Entry) string { return logs.DescribeEntry(e) }
