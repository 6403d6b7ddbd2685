package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Invalidate has the grants read anew.
func (g *Grants) Invalidate() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.names, g.size = nil, 0
}

// Upstream is what the roads need of third-party registries.
type Upstream interface {
	Head(ctx context.Context, ref upstream.Ref) (digest.Digest, error)
	Manifest(ctx context.Context, ref upstream.Ref) (image.Descriptor, []byte, error)
	Blob(ctx context.Context, ref upstream.Ref, d digest.Digest, from, to int64) (io.ReadCloser, error)
}

// IsThirdParty reports whether a name is one in another registry: its first component
// has a dot or a port, and names no author.
func (p *Puller) IsThirdParty(name string) bool {
	first, _, ok := strings.Cut(name, "/")
	if !ok || !upstream.IsHost(first) || strings.HasPrefix(strings.ToLower(name), "magnet:") {
		return false
	}
	owner, _ := p.Catalog.OwnerOf(first)
	return owner == authorlog.OwnerNone
}

// pullUpstream finds out what a name in another registry means. Its documents and
// layers are brought when they are opened.
func (p *Puller) pullUpstream(ctx context.Context, req transfers.PullRequest) (transfers.Pulled, error) {
	ref, err := upstream.ParseRef(req.Target)
	if err != nil {
		return transfers.Pulled{}, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if p.Upstream == nil {
		return transfers.Pulled{}, errdefs.ErrOffline
	}
	if err := p.checkBlocked(ref.Name(), ref.Digest); err != nil {
		return transfers.Pulled{}, err
	}
	if ref.Digest != "" {
		got, err := p.pullByDigest(ctx, ref)
		if was, ok := p.heads.find(req, ref); ok && err == nil {
			got = was.got // that may be an old answer, and who sees the pull is to know it
		}
		return got, err
	}
	if !req.Peek {
		if got, ok := p.heads.take(req, ref); ok {
			return got, nil
		}
	}
	got, err := p.Room.Tags.Resolve(ctx, ref)
	if err != nil {
		return transfers.Pulled{}, err
	}
	if !got.Stale.IsZero() {
		p.upstreamStats.stale.Add(1)
	}
	if req.Peek {
		p.heads.add(req, ref, got)
	}
	return got, p.Grants.add(p, ref.Name(), got.Root)
}

func (p *Puller) pullByDigest(ctx context.Context, ref upstream.Ref) (transfers.Pulled, error) {
	c, err := p.OpenUpstream(ctx, ref.Name(), ref.Digest)
	if err == nil {
		defer c.Close()
		var b []byte
		if c.Size() <= image.MaxManifest {
			b, err = io.ReadAll(c)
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
	return transfers.Pulled{Root: root}, p.Grants.add(p, ref.Name(), root)
}

// HasBlob reports whether a blob is here whole.
func (p *Puller) HasBlob(d image.Descriptor) bool {
	size, err := p.Blobs.Use(d.Digest)
	return err == nil && size == d.Size
}

// OpenUpstream opens a blob of an image that was pulled by a name, and begins to
// bring it if it is not here.
func (p *Puller) OpenUpstream(ctx context.Context, name string, d digest.Digest) (transfers.Content, error) {
	if err := p.checkBlocked(name, d); err != nil {
		return nil, err
	}
	want, ok := p.Grants.find(p, name, d)
	if !ok {
		return nil, fmt.Errorf("%w: %s was not pulled as part of %s", errdefs.ErrNotFound, d, name)
	}
	var o *transfers.TrackedPull
	isDocument := image.IsManifest(want.MediaType) || image.IsIndex(want.MediaType)
	behind := transfers.IsBackground(ctx)
	if !isDocument && !behind {
		o = p.Transfers.PullList.BeginRead(ctx, name, d)
	}
	if p.HasBlob(want) {
		p.Transfers.PullList.AddDiskBytes(o, want)
		p.probeVisibility(name, want)
		return p.Transfers.OpenComplete(d)
	}
	if p.Upstream == nil {
		return nil, errdefs.ErrOffline
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	if isDocument {
		got, err := p.fetchDocument(ctx, ref)
		if err == nil && got.Size != want.Size {
			err = fmt.Errorf("%w: %s has %d bytes, not %d", errdefs.ErrUpstream, d, got.Size, want.Size)
		}
		if err == nil {
			err = p.Grants.add(p, name, want)
		}
		if err != nil {
			return nil, err
		}
		return p.Transfers.OpenComplete(d)
	}
	e, leave, err := p.layers.Join(ref.String(),
		func() *layerDownload {
			l := &layerDownload{puller: p, ref: ref, desc: want, pull: o}
			l.background.Store(behind)
			return l
		},
		func(ctx context.Context, e *transfers.Task[*layerDownload]) error { return e.Value.run(ctx) })
	if errors.Is(err, transfers.ErrBusy) {
		return p.openPassthrough(ctx, ref, want, 0, o), nil
	}
	if err != nil {
		return nil, err
	}
	if !behind {
		e.Value.background.Store(false)
	}
	if e.Value.pull != o {
		p.Transfers.PullList.JoinTransfer(o, e.Value.pull)
	}
	return &fallbackReader{
		ctx:             ctx,
		Content:         p.Transfers.OpenPartial(ctx, d, want.Size, e.Done, func() error { return e.Err }, leave),
		openPassthrough: func(off int64) *passthroughReader { return p.openPassthrough(ctx, ref, want, off, o) },
	}, nil
}

// Grants are what clients may read under names in other registries: what belongs to
// the images that were pulled by them.
type Grants struct {
	mu    sync.Mutex
	names map[string]map[digest.Digest]image.Descriptor
	size  int
}

// maxGrants bounds the blobs remembered; beyond it all are forgotten, and read from
// the documents here again.
const maxGrants = 200_000

// add lets an image be read under a name, as far as its documents are here, and
// remembers it.
func (g *Grants) add(x *Puller, name string, root image.Descriptor) error {
	x.Seeder.Touch(root.Digest)
	if err := x.recordImage(name, root); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.walk(x, g.forName(x, name), root, 0)
}

// forName gives the grants of a name. The caller holds mu.
func (g *Grants) forName(x *Puller, name string) map[digest.Digest]image.Descriptor {
	if g.names == nil || g.size > maxGrants {
		g.names, g.size = map[string]map[digest.Digest]image.Descriptor{}, 0
	}
	m, known := g.names[name]
	if !known {
		m = map[digest.Digest]image.Descriptor{}
		g.names[name] = m
		for _, root := range x.imagesOf(name) {
			if err := g.walk(x, m, root, 0); err != nil {
				x.log.Debug("image of a registry does not read", "digest", root.Digest, "err", err)
			}
		}
	}
	return m
}

// walk adds what a document lists, and what the documents here below it do.
func (g *Grants) walk(x *Puller, m map[digest.Digest]image.Descriptor, d image.Descriptor, depth int) error {
	if _, known := m[d.Digest]; !known {
		g.size++
	}
	m[d.Digest] = d
	if !image.IsManifest(d.MediaType) && !image.IsIndex(d.MediaType) || depth > image.MaxDepth || !x.HasBlob(d) {
		return nil
	}
	b, err := x.Seeder.ReadBlob(d.Digest, image.MaxManifest)
	if err != nil {
		return err
	}
	doc, err := image.Parse(d.MediaType, b)
	if err != nil {
		return err
	}
	below := append([]image.Descriptor{}, doc.Manifests...)
	if doc.Config != nil {
		below = append(below, *doc.Config)
	}
	for _, l := range doc.Layers {
		if !image.IsForeign(l.MediaType) {
			below = append(below, l)
		}
	}
	for _, c := range below {
		c = image.Descriptor{MediaType: c.MediaType, Digest: c.Digest, Size: c.Size}
		if err := g.walk(x, m, c, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// find gives the descriptor of a blob that may be read under a name.
func (g *Grants) find(x *Puller, name string, d digest.Digest) (image.Descriptor, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	want, ok := g.forName(x, name)[d]
	return want, ok
}
