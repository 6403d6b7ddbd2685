package image

import (
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lazyregexp"
)

// ReferrersTag returns the tag of the index that lists d's referrers in registries without the referrers API:
// "sha256-<hex>", with at most 64 hex digits
// (https://github.com/opencontainers/distribution-spec/blob/v1.1.0/spec.md#referrers-tag-schema).
func ReferrersTag(d digest.Digest) string {
	alg, hex, _ := strings.Cut(d.String(), ":")
	return alg + "-" + hex[:min(len(hex), 64)]
}

var attachmentTagRegexp = lazyregexp.New(`^sha(256|512)-[0-9a-f]{64}(\.(sig|att|sbom))?$`)

// IsBesideTag reports whether tag is a referrers tag or a cosign tag (.sig, .att, .sbom), rather than an image's tag.
func IsBesideTag(tag string) bool {
	return strings.HasPrefix(tag, "sha") && attachmentTagRegexp().MatchString(tag)
}
