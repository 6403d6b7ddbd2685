package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// This file has what package lazypull needs to start images of other registries before they are downloaded.

// maxArrivals is the capacity of [Puller.Arrivals].
const maxArrivals = 1024

// MembersWith returns some members that have layer d of repository name, and sends them the permit that a private layer
// needs. It fails unless the registry lets who read the layer. It tends to return the same members for all layers of
// one repository.
func (p *Puller) MembersWith(ctx context.Context, who access.Requester, name string, d digest.Digest) ([]peer.ID, error) {
	permit, err := p.authorizeLayer(ctx, who, name, d)
	if err != nil {
		return nil, err
	}
	return p.deps.Site.HoldersOf(ctx, name, d, permit), nil
}

// authorizeLayer checks that who may get layer d of repository name from members: it applies the blocklist and the
// access checks of a download. It returns the permit to send them, which is nil for a public layer. If the permit rests
// on a client's login, it also saves a consent.
func (p *Puller) authorizeLayer(
	ctx context.Context, who access.Requester, name string, d digest.Digest,
) (*site.Permit, error) {
	if err := p.deps.Pulled.CheckBlocked(name, d); err != nil {
		return nil, err
	}
	ref, err := upstream.ParseRef(name + "@" + d.String())
	if err != nil {
		return nil, err
	}
	if who, err = p.checkAccess(ctx, who, ref, access.ReadBlob); err != nil {
		return nil, err
	}
	if want, ok := p.deps.Pulled.Find(name, d); ok && (!p.HasLayer(want) || p.MayRead(ctx, who, ref, d)) {
		// An early start gets pieces of the layer, which do not say where they came from. So give up if members might
		// send them because of another permit from this node, which grants more than who has.
		t := p.termsFor(who, ref, want)
		permit, ok := t.Authorize(ctx, false, site.AllNeighbours)
		permit = permit.Confirmed(ctx)
		if ok && !p.deps.Site.HasSentOtherPermit(d, permit) {
			return permit, p.saveConsent(ref, t, permit)
		}
	}
	return nil, errors.New("no member may be asked for it")
}

// CacheBlob downloads blob d of an image that was pulled under name, and returns once the node has its own copy.
func (p *Puller) CacheBlob(ctx context.Context, who access.Requester, name string, d digest.Digest) error {
	c, err := p.OpenUpstream(ctx, who, name, d)
	if err != nil {
		return err
	}
	defer c.Close()
	if task, leave, ok := p.findDownload(d); ok {
		defer leave()
		select {
		case <-task.Done:
			return task.Err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if err := p.deps.Layers.Restore(ctx, d); err != nil {
		return err
	}
	if _, err := p.deps.Blobs.Use(d); err != nil {
		return fmt.Errorf("caching %s: %w", d, err)
	}
	return nil
}

func (p *Puller) findDownload(d digest.Digest) (_ *transfers.Task[*layerDownload], leave func(), ok bool) {
	return p.layers.Find(func(l *layerDownload) bool { return l.desc.Digest == d })
}

// Arrivals returns a channel that receives each blob whose download has started. While the channel is full, further
// blobs are dropped from it.
func (p *Puller) Arrivals() <-chan image.Descriptor { return p.arrivals }

func (p *Puller) announceArrival(d image.Descriptor) {
	select {
	case p.arrivals <- d:
	default:
	}
}

// OpenArrival opens a blob that is stored or downloading. The reader neither starts nor prolongs a download, and
// yields to clients' pulls. It returns the last byte only if the digest matches.
func (p *Puller) OpenArrival(ctx context.Context, d image.Descriptor) (io.ReadCloser, error) {
	task, leave, ok := p.findDownload(d.Digest)
	if !ok {
		f, err := p.deps.Layers.Open(d.Digest)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", api.ErrNotFound, err)
		}
		return p.deps.Transfers.PullList.Yielding(f), nil
	}
	leave()
	result := func() error { return task.Err }
	c := p.deps.Transfers.OpenPartial(ctx, d.Digest, d.Size, p.ownRead(d.Digest), task.Done, result, func() {})
	c.DisablePriority()
	return p.deps.Transfers.PullList.Yielding(c), nil
}

// ownRead returns a check that lets the node itself read blob d, whatever its origin. Never use it for a client.
func (p *Puller) ownRead(d digest.Digest) transfers.ReadCheck {
	return transfers.ReadCheck{
		Arriving: func(access.Origin) bool { return true },
		Stored:   func() (*os.File, error) { return p.deps.Layers.Open(d) },
	}
}

// BeforePieces records an origin for the partial file of d. It must succeed before an early start writes pieces to that
// file, or a download of the same digest would pass those bytes on to its clients. If isReleased is set, d is a blob of
// a release, and gets a release's origin. Otherwise d is the uncompressed tar of a cached layer, and gets the zero
// origin, which lets nobody read it.
func (p *Puller) BeforePieces(d digest.Digest, isReleased bool) error {
	if isReleased {
		return p.origins.AddToPartial(d, p.origins.Release())
	}
	return p.origins.AddToPartial(d, access.Origin{})
}
