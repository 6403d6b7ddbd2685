// Package api implements the node's JSON API: its handlers, the access-control middleware, and the Go client that the
// commands use.
//
// The API is served on a unix socket (<home>/api.sock, mode 0600, no token needed) and on a loopback TCP address. Over
// TCP, all routes but /healthz, /readyz, /metrics and the other public ones (see [GuardTCP]) need the token in
// <home>/api.token:
//
//	curl --unix-socket ~/.local/share/dockchain/api.sock 'http://localhost/api/v1/search?q=debian'
//	curl -H "Authorization: Bearer $(cat ~/.local/share/dockchain/api.token)" http://127.0.0.1:4780/api/v1/status
//
// [Routes] lists all routes; docs/http-api.md also describes their JSON fields. Statistics use the field names of the
// docker registry event collector if the request has ?format=drec or accepts
// application/vnd.dockchain.stats.drec+json. Registries post their notifications to /events (package notify), with the
// token. No token is needed to read logs below /ledger/ (C2SP tlog-tiles, package tiles) or to request a cosignature
// below /witness/ (C2SP tlog-witness, package witness).
//
// A streaming response is application/x-ndjson: any number of progress lines, then one line with the result or the
// error. A slow reader gets only the newest progress line of each step and item:
//
//	{"progress":{"step":"fetch","item":"sha256:…","done":262144,"total":1048576,"rate":5242880,"peers":2}}
//	{"result":{"ref":"alice/app:1.0","digest":"sha256:…",…}}
//
// An error is {"error":{"code":C,"message":M}}, sent with a matching HTTP status or as the last line of a stream. A
// failed verification adds "ref" and "verdict". The client turns codes back into the sentinels of this package, so
// errors.Is and errors.As work across the wire.
//
// Requests are parsed strictly: a body is one JSON object of at most 1 MiB, declared as application/json, without
// unknown fields.
package api

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/internal/author/identity"
	"github.com/dockchains/dockchain/node/internal/author/signing"
	"github.com/dockchains/dockchain/node/internal/cache/site"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/release/fetch"
	"github.com/dockchains/dockchain/node/internal/release/publish"
	"github.com/dockchains/dockchain/node/internal/serve/views"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/trust/trustpolicy"
)

// Request and response types, aliased from the node's internal packages.
type (
	PublishRequest  = publish.PublishRequest
	Published       = publish.Published
	FetchRequest    = fetch.FetchRequest
	Fetched         = fetch.Fetched
	Progress        = transfers.Progress
	SearchRequest   = authorlog.SearchRequest
	Found           = authorlog.Found
	Shared          = authorlog.Shared
	SaidDigest      = authorlog.SaidDigest
	Verified        = trustpolicy.Verified
	Shown           = authorlog.Shown
	ShownBlob       = authorlog.ShownBlob
	Alias           = authorlog.Alias
	PeerStatus      = peers.PeerStatus
	Transfer        = transfers.Transfer
	Status          = views.Status
	Copy            = identity.Copy
	LimitStatus     = authorlog.LimitStatus
	SiteStatus      = site.Status
	Addresses       = views.Addresses
	GuestsStatus    = views.Guests
	ForGuests       = publish.ForGuests
	LogRequest      = authorlog.LogRequest
	Log             = authorlog.Log
	LogEntry        = authorlog.LogEntry
	LedgerProof     = authorlog.LedgerProof
	CheckedProof    = authorlog.CheckedProof
	ExportedLog     = authorlog.ExportedLog
	AuthorStatus    = signing.AuthorStatus
	RevokeRequest   = signing.RevokeRequest
	Revoked         = signing.Revoked
	MovedTag        = signing.MovedTag
	PublishedName   = publish.PublishedName
	KeyChange       = signing.KeyChange
	Said            = signing.Appended
	Way             = signing.Way
	EndorseRequest  = signing.EndorseRequest
	AttestRequest   = signing.AttestRequest
	AttestedContent = authorlog.AttestedContent
	VouchRequest    = signing.VouchRequest
	TransferRequest = signing.TransferRequest
	AcceptRequest   = signing.AcceptRequest
	Opinions        = authorlog.Opinions
	Endorsement     = authorlog.Endorsement
	Voucher         = authorlog.Voucher
	Move            = authorlog.Move
	CosignedRequest = authorlog.CosignedRequest
	WitnessStatus   = authorlog.WitnessStatus
	Cosigned        = authorlog.Cosigned
	Sighted         = authorlog.Sighted
	SightingWitness = authorlog.SightingWitness
	PolicyRequest   = authorlog.PolicyRequest
	PolicyStatus    = authorlog.PolicyStatus
	PolicyWitness   = authorlog.PolicyWitness
	PolicyGroup     = authorlog.PolicyGroup
	ClockStatus     = peers.ClockStatus
	RecoverRequest  = signing.RecoverRequest
	Recovered       = signing.Recovered
	RejectedError   = errdefs.RejectedError
	Verdict         = ledger.Verdict
)

