package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
)

// AdmitGuest checks that a guest, a client that may not use this node's logins, is requesting public content. name is
// HOST/REPO. reference is a tag, a digest, or "" for tag and referrer lists. The caller must serve the request with
// the returned context.
func (p *Puller) AdmitGuest(ctx context.Context, name, reference string) (context.Context, error) {
	if reference == "" {
		return upstream.Anonymously(ctx), nil
	}
	d, isTag := digest.Digest(reference), !strings.Contains(reference, ":")
	text := name + "@" + reference
	if isTag {
		text = name + ":" + reference
	}
	ref, err := upstream.ParseRef(text)
	if err != nil {
		return ctx, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if !isTag && p.isKnownPublic(ref.Name(), d) {
		return ctx, nil
	}
	u, ok := p.deps.Upstream.(visibilityUpstream)
	if !ok {
		return ctx, errdefs.ErrOffline
	}
	if !isTag {
		if with := p.deps.Grants.ManifestsWith(ref.Name(), d); len(with) > 0 { // d is a layer, so check its manifest
			ref.Digest = with[0].Digest
		}
	}
	open, err := u.IsOpen(ctx, ref)
	if !isTag && errors.Is(err, upstream.ErrNotFound) { // d may be a layer of a manifest that the client skipped
		isPublic := func(index digest.Digest) bool { return p.wasImagePublic(ref.Name(), index) }
		if manifest, ok := p.discoverBlob(ctx, ref.Name(), d, isPublic); ok {
			ref.Digest = manifest
			open, err = u.IsOpen(ctx, ref)
		}
	}
	switch {
	case open && err == nil:
		return ctx, nil
	case err != nil && isTag && !isTagRefusal(err) && p.wasTagPublic(ref):
		return withPublicOnly(ctx), nil // serve the cached tag while the registry is unreachable
	case err != nil:
		return ctx, errdefs.UpstreamError(err)
	}
	return ctx, fmt.Errorf("%w: %s requires a login for %s, and you may not use the logins of this node (its owner sets --logins-for)",
		errdefs.ErrUpstreamDenied, ref.Host, ref)
}

// isKnownPublic reports whether image d, or a pulled image that contains blob d, is recorded as needing no login.
func (p *Puller) isKnownPublic(name string, d digest.Digest) bool {
	open := false
	err := p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for _, root := range append(p.deps.Grants.ManifestsWith(name, d), image.Descriptor{Digest: d}) {
			b, err := tx.Get(ImageKey + name + "@" + root.Digest.String())
			if errors.Is(err, kv.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			if a, err := decodePulled(b); err == nil && a.Public != nil && *a.Public {
				open = true
			}
		}
		return nil
	})
	return open && err == nil
}

type publicOnlyKey struct{}

// withPublicOnly returns a context that restricts a pull to images known to be public. Without it, a registry that
// recovers during the pull could accept this node's login and return a private image, which the client is not allowed
// to see.
func withPublicOnly(ctx context.Context) context.Context {
	return context.WithValue(ctx, publicOnlyKey{}, true)
}

// checkPublicOnly returns an error if ctx comes from withPublicOnly and image d is not known to be public.
func (p *Puller) checkPublicOnly(ctx context.Context, name string, d digest.Digest) error {
	if ctx.Value(publicOnlyKey{}) == nil || p.wasImagePublic(name, d) {
		return nil
	}
	return fmt.Errorf("%w: cannot confirm that this image of %s is public; try again in a minute", errdefs.ErrUpstreamDenied, name)
}

// wasTagPublic reports whether the image that a tag last resolved to was available without a login.
func (p *Puller) wasTagPublic(ref upstream.Ref) bool {
	last, ok := p.tags.Cached(ref)
	return ok && p.wasImagePublic(ref.Name(), last.Root.Digest)
}

// wasImagePublic reports whether the pulled image d was available from its registry without a login.
func (p *Puller) wasImagePublic(name string, d digest.Digest) bool {
	b := []byte{}
	err := p.deps.Store.Upstream().View(func(tx kv.Txn) (err error) {
		b, err = tx.Get(ImageKey + name + "@" + d.String())
		return err
	})
	if err != nil {
		return false
	}
	a, err := decodePulled(b)
	return err == nil && p.pulled().isPublic(a)
}
