package images

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// Importer reads an image into the blob store and returns its root.
type Importer func(ctx context.Context, ref string, req PublishRequest, report func(item string, done, total int64)) (image.Descriptor, error)

// PublishRequest asks to release an image under a name of this node's author.
type PublishRequest struct {
	// Source names the image to take, skopeo style: "debian:12" or
	// "docker-daemon:debian:12" (Docker Engine), "oci:DIR[:REF]",
	// "docker-archive:FILE[:NAME]", "oci-archive:FILE[:NAME]",
	// "docker://HOST/REPO:TAG" or
	// "blobs:DIGEST" (already in the blob store). Paths are absolute.
	Source      string            `json:"source"`
	As          string            `json:"as"`                 // the reference under which it is released: "me/repo:tag"
	Platform    string            `json:"platform,omitempty"` // publishes only this platform of an index
	Title       string            `json:"title,omitempty"`
	Description string            `json:"description,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	// Readme is a Markdown document about the image, of at most 64 KiB, which is signed too.
	Readme string `json:"readme,omitempty"`
	// Insecure allows plain HTTP and unverified TLS for a docker:// source.
	Insecure bool `json:"insecure,omitempty"`
	// FromPrivate publishes all layers, also those known only from another, private network.
	FromPrivate bool `json:"from_private,omitempty"`
	// PrivateLayers allows only these such layers: their digests, separated by commas.
	PrivateLayers string `json:"private_layers,omitempty"`
	// Pushed is the repository to which a "blobs:" source was pushed, "me/NAME", if it is not the one
	// in As. Whatever refers to the image there is published too.
	Pushed string `json:"pushed,omitempty"`
	// Attach takes from an Importer what the source has beside the image, for each manifest
	// that something refers to. What it names is in the blob store.
	Attach func(subject digest.Digest, a Attached) `json:"-"`
	authorlog.Way
}

// Published is the result of a publish.
type Published struct {
	Ref    string `json:"ref"`    // me/repo:tag
	Digest string `json:"digest"` // of the image's root document
	Author string `json:"author"`
	Magnet string `json:"magnet"`
	Size   int64  `json:"size"`   // bytes of the OCI layout, the magnet link's xl
	Layers int    `json:"layers"` // number of distinct layers
	Beside
	Update
	Entry   uint64                     `json:"entry"`             // index of the release in the author's log
	Existed bool                       `json:"existed,omitempty"` // the log already said exactly this, and nothing was added
	Readme  *authorlog.AttestedContent `json:"readme,omitempty"`  // the README that was signed with it
	// Proposal is a proposal for others to sign. The image is announced once it is in the log.
	Proposal string `json:"proposal,omitempty"`
	// QuotaWarning says that your log is close to the quota that other nodes give it.
	QuotaWarning string `json:"quota_warning,omitempty"`
	// Guests says how people without a node get it, if the node has a door for them.
	Guests *ForGuests `json:"guests,omitempty"`
}

// ForGuests is how people without a node get an image.
type ForGuests struct {
	Image    string `json:"image"`              // its name for docker pull
	Page     string `json:"page"`               // the URL of its page
	Password bool   `json:"password,omitempty"` // both need a login
}

// Update is what it costs those who have the last release.
type Update struct {
	// ToUpdate are bytes of the image that users of the last release still need, before compression.
	// 0: nobody has another release, or it would have taken too long to find out.
	ToUpdate int64 `json:"to_update,omitempty"`
}

// Beside is what belongs to an image and is not in it.
type Beside struct {
	// Foreign is the number of layers left out, because their maker allows nobody else to distribute
	// them. Clients get them from the addresses in the manifest.
	Foreign int `json:"foreign,omitempty"`
	// Referrers is the number of signatures, SBOMs and attestations that were pushed here and are
	// published with it, including those of its platforms and of each other.
	Referrers int `json:"referrers,omitempty"`
}
