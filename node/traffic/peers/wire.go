package peers

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Operations of the request/response protocol between nodes (/dockchain/<network>/sync/1.0.0). A request and its
// response are one frame each; package p2p does the framing and limits their size.
//
// Messages are canonical JSON objects, without white space or unknown fields, with two exceptions. Packages
// ledger/reconcile and ledger/witness specify OpReconcile, OpLog, OpCosign and the response to OpGrowth. The responses
// to OpHead, OpBlob, OpInfo, OpChunks, OpReadme, OpDocument and OpEvidence are the requested data itself.
//
//	releases  {"infohash":"2f72…"}                      → {"releases":[PROVED,…]}
//	release   {"author":"bafk…","repo":"app","tag":"1"} → {"releases":[PROVED]}
//	reconcile request frame                             → response frame: the log heads that differ
//	log       request for log entries                   → ranges of the logs; package authorlog may compress them
//	head      {"author":"bafk…"}                        → PROVED: the newest entry of a log
//	growth    {"author":"bafk…","from":3,"to":7}        → proof of the log's growth between two sizes
//	frozen    {"after":"bafk…"}                         → {"authors":["bafk…",…]}: authors with frozen logs
//	evidence  {"author":"bafk…"}                        → proof of the author's misbehaviour, as gossiped
//	add-checkpoint request                              → the witness's response
//	blob      {"digest":"sha256:…"}                     → the bytes, at most MaxDirectBlob
//	info      {"infohash":"2f72…"}                      → the info dictionary of an image torrent
//	layer     {"digest":"sha256:…"}                     → {"infohash":"92d8…","size":1048576}: the blob's torrent
//	chunks    {"digest":"sha256:…"}                     → an uncompressed layer's chunk list (package chunks)
//	keep      {"infohash":"2f72…","author":"bafk…"}     → {"new":true}: the peer stores the image, or will
//	site      {"proof":"q83v…","site":"office"}         → {"proof":"3q2+…"}: both know the site's secret
//	zone      {"zone":"eu-west-1a"}                     → {"zone":"eu-west-1b"}: two site members' zones
//	leave     {}                                        → {}: a site member is shutting down
//	view      {"of":"pulls","limit":20}                 → {"name":"ci-3","pulls":[…]}: a site member's activity
//	recent    {"ref":"quay.io/org/app:1","age":810000}  → {"root":DESCRIPTOR,"age":40}: a tag cached within age ms
//	permit    {"name":"quay.io/org/app","digest":"sha256:…","age":40}
//	          → {}: the registry lets a site member pull this manifest
//	preheat   {"id":"5f3c","image":"quay.io/org/app:1.0"}
//	          → {"state":"running","done":40,"total":90}: a site member fetches the image and reports progress
//	signed    {"digest":"sha256:…"}                     → {"signatures":[…]}: signatures of an upstream image
//	copy      {"proof":"q83v…","signs":true}            → the peer's own proof: both have one author's key
//	readme    {"image":"sha256:…","author":"bafk…","digest":"sha256:…"}
//	          → the README that the author signed for the image, if it has that digest
//	document  as for readme                             → another kind of attached document, which may be larger
//	time      empty                                     → Unix time in milliseconds, in decimal
//
// PROVED is a log entry with a self-contained proof, as package ledger specifies. The "site" field may be empty.
// Fields may be added to zone, view, recent, permit and preheat.
const (
	OpReleases  = "releases"
	OpRelease   = "release"
	OpReconcile = "reconcile"
	OpLog       = "log"
	OpHead      = "head"
	OpGrowth    = "growth"
	OpFrozen    = "frozen"
	OpEvidence  = "evidence"
	OpCosign    = "add-checkpoint"
	OpBlob      = "blob"
	OpInfo      = "info"
	OpLayer     = "layer"
	OpKeep      = "keep"
	OpTime      = "time"
	OpAnswer    = "answer"  // gets a site member's newest answer for a tag, or a list of tags
	OpNotices   = "notices" // compares the heads, revocations and evidence that the DHT keeps for an author
	OpRecent    = "recent"  // gets the recent digest of a tag that a site member follows
	OpView      = "view"    // gets a site member's activity
	OpOutlook   = "outlook" // asks a member what it would do in an outage
	OpHistory   = "history" // exchanges what the members of a site have used
	OpReport    = "report"  // gets a member's part of the overview
	OpSeek      = "seek"    // looks for a blob within the site
	OpSite      = "site"    // proves that sender and receiver know the same site secret
	OpZone      = "zone"    // exchanges the availability zones of two site members
	OpLeave     = "leave"   // announces that a site member is shutting down
	OpPermit    = "permit"  // states that a registry lets a site member pull a blob
	OpPreheat   = "preheat" // asks a site member to prefetch an image
	OpHolds     = "holds"   // asks a site member which cached images it has completely
	OpSpread    = "spread"  // counts and orders the copies of a site's images
	OpCached    = "cached"  // searches the cached images of a site member
	OpSigned    = "signed"
	OpCopy      = "copy" // checks whether sender and receiver have the same author key
	OpReadme    = "readme"
	OpDocument  = "document"
	OpChunks    = "chunks"
)

