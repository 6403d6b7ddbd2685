// Package api implements the node's JSON API: its handlers, the access-control middleware, and the Go client that the
// commands use.
//
// New programs should use this package: a [Client] controls a node, whether it runs in another process or was started
// with [github.com/dockchains/dockchain/node]. docs/go.md has examples. Most requests and results are aliases, whose
// comments link to the types that have their fields.
//
// The API is served on a unix socket (<home>/api.sock, mode 0600, no token needed) and on a loopback TCP address. Over
// TCP, all routes but /healthz, /readyz, /metrics and the other public ones (see [httpapi.Door.API]) need the token in
// <home>/api.token:
//
//	curl --unix-socket ~/.local/share/dockchain/api.sock 'http://localhost/api/v1/search?q=debian'
//	curl -H "Authorization: Bearer $(cat ~/.local/share/dockchain/api.token)" http://127.0.0.1:4780/api/v1/status
//
// docs/http-api.md lists all routes, and describes their JSON fields. Statistics use the field names of the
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
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api/errdefs"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// PublishRequest asks [Client.Publish] to release an image under a name of the node's author. Set Source to the image,
// such as "debian:12" in the Docker Engine or "oci:/absolute/dir". Set As to the name to publish it under, such as
// "me/app:1.0". Title, Description and Readme describe the image to others.
//
// See [publish.PublishRequest] for its fields.
type PublishRequest = publish.PublishRequest

// Published is the result of [Client.Publish]. Others can fetch the image by the link in its field Magnet.
//
// See [publish.Published] for its fields.
type Published = publish.Published

// FetchRequest asks [Client.Fetch] to download and verify an image. Set Target to a name, such as "alice/app:1.0", or
// to a magnet link. Many callers also set Load to load the image into Docker, Export to write it to a file or
// directory, or Platform to fetch only one platform.
//
// See [fetch.FetchRequest] for its fields.
type FetchRequest = fetch.FetchRequest

// Fetched is the result of [Client.Fetch]: the image's name, digest and author, and where its bytes came from.
//
// See [fetch.Fetched] for its fields.
type Fetched = fetch.Fetched

// Progress reports how far one step of a long operation has come. Methods such as [Client.Publish] and [Client.Fetch]
// pass it to the function in their last argument.
//
// See [transfers.Progress] for its fields.
type Progress = transfers.Progress

// SearchRequest holds the query of [Client.Search] and [Client.SearchPage]. Most callers set Query, and Limit and
// Offset to choose a page. Author and Platform narrow the search.
//
// See [authorlog.SearchRequest] for its fields.
type SearchRequest = authorlog.SearchRequest

// Found is one result of [Client.Search]: an author's release, or an image of another registry. Ref, Digest and Magnet
// identify the image.
//
// See [authorlog.Found] for its fields.
type Found = authorlog.Found

// Verified is the result of [Client.Verify] and [Client.VerifyImage]. Its field Verdict says whether the image is
// accepted.
//
// See [trustpolicy.Verified] for its fields.
type Verified = trustpolicy.Verified

// Shown is the result of [Client.Show]: the complete description of one image. It embeds [Found], and adds details such
// as the image's blobs and tags.
//
// See [authorlog.Shown] for its fields.
type Shown = authorlog.Shown

// Alias is your own short name for an author, as [Client.Aliases] lists it. For [Client.SetAlias], set Name and Author.
//
// See [authorlog.Alias] for its fields.
type Alias = authorlog.Alias

// PeerStatus is a peer that the node knows, with its reputation and the reasons for it. [Client.Peers] lists these
// peers.
//
// See [peers.PeerStatus] for its fields.
type PeerStatus = peers.PeerStatus

// Status is the result of [Client.Status]: an overview of the node, with its identity, addresses, peers, storage and
// problems.
//
// See [views.Status] for its fields.
type Status = views.Status

// LogRequest selects the entries that [Client.Log] reads. Set Author to an alias, "me" or an author ID. You get the
// latest entries, unless you set From. Limit bounds their number.
//
// See [authorlog.LogRequest] for its fields.
type LogRequest = authorlog.LogRequest

