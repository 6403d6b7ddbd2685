package peers

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Operations of the direct protocol (/dockchain/<network>/sync/1.0.0). A request
// is one frame, so is its answer; p2p frames and bounds them. Questions and
// answers are JSON objects in one spelling, without white space or unknown fields,
// except for those of OpReconcile, OpLog and OpCosign, which packages
// ledger/reconcile and ledger/witness specify, and the answers of OpHead, OpGrowth,
// OpBlob, OpInfo, OpChunks, OpReadme, OpDocument and OpEvidence, which are the entry, its growth (package
// ledger/reconcile), the blob, the info dictionary, the list, the document and the evidence themselves.
//
//	releases  {"infohash":"2f72…"}                      → {"releases":[PROVED,…]}
//	release   {"author":"bafk…","repo":"app","tag":"1"} → {"releases":[PROVED]}
//	reconcile request frame                             → answer frame: the heads that differ here
//	log       question for entries of logs              → parts of them
//	head      {"author":"bafk…"}                        → PROVED: the newest entry of a log
//	growth    {"author":"bafk…","from":3,"to":7}        → how the log grew from one size to another
//	frozen    {"after":"bafk…"}                         → {"authors":["bafk…",…]}: whose logs are frozen here
//	evidence  {"author":"bafk…"}                        → what proves that it broke the rules, as it is gossiped
//	add-checkpoint request                              → answer of a witness
//	blob      {"digest":"sha256:…"}                     → the bytes, at most MaxDirectBlob
//	info      {"infohash":"2f72…"}                      → the info dictionary of an image torrent
//	layer     {"digest":"sha256:…"}                     → {"infohash":"92d8…","size":1048576}: the torrent of a blob
//	chunks    {"digest":"sha256:…"}                     → its chunks, if it is a layer that is not compressed (package chunks)
//	keep      {"infohash":"2f72…","author":"bafk…"}     → {"new":true}: this node holds the image, or will from now on
//	site      {"proof":"q83v…","site":"office"}         → {"proof":"3q2+…"}: both know the secret of one site; site may be empty
//	view      {"of":"pulls","limit":20}                 → {"name":"ci-3","pulls":[…]}: what a member of the site did; fields may be added
//	recent    {"ref":"quay.io/org/app:1","age":810000}  → {"root":DESCRIPTOR,"age":40}: the registry's answer, younger than so many ms; fields may be added
//	permit    {"name":"quay.io/org/app","digest":"sha256:…","age":40} → {}: the registry gives a member of the site this manifest; fields may be added
//	preheat   {"id":"5f3c","image":"quay.io/org/app:1.0"} → {"state":"running","done":40,"total":90}: fetch it, member, and how far are you? fields may be added
//	signed    {"digest":"sha256:…"}                     → {"signatures":[…]}: who signed an image of another registry
//	copy      {"proof":"q83v…","signs":true}            → the same of the node asked: both have the key of one author
//	readme    {"image":"sha256:…","author":"bafk…","digest":"sha256:…"} → the README that the author signed for the image, if it has that digest
//	document  the same                                  → the same for other kinds of documents, which may be longer
//	time      nothing                                   → milliseconds since 1970, in decimal
//
// PROVED is a proved entry as package ledger specifies it: complete in itself.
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
	OpTag       = "tag"     // what a member of the site knows of a tag
	OpRecent    = "recent"  // what a tag is that a member of the site follows
	OpView      = "view"    // what a member of the site did
	OpSeek      = "seek"    // a blob that somebody on the same site may have
	OpSite      = "site"    // whether both know the secret of one site
	OpPermit    = "permit"  // what a registry gives to the login of a member of the site
	OpPreheat   = "preheat" // an image that a member of the site is to have soon
	OpSigned    = "signed"
	OpCopy      = "copy" // whether both run with one author's key
	OpReadme    = "readme"
	OpDocument  = "document"
	OpChunks    = "chunks"
)

const (
	// MaxReleases bounds how many releases of one image are asked for and told.
	MaxReleases = 16
	// MaxPage bounds the leaves that are read at once for people, in bytes.
	MaxPage = 2 << 20
	// MaxResponse bounds every answer but blobs.
	MaxResponse = 4 << 20
	// MaxDirectBlob bounds a blob that travels in one answer: documents and
	// torrent maps.
	MaxDirectBlob = image.MaxManifest
	// MaxDirectLayer is the size up to which layers and configs travel in one
	// answer too: a torrent would cost more round trips than bytes.
	MaxDirectLayer = 64 << 10
)