// Operations with which the nodes of a site find content without asking everybody. Package mirror specifies them.
const (
	OpTrack    = "track"    // joins a tracker's queue for a blob
	OpTrackers = "trackers" // gets a member's trackers for a blob
	OpRelay    = "relay"    // asks a node from a queue whether it can send the blob
	OpCard     = "card"     // gets the addresses of another member
	OpSurvey   = "survey"   // asks a tracker which members know a tag or signatures
	OpRoster   = "roster"   // gets the members to which a member is or was connected
	OpForward  = "forward"  // asks a member to pass a request on to another
)

const (
	// MaxReleases limits the releases in one response.
	MaxReleases = 16
	// MaxPage limits the bytes of log entries that are read at once for display.
	MaxPage = 2 << 20
	// MaxResponse is the default size limit of a response, in bytes. Blobs have their own.
	MaxResponse = 4 << 20
	// MaxDirectBlob is the size limit of a blob sent in a single response, such as a manifest or torrent map.
	MaxDirectBlob = image.MaxManifest
	// MaxDirectLayer is the largest layer or config that is fetched with a single request. For such small blobs, a
	// torrent's round trips would cost more than the transfer.
	MaxDirectLayer = 64 << 10
)

// ReleasesRequest asks for every release that is known for an infohash.
type ReleasesRequest struct {
	Infohash string `json:"infohash"`
}

// InfoRequest asks a peer for the BitTorrent info dictionary of an image that it stores.
type InfoRequest struct {
	Infohash string `json:"infohash"`
}

// ReleaseRequest asks for the latest release under a name.
type ReleaseRequest struct {
	Author string `json:"author"`
	Repo   string `json:"repo"`
	Tag    string `json:"tag"`
}

// ReleasesResponse lists releases, each an encoded ledger.Proved.
type ReleasesResponse struct {
	Releases []json.RawMessage `json:"releases"`
}

// FrozenRequest asks for a page of the authors whose logs are frozen for misbehaviour, with IDs greater than After.
type FrozenRequest struct {
	After string `json:"after"`
}

// FrozenResponse lists the IDs of authors with frozen logs, in ascending order.
type FrozenResponse struct {
	Authors []string `json:"authors"`
}

// EvidenceRequest asks for the proof of misbehaviour for which an author's log was frozen.
type EvidenceRequest struct {
	Author string `json:"author"`
}

// HeadRequest asks for the newest entry of an author's log, with its inclusion proof.
type HeadRequest struct {
	Author string `json:"author"`
}

// GrowthRequest asks for proof that an author's log at one size is an append-only extension of that log at a smaller
// size.
type GrowthRequest struct {
	Author string `json:"author"`
	From   uint64 `json:"from"`
	To     uint64 `json:"to"`
}