// Backend is the set of node operations that the API exposes. Progress functions may be called from several goroutines
// and must not block.
type Backend interface {
	Publish(context.Context, PublishRequest, func(Progress)) (Published, error)
	Fetch(context.Context, FetchRequest, func(Progress)) (Fetched, error)
	Verify(ctx context.Context, target string, progress func(Progress)) (Verified, error)
	Search(context.Context, SearchRequest) ([]Found, int, error)
	Show(ctx context.Context, target string) (Shown, error)
	Aliases(context.Context) ([]Alias, error)
	SetAlias(context.Context, Alias) error
	RemoveAlias(ctx context.Context, name string) error
	Peers(context.Context) ([]PeerStatus, error)
	Connect(ctx context.Context, multiaddr string) error
	Pulls(context.Context, PullsRequest) ([]PullRecord, error)
	Status(context.Context) (Status, error)
	RebuildIndex(context.Context, func(Progress)) (int, error)
	Log(context.Context, LogRequest) (Log, error)
	LogEntry(ctx context.Context, author string, index uint64) (LogEntry, error)
	ProveRelease(ctx context.Context, target string) (LedgerProof, error)
	ExportLog(ctx context.Context, author, dir string) (ExportedLog, error)
	Author(ctx context.Context, name string) (AuthorStatus, error)
	RotateKeys(context.Context) (AuthorStatus, error)
	RecoverKeys(context.Context, RecoverRequest) (Recovered, error)
	RetireAuthor(context.Context) (AuthorStatus, error)
	Revoke(context.Context, RevokeRequest) (Revoked, error)
	ProposeKeys(context.Context, KeyChange) (Said, error)
	AppendProposal(ctx context.Context, proposal string) (Said, error)
	Endorse(context.Context, EndorseRequest) (Said, error)
	Attest(context.Context, AttestRequest) (Said, error)
	Vouch(context.Context, VouchRequest) (Said, error)
	Transfer(context.Context, TransferRequest) (Said, error)
	AcceptRepository(context.Context, AcceptRequest) (Said, error)
	WitnessStatus(context.Context, CosignedRequest) (WitnessStatus, error)
	Sighting(ctx context.Context, target string) (Sighted, error)
	ExplainPolicy(context.Context, PolicyRequest) (PolicyStatus, error)
	Clock(context.Context) (ClockStatus, error)
	storageBackend
}

// Request and response bodies that only this package uses.
type (
	peersResponse struct {
		Peers []PeerStatus `json:"peers"`
	}
	aliasesResponse struct {
		Aliases []Alias `json:"aliases"`
	}
	versionResponse struct {
		Version string `json:"version"`
		// Revision grows when clients can rely on new behaviour of the node.
		Revision int `json:"revision"`
	}
	aliasRequest struct {
		// Author is the author that the alias points to: an author ID, or a domain or account that the author has
		// claimed. It may be empty if the alias itself is such a domain.
		Author string `json:"author"`
		// Force sets the alias even if its name is already in use, by repositories pushed to this node or by a
		// registry.
		Force bool `json:"force,omitempty"`
	}
	connectRequest struct {
		Addr string `json:"addr"`
	}
	exportRequest struct {
		Author string `json:"author"`
		Dir    string `json:"dir"`
	}
	appendRequest struct {
		Proposal string `json:"proposal"`
	}
	emptyRequest    struct{}
	rebuildRequest  struct{}
	rebuildResponse struct {
		Entries int `json:"entries"`
	}
)
