package mirror

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// HasBlob reports whether a blob can be served without a download, and marks it as used. On a full node, a manifest or
// index may be only in memory.
func (p *Puller) HasBlob(d image.Descriptor) bool {
	if pulled.IsDocument(d) {
		return p.deps.Content.HasDocument(d)
	}
	return p.IsStored(d)
}

// IsStored reports whether a blob is on the disk with the expected size, and marks it as used.
func (p *Puller) IsStored(d image.Descriptor) bool { return pulled.HasBlob(p.deps.Blobs, d) }

// HasLayer reports whether the node or containerd stores the cached layer d with the expected size. It marks the
// node's own copy as used.
func (p *Puller) HasLayer(d image.Descriptor) bool {
	size, err := p.deps.Layers.Use(d.Digest)
	return err == nil && size == d.Size
}

// OpenUpstream opens blob d of an image that was pulled under name. It starts a download if the blob is missing.
func (p *Puller) OpenUpstream(
	ctx context.Context, who access.Requester, name string, d digest.Digest,
) (transfers.Content, error) {
	if err := p.deps.Pulled.CheckBlocked(name, d); err != nil {
		return nil, err
	}
	want, ok := p.deps.Pulled.Find(name, d)
	if !ok {
		return nil, fmt.Errorf("%w: %s was not pulled as part of %s", api.ErrNotFound, d, name)
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	if p.isCheckedByDownload(who, ref, want) {
		who.Approved = false
		return p.joinDownload(ctx, p.newBlobReader(ctx, who, ref, want))
	}
	kind := accessKind(want)
	if who, err = p.checkAccess(ctx, who, ref, kind); err != nil {
		return nil, err
	}
	if kind == access.ReadManifest {
		return p.openDocument(ctx, who, ref, want)
	}
	return p.openBlob(ctx, who, ref, want)
}

// openDocument opens the manifest or index want of ref's repository, after downloading it if necessary.
func (p *Puller) openDocument(
	ctx context.Context, who access.Requester, ref upstream.Ref, want image.Descriptor,
) (transfers.Content, error) {
	p.AwaitRecheck(ctx, who, ref.Repository(), want.Digest, access.ReadManifest)
	if !p.HasBlob(want) || !p.MayRead(ctx, who, ref, want.Digest) {
		got, err := p.Document(ctx, who, ref)
		if err != nil {
			return nil, err
		}
		if got.Size != want.Size {
			return nil, fmt.Errorf("%w: %s has %d bytes, not %d", api.ErrUpstream, want.Digest, got.Size, want.Size)
		}
		who = p.approveStored(ctx, who, ref, access.ReadManifest)
	}
	if err := p.CheckRepository(ctx, who, ref); err != nil { // containerd also asks for a manifest as a blob
		return nil, err
	}
	if err := p.deps.Pulled.Add(ref.Name(), want); err != nil {
		return nil, err
	}
	p.proveIfMirrored(who, ref, want)
	_ = p.deps.Content.FlushDocument(ctx, want.Digest) // there may be space by now
	return p.deps.Content.OpenDocument(ctx, p.gate, who, ref.Repository(), want.Digest)
}

// openBlob opens the layer or config want of ref's repository. It starts a download if the blob is missing.
func (p *Puller) openBlob(
	ctx context.Context, who access.Requester, ref upstream.Ref, want image.Descriptor,
) (transfers.Content, error) {
	r := p.newBlobReader(ctx, who, ref, want)
	if isStored := p.HasLayer(want); isStored || p.isInContainerd(want) {
		switch f, err := p.openStored(ctx, who, ref, want); {
		case err == nil:
			p.deps.Transfers.PullList.AddDiskBytes(ctx, r.pull, want)
			return transfers.FileContent(f, want.Size), nil
		case isStored && errors.Is(err, access.ErrWithheld):
			return r, nil
		case !api.IsNotFound(err): // containerd may have just deleted it
			return nil, err
		}
	}
	return p.joinDownload(ctx, r)
}

func (p *Puller) newBlobReader(
	ctx context.Context, who access.Requester, ref upstream.Ref, want image.Descriptor,
) *blobReader {
	r := &blobReader{blobRequest: blobRequest{puller: p, who: who, ref: ref, desc: want}, ctx: ctx}
	if !transfers.IsBackground(ctx) {
		r.pull = p.deps.Transfers.PullList.BeginRead(ctx, ref.Name(), want.Digest)
		p.forecast(r.blobRequest)
	}
	return r
}

// joinDownload lets r follow the download of its blob, which it starts if necessary.
func (p *Puller) joinDownload(ctx context.Context, r *blobReader) (transfers.Content, error) {
	who, ref, want, background := r.who, r.ref, r.desc, transfers.IsBackground(ctx)
	if p.deps.Registries == nil {
		return nil, api.ErrOffline
	}
	// Each login has its own download task. The tasks take turns writing the one partial file, so if one login expires,
	// the next task continues where it stopped.
	e, leave, err := p.layers.Join(access.RequestKey(who, ref),
		func() *layerDownload {
			l := &layerDownload{blobRequest: r.blobRequest}
			l.background.Store(background)
			return l
		},
		func(ctx context.Context, e *transfers.Task[*layerDownload]) error { return e.Value.run(ctx) })
	if errors.Is(err, transfers.ErrBusy) {
		return r, nil
	}
	if err != nil {
		return nil, err
	}
	if !background {
		e.Value.background.Store(false)
	}
	if e.Value.pull != r.pull {
		p.deps.Transfers.PullList.JoinTransfer(r.pull, e.Value.pull)
	}
	check := p.readCheck(ctx, who, ref, want)
	check.MayFollow = p.deps.Site.AllowsFollowing()
	result := func() error { return e.Err }
	r.shared = p.deps.Transfers.OpenPartial(ctx, want.Digest, want.Size, check, e.Done, result, leave)
	r.isHeldUp, r.sendsFile = e.Value.isHeldUp, p.maySendFile(who)
	return r, nil
}

func (p *Puller) isInContainerd(blob image.Descriptor) bool {
	_, ok := p.deps.Layers.Committed(blob.Digest)
	return ok && blob.Size >= site.MinSampledSize
}

// readCheck returns the access check for who's reads of a blob that is still downloading. The check decides again
// whenever the origin of the arriving bytes changes, and once more when the blob is stored.
func (p *Puller) readCheck(
	ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor,
) transfers.ReadCheck {
	var last access.Origin
	var ok bool
	checkRestricted := func() (err error) {
		if !who.Approved && !who.Waived && p.deps.Restricted.Has(ref) {
			who, err = p.checkAccess(ctx, who, ref, access.ReadBlob)
		}
		return err
	}
	return transfers.ReadCheck{
		Arriving: func(o access.Origin) bool {
			if o != last {
				if err := checkRestricted(); err != nil {
					last, ok = o, false
					return false
				}
				who = p.approve(ctx, who, ref, access.ReadBlob, o)
				// Another registry could spoil the pull of a private image with wrong bytes.
				isForeign := o.Source == access.FromRegistry && o.Host() != access.HostOf(ref) &&
					p.deps.Client.expectsLogin(who, ref, blob.Digest)
				current := p.recheckArriving(ctx, who, ref.Repository(), blob.Digest, o)
				last, ok = o, !isForeign && access.Decide(who, ref.Repository(), current) == access.Allow
			}
			return ok
		},
		Stored: func() (*os.File, error) {
			if err := checkRestricted(); err != nil {
				return nil, err
			}
			return p.openStored(ctx, who, ref, blob)
		},
	}
}