// Log is the result of [Client.Log]: the size and root hash of an author's log as far as the node has it, and the
// requested entries.
//
// See [authorlog.Log] for its fields.
type Log = authorlog.Log

// LogEntry is one entry of an author's log, such as a release or a revocation. [Client.LogEntry] returns it with its
// signed statement, which a [Log] omits.
//
// See [authorlog.LogEntry] for its fields.
type LogEntry = authorlog.LogEntry

// LedgerProof is a proof of a release, or of an image's signatures, that anyone can check without a node.
// [Client.ProveRelease] and [Client.ProveSignatures] return it.
//
// See [authorlog.LedgerProof] for its fields.
type LedgerProof = authorlog.LedgerProof

// ExportedLog is the result of [Client.ExportLog]: whose log was written to which directory, and the log's size.
//
// See [authorlog.ExportedLog] for its fields.
type ExportedLog = authorlog.ExportedLog

// AuthorStatus describes an author's signing keys, log and quota, according to the node's copy of the log.
// [Client.Author] returns it.
//
// See [signing.AuthorStatus] for its fields.
type AuthorStatus = signing.AuthorStatus

// RevokeRequest asks [Client.Revoke] to revoke a release or a key of the node's author. Set either Target to the
// release or Key to the key's fingerprint, and give a Reason.
//
// See [signing.RevokeRequest] for its fields.
type RevokeRequest = signing.RevokeRequest

// Revoked is the result of [Client.Revoke]: what was revoked, and by which log entry.
//
// See [signing.Revoked] for its fields.
type Revoked = signing.Revoked

// KeyChange asks [Client.ProposeKeys] to draft a change of the author's keys. Set Holders to the other key holders, and
// Threshold to the number of keys that must sign.
//
// See [signing.KeyChange] for its fields.
type KeyChange = signing.KeyChange

// Said describes an entry that the node added to its author's log, or a proposal for one that other key holders must
// still sign. Methods that sign a statement return it, such as [Client.Endorse] and [Client.Attest].
//
// See [signing.Appended] for its fields.
type Said = signing.Appended

// Way holds the signing options that many requests embed. Most callers leave it empty. Set Propose to draft the log
// entry for other key holders to sign, instead of adding it. Set Keeper to the address of the node that must store the
// entry first, or to "none".
//
// See [signing.Way] for its fields.
type Way = signing.Way

// EndorseRequest asks [Client.Endorse] to sign your approval of an image. Set Target to the image, and optionally Role
// and Comment.
//
// See [signing.EndorseRequest] for its fields.
type EndorseRequest = signing.EndorseRequest

// AttestRequest asks [Client.Attest] to sign an in-toto statement about an image. Most callers set Target (the image),
// PredicateType and Predicate (a JSON object).
//
// See [signing.AttestRequest] for its fields.
type AttestRequest = signing.AttestRequest

// VouchRequest asks [Client.Vouch] to vouch for another author, which raises that author's log quota on the nodes that
// trust you. Set Author, and Until to the time when the vouch expires.
//
// See [signing.VouchRequest] for its fields.
type VouchRequest = signing.VouchRequest

// TransferRequest asks [Client.Transfer] to give one of your repositories to another author. Set Name to the
// repository, as me/REPO, and To to the new owner.
//
// See [signing.TransferRequest] for its fields.
type TransferRequest = signing.TransferRequest

// AcceptRequest asks [Client.AcceptRepository] to accept a repository that another author has transferred to you. Set
// Name to the repository, as AUTHOR/REPO.
//
// See [signing.AcceptRequest] for its fields.
type AcceptRequest = signing.AcceptRequest

// CosignedRequest selects a page of the logs that the node has cosigned as a witness, for [Client.WitnessStatus]. The
// zero value selects the first page. Set After and Limit for further pages.
//
// See [authorlog.CosignedRequest] for its fields.
type CosignedRequest = authorlog.CosignedRequest

