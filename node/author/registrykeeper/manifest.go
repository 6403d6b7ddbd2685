package registrykeeper

import (
	"context"
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// A manifestQuery asks for the manifest of a tag, or only for its digest.
type manifestQuery struct {
	ref           upstream.Ref
	startsWithGet bool                     // no digest can be enough, so HEAD would be wasted
	isEnough      func(digest.Digest) bool // the caller does not need the manifest with this digest
	onOther       func()                   // is called once HEAD has shown a digest that is not enough
}

// A headAnswer is the result of a HEAD request. It has neither field if the registry has omitted the digest.
type headAnswer struct {
	digest digest.Digest
	err    error
}

// readManifest returns the digest of a tag, and its manifest unless the digest is enough.
//
// It tries GET once. If that meets a limit, it does not wait: the limit may last for hours, and HEAD and blobs may
// still work.
func (c Client) readManifest(ctx context.Context, q manifestQuery) ([]byte, digest.Digest, error) {
	var head headAnswer
	if !q.startsWithGet {
		head = c.head(ctx, q)
		if head.ends(q) {
			return nil, head.digest, head.err
		}
	}
	request := "GET of the tag " + q.ref.Tag
	get := func() ([]byte, error) {
		_, manifest, err := c.sender().Manifest(upstream.Promptly(ctx), q.ref)
		isForeign := errors.Is(err, api.ErrRegistryNotFound) && response.Of(err).Form != response.JSON
		if isForeign && c.isAuthors { // a misrouted proxy must not pass for an empty registry, or she may fork her log
			return nil, fmt.Errorf("%w: its 404 is not a registry's: %v", api.ErrRegistryUnreachable, err)
		}
		return manifest, err
	}
	manifest, err := get()
	if !c.isTransient(err) {
		return withDigest(manifest, c.named(request, err))
	}

	if q.startsWithGet {
		head = c.head(ctx, q)
	}
	if head.ends(q) || errors.Is(head.err, api.ErrRegistryNotFound) || c.isTransient(head.err) {
		return nil, head.digest, head.err
	}
	if head.digest != "" {
		manifest, err := c.document(ctx, q.ref, head.digest, image.MaxManifest)
		isMissing := errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, api.ErrRegistryDenied)
		switch {
		case err == nil:
			return withDigest(manifest, nil)
		case !isMissing:
			return nil, "", fmt.Errorf("the copy of its manifest: %w", err)
		}
	}
	return withDigest(ask(ctx, c, request, get))
}

func (c Client) head(ctx context.Context, q manifestQuery) headAnswer {
	d, err := c.headOf(ctx, q.ref)
	if d != "" && !q.isEnough(d) {
		q.onOther()
	}
	return headAnswer{d, err}
}

func (c Client) headOf(ctx context.Context, ref upstream.Ref) (digest.Digest, error) {
	return ask(ctx, c, "HEAD of the tag "+ref.Tag, func() (digest.Digest, error) {
		return c.sender().HeadOrStatus(upstream.Promptly(ctx), ref)
	})
}

// ends reports whether no GET needs to follow. After an error status one does, because some servers mishandle HEAD.
func (a headAnswer) ends(q manifestQuery) bool {
	if a.err != nil {
		return response.Of(a.err).Status == 0
	}
	return a.digest != "" && q.isEnough(a.digest)
}

func withDigest(manifest []byte, err error) ([]byte, digest.Digest, error) {
	if err != nil {
		return nil, "", err
	}
	return manifest, digest.FromBytes(manifest), nil
}
