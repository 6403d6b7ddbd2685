package registry

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// ownReleases answers questions about the releases of this node's author. A name is a repository such as "me/app".
type ownReleases interface {
	// ReleasedAs returns the image of a tag's newest release in the local log, or "". isValid is false if it is revoked.
	ReleasedAs(ctx context.Context, name, tag string) (_ digest.Digest, isValid bool, _ error)
	// CheckRelease returns an error if the local log shows that the image root can never be released there.
	CheckRelease(ctx context.Context, name string, root digest.Digest) error
	// TagRevocation returns why the tag's newest release is revoked, or "" if it is valid or not of the image root.
	TagRevocation(ctx context.Context, name, tag string, root digest.Digest) (string, error)
	// Revocation returns why the releases that have the manifest d are revoked, or "" if one is valid or there is none.
	Revocation(ctx context.Context, name string, d digest.Digest) (string, error)
	// ConvertedFrom returns the released indexes that list the same manifests as index, under another media type.
	ConvertedFrom(ctx context.Context, name string, index *image.Document) ([]digest.Digest, error)
	// IsDigestRevoked reports whether the digest d itself is revoked.
	IsDigestRevoked(d digest.Digest) bool
	// IsPart reports whether the blob d is in a valid release whose manifests are here, in a repository for which match
	// is true. match gets names without their author.
	IsPart(ctx context.Context, d digest.Digest, match func(repo string) bool) bool
	// KeeperHas asks the author's keeper for the manifest d. It reports false if there is no answer.
	KeeperHas(ctx context.Context, d digest.Digest) bool
}