// WitnessStatus is the result of [Client.WitnessStatus]: the node's key and address as a witness, the logs that it has
// cosigned, and its own witness policy.
//
// See [authorlog.WitnessStatus] for its fields.
type WitnessStatus = authorlog.WitnessStatus

// Sighted is the result of [Client.Sighting]. It shows which witnesses of the node's policy have cosigned a release or
// an author's log.
//
// See [authorlog.Sighted] for its fields.
type Sighted = authorlog.Sighted

// PolicyRequest asks [Client.ExplainPolicy] to describe a witness policy. Set Text to the policy, or leave it empty for
// the node's own. Set Ask to also test whether the witnesses cosign.
//
// See [authorlog.PolicyRequest] for its fields.
type PolicyRequest = authorlog.PolicyRequest

// PolicyStatus is the result of [Client.ExplainPolicy]: the witnesses and groups of a policy, and which of them must
// cosign.
//
// See [authorlog.PolicyStatus] for its fields.
type PolicyStatus = authorlog.PolicyStatus

// ClockStatus is the result of [Client.Clock]. It says how far the node's clock is from the median of its peers'
// clocks.
//
// See [peers.ClockStatus] for its fields.
type ClockStatus = peers.ClockStatus

// RecoverRequest asks [Client.RecoverKeys] to replace the author's keys, after the signing key was stolen or the log
// has forked. Set VoidFrom to the first log entry to revoke. Set DryRun to only list the affected entries.
//
// See [signing.RecoverRequest] for its fields.
type RecoverRequest = signing.RecoverRequest

// Recovered is the result of [Client.RecoverKeys]: the author's new keys, and the log entries that are no longer valid.
//
// See [signing.Recovered] for its fields.
type Recovered = signing.Recovered

// Types that occur inside the API's requests, results and errors. Each is an alias: the type on its right has the
// fields.
type (
	Shared          = authorlog.Shared
	SaidDigest      = authorlog.SaidDigest
	ShownBlob       = authorlog.ShownBlob
	Transfer        = transfers.Transfer
	Copy            = identity.Copy
	LimitStatus     = authorlog.LimitStatus
	SiteStatus      = site.Status
	Addresses       = views.Addresses
	GuestsStatus    = views.Guests
	ForGuests       = publish.ForGuests
	CheckedProof    = authorlog.CheckedProof
	MovedTag        = signing.MovedTag
	PublishedName   = publish.PublishedName
	AttestedContent = authorlog.AttestedContent
	Opinions        = authorlog.Opinions
	Endorsement     = authorlog.Endorsement
	Voucher         = authorlog.Voucher
	Move            = authorlog.Move
	Cosigned        = authorlog.Cosigned
	SightingWitness = authorlog.SightingWitness
	PolicyWitness   = authorlog.PolicyWitness
	PolicyGroup     = authorlog.PolicyGroup
	RejectedError   = errdefs.RejectedError
	Verdict         = ledger.Verdict
)

// Request and response bodies that only this package uses.
type (
	PeersResponseBody struct {
		Peers []PeerStatus `json:"peers"`
	}
	AliasesResponseBody struct {
		Aliases []Alias `json:"aliases"`
	}
	VersionResponseBody struct {
		Version string `json:"version"`
		// Revision grows when clients can rely on new behaviour of the node.
		Revision int `json:"revision"`
	}
	AliasRequestBody struct {
		// Author is the author that the alias points to: an author ID, or a domain or account that the author has
		// claimed. It may be empty if the alias itself is such a domain.
		Author string `json:"author"`
		// Force sets the alias even if its name is already in use, by repositories pushed to this node or by a
		// registry.
		Force bool `json:"force,omitempty"`
	}
	ConnectRequestBody struct {
		Addr string `json:"addr"`
	}
	ExportRequestBody struct {
		Author string `json:"author"`
		Dir    string `json:"dir"`
	}
	AppendRequestBody struct {
		Proposal string `json:"proposal"`
	}
	EmptyRequestBody    struct{}
	RebuildRequestBody  struct{}
	RebuildResponseBody struct {
		Entries int `json:"entries"`
	}
)