// ReleasesRequest asks for every release that is known for an infohash.
type ReleasesRequest struct {
	Infohash string `json:"infohash"`
}

// InfoRequest asks for the info dictionary of a held image's torrent.
type InfoRequest struct {
	Infohash string `json:"infohash"`
}

// ReleaseRequest asks for the latest release under a name.
type ReleaseRequest struct {
	Author string `json:"author"`
	Repo   string `json:"repo"`
	Tag    string `json:"tag"`
}

// ReleasesResponse has proved releases.
type ReleasesResponse struct {
	Releases []json.RawMessage `json:"releases"`
}

// FrozenRequest asks for authors whose logs are frozen, in order, after one.
type FrozenRequest struct {
	After string `json:"after"`
}

// FrozenResponse has author ids, sorted.
type FrozenResponse struct {
	Authors []string `json:"authors"`
}

// EvidenceRequest asks for what froze a log.
type EvidenceRequest struct {
	Author string `json:"author"`
}

// HeadRequest asks for the newest entry of a log, proved.
type HeadRequest struct {
	Author string `json:"author"`
}

// GrowthRequest asks for proof that a log grew from one size to another.
type GrowthRequest struct {
	Author string `json:"author"`
	From   uint64 `json:"from"`
	To     uint64 `json:"to"`
}

// SameKeyProof proves to a peer that this node has the key of its author, as package logs
// specifies.
type SameKeyProof struct {
	Proof string `json:"proof"`
	Signs bool   `json:"signs"` // and that it signs with it
}

// BlobRequest asks for a small blob.
type BlobRequest struct {
	Digest digest.Digest `json:"digest"`
}

// DecodeStrict reads exactly what encode writes of v.
func DecodeStrict(b []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(b))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	if !bytes.Equal(Encode(v), b) {
		return fmt.Errorf("%w: not the one spelling of it", errdefs.ErrMalformed)
	}
	return nil
}

// Encode spells a question or an answer in the one way that DecodeStrict takes.
func Encode(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false) // or what is proven would be spelled otherwise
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
		return nil, fmt.Errorf("%w: %d releases in one answer", errdefs.ErrMalformed, len(a.Releases))
	}
	out := make([]*ledger.Proved, 0, len(a.Releases))
	for _, raw := range a.Releases {
		p, err := ledger.DecodeProved(raw)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
		}
		out = append(out, p)
	}
	return out, nil
}

// DecodeFrozen wants authors in ascending order, after the given one.
func DecodeFrozen(b []byte, after string) ([]ledger.AuthorID, error) {
	var a FrozenResponse
	if err := DecodeStrict(b, &a); err != nil {
		return nil, err
	}
	if len(a.Authors) > MaxFrozen {
		return nil, fmt.Errorf("%w: %d authors in one answer", errdefs.ErrMalformed, len(a.Authors))
	}
	out := make([]ledger.AuthorID, len(a.Authors))
	for i, s := range a.Authors {
		id, err := ledger.ParseAuthorID(s)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
		}
		if s <= after {
			return nil, fmt.Errorf("%w: authors out of order", errdefs.ErrMalformed)
		}
		out[i], after = id, s
	}
	return out, nil
}

// InfohashKey is the DHT key of an image's holders.
func InfohashKey(ih metainfo.Infohash) []byte { return []byte("/image/" + ih.String()) }

// FetchersKey is the DHT key of those who fetch the image torrent from ordinary
// clients, to give to one another what they get.
func FetchersKey(ih metainfo.Infohash) []byte { return []byte("/fetchers/" + ih.String()) }

// BlobKey is the DHT key of a blob's holders.
func BlobKey(d digest.Digest) []byte { return []byte("/blob/" + d.String()) }

// LogKey is the DHT key of those who hold an author's log.
func LogKey(a ledger.AuthorID) []byte { return []byte("/log/" + string(a)) }

// OpinionKey is the DHT key of the record of what an author says of an image: an endorsement, or
// how it ran. The author alone can write it.
func OpinionKey(ih metainfo.Infohash, a ledger.AuthorID) string {
	return "/opinion/" + ih.String() + "/" + string(a)
}

// RecordKey is the DHT key of the record by which an author says that it
// released the image: single writer, validated by ValidRecord.
func RecordKey(ih metainfo.Infohash, a ledger.AuthorID) string {
	return "/release/" + ih.String() + "/" + string(a)
}
