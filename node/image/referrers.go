package image

import (
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// ReferrersTag names the index of what refers to a digest, for clients of registries
// that do not answer /referrers/: "sha256-<hex>", with at most 64 letters of the digest
// (https://github.com/opencontainers/distribution-spec/blob/v1.1.0/spec.md#referrers-tag-schema).
func ReferrersTag(d digest.Digest) string {
	alg, hex, _ := strings.Cut(d.String(), ":")
	return alg + "-" + hex[:min(len(hex), 64)]
}

var attachmentTagRegexp = lazyregexp.New(`^sha(256|512)-[0-9a-f]{64}(\.(sig|att|sbom))?$`)

// IsBesideTag tells the tags of what refers to an image from those of images: an index of
// it, and what cosign tags.
func IsBesideTag(tag string) bool { return attachmentTagRegexp().MatchString(tag) }
