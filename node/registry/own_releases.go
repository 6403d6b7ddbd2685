package registry

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/transfers"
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

// exchangeReleases is the ownReleases of programs that run a Registry without a node.
type exchangeReleases struct{ exchange Exchange }

func (e exchangeReleases) ReleasedAs(ctx context.Context, name, tag string) (digest.Digest, bool, error) {
	if isReleased, err := e.exchange.Released(ctx, name+":"+tag); err != nil || !isReleased {
		return "", false, err
	}
	got, _ := e.exchange.Pull(ctx, transfers.PullRequest{Target: name + ":" + tag, Peek: true}) // it may be revoked
	return got.Root.Digest, got.Root.Digest != "", nil
}

func (exchangeReleases) CheckRelease(context.Context, string, digest.Digest) error { return nil }

func (exchangeReleases) TagRevocation(context.Context, string, string, digest.Digest) (string, error) {
	return "", nil
}

func (exchangeReleases) Revocation(context.Context, string, digest.Digest) (string, error) {
	return "", nil
}

func (exchangeReleases) ConvertedFrom(context.Context, string, *image.Document) ([]digest.Digest, error) {
	return nil, nil
}

func (exchangeReleases) IsDigestRevoked(digest.Digest) bool { return false }

func (exchangeReleases) IsPart(context.Context, digest.Digest, func(string) bool) bool { return false }

// KeeperHas cannot ask, so it lets the search decide.
func (exchangeReleases) KeeperHas(context.Context, digest.Digest) bool { return true }