// SameKeyProof proves that the sending node has the same author key as the receiving node. Package authorlog defines
// the proof.
type SameKeyProof struct {
	Proof string `json:"proof"`
	Signs bool   `json:"signs"` // the sender actively signs with the key
}

// BlobRequest asks for a small blob.
type BlobRequest struct {
	Digest digest.Digest `json:"digest"`
}

// DecodeStrict decodes the JSON in b into v. It returns ErrMalformed unless b is exactly what Encode produces.
func DecodeStrict(b []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	if !bytes.Equal(Encode(v), b) {
		return fmt.Errorf("%w: the JSON is not canonical", api.ErrMalformed)
	}
	return nil
}

// Encode returns the canonical JSON of a request or response, the only form that DecodeStrict accepts.
func Encode(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false) // escaping would change the bytes of embedded proofs
	if err := enc.Encode(v); err != nil {
		panic("encoding a wire struct: " + err.Error()) // plain structs always encode
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// DecodeReleases reads a ReleasesResponse. The proofs are yet to be verified.
func DecodeReleases(b []byte) ([]*ledger.Proved, error) {
	var a ReleasesResponse
	if err := DecodeStrict(b, &a); err != nil {
		return nil, err
	}
	if len(a.Releases) > MaxReleases {
		return nil, fmt.Errorf("%w: %d releases in one answer", api.ErrMalformed, len(a.Releases))
	}
	out := make([]*ledger.Proved, 0, len(a.Releases))
	for _, raw := range a.Releases {
		p, err := ledger.DecodeProved(raw)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
		}
		out = append(out, p)
	}
	return out, nil
}

// DecodeFrozen parses a FrozenResponse. The author IDs must be ascending and greater than after.
func DecodeFrozen(b []byte, after string) ([]ledger.AuthorID, error) {
	var a FrozenResponse
	if err := DecodeStrict(b, &a); err != nil {
		return nil, err
	}
	if len(a.Authors) > MaxFrozen {
		return nil, fmt.Errorf("%w: %d authors in one answer", api.ErrMalformed, len(a.Authors))
	}
	out := make([]ledger.AuthorID, len(a.Authors))
	for i, s := range a.Authors {
		id, err := ledger.ParseAuthorID(s)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrMalformed, err)
		}
		if s <= after {
			return nil, fmt.Errorf("%w: authors out of order", api.ErrMalformed)
		}
		out[i], after = id, s
	}
	return out, nil
}

// InfohashKey returns the DHT key under which the nodes that have image ih announce themselves.
func InfohashKey(ih metainfo.Infohash) []byte { return []byte("/image/" + ih.String()) }

// FetchersKey returns the DHT key under which nodes that are downloading image ih from plain BitTorrent clients find
// each other, to exchange pieces.
func FetchersKey(ih metainfo.Infohash) []byte { return []byte("/fetchers/" + ih.String()) }

// BlobKey returns the DHT key under which the nodes that have blob d announce themselves.
func BlobKey(d digest.Digest) []byte { return []byte("/blob/" + d.String()) }

// LogKey returns the DHT key of an author's own nodes. Peers take their copy of the log for the newest.
func LogKey(a ledger.AuthorID) []byte { return []byte("/log/" + string(a)) }

// LogHolderKey returns the DHT key of other nodes that store an author's log. Their copies may be old.
func LogHolderKey(a ledger.AuthorID) []byte { return []byte("/log-holder/" + string(a)) }

// LogKeys returns the DHT keys of all nodes that announce an author's log.
func LogKeys(a ledger.AuthorID) [][]byte { return [][]byte{LogKey(a), LogHolderKey(a)} }

// OpinionKey returns the DHT key of an author's endorsement or run report for image ih. Only that author can write the
// record.
func OpinionKey(ih metainfo.Infohash, a ledger.AuthorID) string {
	return "/opinion/" + ih.String() + "/" + string(a)
}

// RecordKey returns the DHT key of an author's release record for image ih. The DHT validator lets only that author
// write the record.
func RecordKey(ih metainfo.Infohash, a ledger.AuthorID) string {
	return "/release/" + ih.String() + "/" + string(a)
}
