package pulled

import (
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// SignatureResponses are what a registry has sent when the node looked for the signatures of an image. Package
// signatures saves them, and package mirror turns those of pins into cached images.
type SignatureResponses struct {
	Checked time.Time `json:"checked"`
	Origin  string    `json:"origin"` // an access.Origin, for Referrers
	// Referrers is the list of the referrers API. It is nil if the API has answered 404.
	Referrers []image.Descriptor `json:"referrers"`
	// Tags holds the digests of the fallback tag and the .sig tag. That of a missing tag is "".
	Tags  map[string]digest.Digest        `json:"tags"`
	Blobs map[digest.Digest]SignatureBlob `json:"blobs"`
	// MayHideContent means that a 404 may be wrong: a mirror gave it, or the requests lacked the node's login.
	MayHideContent bool `json:"may_hide,omitempty"`
	// These have the meaning that they have in [TagRecord].
	Alias      string `json:"alias,omitempty"`
	FromMirror bool   `json:"from_mirror,omitempty"`
	Unverified bool   `json:"unverified,omitempty"`
}

// A SignatureBlob is a manifest, an index or a payload.
type SignatureBlob struct {
	MediaType string `json:"mediaType,omitempty"` // only of a manifest or index
	Data      []byte `json:"data"`
	Origin    string `json:"origin"` // an access.Origin
}
