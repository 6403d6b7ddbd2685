package api

// PublishRequest asks to release an image under a name of this node's author.
//
// See [Client.Publish]. Set Source to the image, such as "debian:12" in the Docker Engine or "oci:/absolute/dir". Set
// As to the name to publish it under, such as "me/app:1.0". Title, Description and Readme describe the image to others.
type PublishRequest struct {
	// Source names the image to publish, in skopeo's syntax: "debian:12" or "docker-daemon:debian:12" (Docker Engine),
	// "oci:DIR[:REF]", "docker-archive:FILE[:NAME]", "oci-archive:FILE[:NAME]", "docker://HOST/REPO:TAG" or
	// "blobs:DIGEST" (already in the blob store). Paths are absolute. If Docker lacks "me/NAME:TAG" or
	// "me/NAME@DIGEST", that is your release.
	Source      string            `json:"source"`
	As          string            `json:"as"`                 // the name to publish under: "me/repo:tag"
	Platform    string            `json:"platform,omitempty"` // publishes only this platform of an index
	Title       string            `json:"title,omitempty"`
	Description string            `json:"description,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	// AlsoAs lists further names, up to 32 in all. They are signed together or not at all.
	AlsoAs []string `json:"also_as,omitempty"`
	// Readme is a Markdown document about the image, of at most 64 KiB, which is signed too.
	Readme string `json:"readme,omitempty"`
	// Insecure allows plain HTTP and unverified TLS for a docker:// source.
	Insecure bool `json:"insecure,omitempty"`
	// FromPrivate allows publishing layers that are known only from another, private network.
	FromPrivate bool `json:"from_private,omitempty"`
	// PrivateLayers lists the only layers of a private network that may be published, as comma-separated digests.
	PrivateLayers string `json:"private_layers,omitempty"`
	// Pushed is the repository, "me/NAME", that a "blobs:" source was pushed to, if it differs from the one in As. The
	// image's referrers in that repository are published too.
	Pushed string `json:"pushed,omitempty"`
	// Stage is a random name. With it, the publish signs only after you have pushed its content to your keeper, a registry.
	Stage string `json:"stage,omitempty"`
	Way
}

// Published is the result of a publish.
//
// See [Client.Publish].
type Published struct {
	Ref    string `json:"ref"`    // the published name, as me/repo:tag
	Digest string `json:"digest"` // digest of the image's manifest or index
	Author string `json:"author"`
	Magnet string `json:"magnet"`
	Size   int64  `json:"size"`   // size of the image as an OCI layout, in bytes; "xl" in the magnet link
	Layers int    `json:"layers"` // number of distinct layers
	PublishedBeside
	PublishedUpdate
	Entry   uint64           `json:"entry"`             // index of the release in the author's log
	Existed bool             `json:"existed,omitempty"` // an identical release was already in the log
	Readme  *AttestedContent `json:"readme,omitempty"`  // the README that was signed with the release
	// Proposal is a proposal for others to sign. The image is announced once it is in the log.
	Proposal string `json:"proposal,omitempty"`
	// QuotaWarning says that your log is close to the quota that other nodes give it.
	QuotaWarning string `json:"quota_warning,omitempty"`
	// Keeper is the address of the keeper that has stored the release.
	Keeper string `json:"keeper,omitempty"`
	// Displaced lists the tags that the keeper no longer keeps because of this release, separated by commas. The
	// earlier image of a tag is written NAME:TAG@DIGEST.
	Displaced string `json:"displaced,omitempty"`
	// Guests describes how users without a node can pull the image, if this node serves guests.
	Guests *ForGuests `json:"guests,omitempty"`
	// Also has the releases under the further names, if there were any.
	Also *[]PublishedName `json:"also,omitempty"`
	// FromRelease is set if the source was an earlier release.
	FromRelease bool `json:"from_release,omitempty"`
	// RevokedWarning says that you had revoked a tag of this image.
	RevokedWarning string `json:"revoked_warning,omitempty"`
	// Replaced has the valid releases of other images that the names meant until now, if there were any.
	Replaced *[]ReplacedRelease `json:"replaced,omitempty"`
}

// ReplacedRelease is a release whose tag now means another image.
type ReplacedRelease struct {
	Ref    string `json:"ref"`    // as me/repo:tag
	Digest string `json:"digest"` // of the earlier image
	// LostPlatforms are the platforms in its log entry that the new image lacks.
	LostPlatforms []string `json:"lost_platforms,omitempty"`
}

// PublishedName is the release of an image under one of several names.
type PublishedName struct {
	Ref     string `json:"ref"`
	Magnet  string `json:"magnet"`
	Entry   uint64 `json:"entry"`
	Existed bool   `json:"existed,omitempty"`
}

// ForGuests describes how users without a node can pull an image.
type ForGuests struct {
	Image    string `json:"image"`              // the image's name for docker pull
	Page     string `json:"page"`               // URL of the image's web page
	Password bool   `json:"password,omitempty"` // the pull and the page require a login
}

// PublishedUpdate describes the download size for users who have the previous release.
type PublishedUpdate struct {
	// ToUpdate is the number of uncompressed bytes that users of the previous release must download. It is 0 if there
	// is no previous release, or if the estimate took too long.
	ToUpdate int64 `json:"to_update,omitempty"`
	// CompressedToUpdate is the number of those bytes that are in compressed layers. Gzip layers often cost less.
	CompressedToUpdate int64 `json:"compressed_to_update,omitempty"`
	// BytesSent is the size of the upload to your keeper.
	BytesSent int64 `json:"bytes_sent,omitempty"`
	// BytesReused is how much of the release your keeper had already.
	BytesReused int64 `json:"bytes_reused,omitempty"`
}

// PublishedBeside counts an image's external parts: non-distributable layers and referrers.
type PublishedBeside struct {
	// Foreign is the number of non-distributable layers, which were left out. Clients download them from the URLs in
	// the manifest.
	Foreign int `json:"foreign,omitempty"`
	// Referrers is the number of signatures, SBOMs and attestations published with the image, including those attached
	// to its platforms or to other referrers.
	Referrers int `json:"referrers,omitempty"`
}
