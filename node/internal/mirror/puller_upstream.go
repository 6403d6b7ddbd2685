package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/login"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Upstream is a client for third-party registries.
type Upstream interface {
	Head(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
	Manifest(ctx context.Context, ref upstream.Ref) (image.Descriptor, []byte, error)
	Blob(ctx context.Context, ref upstream.Ref, d digest.Digest, from, to int64) (io.ReadCloser, error)
}

// IsThirdParty reports whether name belongs to an upstream registry: its first component has a dot or a port, and is
// not an author's name.
func (p *Puller) IsThirdParty(name string) bool {
	first, _, ok := strings.Cut(name, "/")
	if !ok || !upstream.IsHost(first) || strings.HasPrefix(strings.ToLower(name), "magnet:") {
		return false
	}
	owner, _ := p.deps.Catalog.OwnerOf(first)
	return owner == authorlog.OwnerNone
}

// pullUpstream resolves an upstream reference to its root manifest or index. The other blobs are downloaded when they
// are opened.
func (p *Puller) pullUpstream(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error) {
	ref, err := upstream.ParseRef(req.Target)
	if err != nil {
		return transfers.Pulled{}, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if p.deps.Upstream == nil {
		return transfers.Pulled{}, errdefs.ErrOffline
	}
	if err := p.deps.Grants.checkBlocked(ref.Name(), ref.Digest); err != nil {
		return transfers.Pulled{}, err
	}
	ctx, approval, err := p.checkAccess(ctx, ref, access.Resolve)
	if err != nil {
		return transfers.Pulled{}, err
	}
	if ref.Digest != "" {
		got, err := p.pullByDigest(ctx, ref)
		if was, ok := p.heads.find(req, ref); ok && err == nil {
			got = was.got // keeps the HEAD's stale mark visible in the pull list
		}
		return got, err
	}
	isRestricted := approval.Digest != ""
	if !req.Peek && !isRestricted {
		if got, ok := p.heads.take(req, ref); ok {
			return got, nil
		}
	}
	var got transfers.Pulled
	if isRestricted {
		got, err = p.pullApprovedTag(ctx, ref, approval)
	} else {
		got, err = p.tags.Resolve(ctx, ref)
	}
	if err != nil {
		return transfers.Pulled{}, err
	}
	if !got.Stale.IsZero() {
		p.upstreamStats.stale.Add(1)
	}
	if req.Peek {
		p.heads.add(req, ref, got)
	}
	return got, p.deps.Grants.add(ref.Name(), got.Root)
}

func (p *Puller) pullByDigest(ctx context.Context, ref upstream.Ref) (transfers.Pulled, error) {
	c, err := p.OpenUpstream(ctx, ref.Name(), ref.Digest)
	if err == nil {
		defer c.Close()
		var b []byte
		if c.Size() <= image.MaxManifest {
			b, err = io.ReadAll(c)
			if err == nil && ref.Digest.Algorithm().FromBytes(b) != ref.Digest {
				err = errdefs.ErrDamaged // storing it again replaces the file
			}
		}
		if err == nil {
			doc, perr := image.Parse("", b)
			if perr != nil {
				return transfers.Pulled{}, fmt.Errorf("%w: %s is not a manifest", errdefs.ErrNotFound, ref.Digest)
			}
			return transfers.Pulled{Root: image.Descriptor{MediaType: doc.MediaType, Digest: ref.Digest, Size: int64(len(b))}}, nil
		}
	}
	root, err := p.fetchDocument(ctx, ref)
	if err != nil {
		return transfers.Pulled{}, err
	}
	return transfers.Pulled{Root: root}, p.deps.Grants.add(ref.Name(), root)
}

// HasBlob reports whether a blob is stored with the expected size, and marks it as used.
func (p *Puller) HasBlob(d image.Descriptor) bool { return hasBlob(p.deps.Blobs, d) }

// hasLayer is like HasBlob, but also finds the cached layers that only containerd stores.
func (p *Puller) hasLayer(d image.Descriptor) bool {
	size, err := p.deps.Layers.Use(d.Digest)
	return err == nil && size == d.Size
}

// OpenUpstream opens blob d of an image that was pulled under name. It starts a download if the blob is missing.
func (p *Puller) OpenUpstream(ctx context.Context, name string, d digest.Digest) (transfers.Content, error) {
	if err := p.deps.Grants.checkBlocked(name, d); err != nil {
		return nil, err
	}
	want, ok := p.deps.Grants.Granted(name, d)
	if !ok {
		return nil, fmt.Errorf("%w: %s was not pulled as part of %s", errdefs.ErrNotFound, d, name)
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	kind := accessKind(want)
	if ctx, _, err = p.checkAccess(ctx, ref, kind); err != nil {
		return nil, err
	}
	if kind == access.ReadManifest {
		return p.openDocument(ctx, ref, want)
	}
	return p.openBlob(ctx, ref, want)
}

// openDocument opens the manifest or index want of ref's repository, after downloading it if necessary.
func (p *Puller) openDocument(ctx context.Context, ref upstream.Ref, want image.Descriptor) (transfers.Content, error) {
	if p.HasBlob(want) && p.isProven(ctx, ref) {
		p.probeVisibility(ref.Name(), want)
		return p.deps.Transfers.OpenComplete(want.Digest)
	}
	if p.deps.Upstream == nil {
		return nil, errdefs.ErrOffline
	}
	got, err := p.fetchDocument(ctx, ref)
	if err != nil {
		return nil, err
	}
	if got.Size != want.Size {
		return nil, fmt.Errorf("%w: %s has %d bytes, not %d", errdefs.ErrUpstream, want.Digest, got.Size, want.Size)
	}
	if err := p.deps.Grants.add(ref.Name(), want); err != nil {
		return nil, err
	}
	return p.deps.Transfers.OpenComplete(want.Digest)
}

// openBlob opens the layer or config want of ref's repository. It starts a download if the blob is missing.
func (p *Puller) openBlob(ctx context.Context, ref upstream.Ref, want image.Descriptor) (transfers.Content, error) {
	var o *transfers.TrackedPull
	name, d, background := ref.Name(), want.Digest, transfers.IsBackground(ctx)
	if !background {
		o = p.deps.Transfers.PullList.BeginRead(ctx, name, d)
	}
	if !p.mayUseCache(ctx, ref, want) {
		return p.openPassthrough(ctx, ref, want, 0, o), nil
	}
	if p.hasLayer(want) {
		switch f, err := p.deps.Layers.Open(d); {
		case err == nil:
			p.deps.Transfers.PullList.AddDiskBytes(o, want)
			p.probeVisibility(name, want)
			return transfers.FileContent(f, want.Size), nil
		case !errdefs.IsNotFound(err): // containerd may have just deleted it
			return nil, err
		}
	}
	if p.deps.Upstream == nil {
		return nil, errdefs.ErrOffline
	}
	// Each login has its own task. They take turns at one file, so the next continues if a login expires.
	client := login.ClientFrom(ctx)
	e, leave, err := p.layers.Join(ref.String()+client.ID(),
		func() *layerDownload {
			l := &layerDownload{puller: p, ref: ref, desc: want, pull: o}
			l.background.Store(background)
			return l
		},
		func(ctx context.Context, e *transfers.Task[*layerDownload]) error {
			return e.Value.run(login.WithClient(ctx, client))
		})
	if errors.Is(err, transfers.ErrBusy) {
		return p.openPassthrough(ctx, ref, want, 0, o), nil
	}
	if err != nil {
		return nil, err
	}
	if !background {
		e.Value.background.Store(false)
	}
	if e.Value.pull != o {
		p.deps.Transfers.PullList.JoinTransfer(o, e.Value.pull)
	}
	return &fallbackReader{
		ctx:             ctx,
		Content:         p.deps.Transfers.OpenPartial(ctx, d, want.Size, p.ownRead(d), e.Done, func() error { return e.Err }, leave),
		openPassthrough: func(off int64) *passthroughReader { return p.openPassthrough(ctx, ref, want, off, o) },
	}, nil
}
