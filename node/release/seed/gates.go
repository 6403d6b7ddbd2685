package seed

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// stranger is the requester for peers, BitTorrent clients and users of web seeds. self is this node.
var stranger, self = access.As(access.Stranger), access.As(access.Local)

// GatesDeps are the dependencies of [Gates].
type GatesDeps struct {
	Store     *store.Store
	Blobs     *blobs.Store
	Origins   *access.Origins
	Validator *authorlog.Validator
	Catalog   *authorlog.Catalog
	Inventory *Inventory
	Content   *Content
}

// Gates makes the gates to the blobs of releases.
type Gates struct {
	deps     GatesDeps
	released *access.Gate // opens the blobs of valid releases
	reusable *access.Gate // opens the layers from which downloads may copy chunks
}

// NewGates returns a Gates.
func NewGates(deps GatesDeps) *Gates {
	g := &Gates{deps: deps}
	g.released, g.reusable = g.GateTo(g.MayServeBlob), g.GateTo(g.isReusable)
	return g
}

// Origins is an [access.Lookup]. It returns an origin if blob d belongs to a local image that has a valid release.
func (g *Gates) Origins(ctx context.Context, _ string, d digest.Digest) []access.Origin {
	return g.releaseOriginIf(g.MayServeBlob(ctx, d))
}

func (g *Gates) releaseOriginIf(ok bool) []access.Origin {
	if !ok {
		return nil
	}
	return []access.Origin{g.deps.Origins.Release()}
}

// GateTo returns a gate that treats the blobs for which isReleased returns true as parts of a release.
func (g *Gates) GateTo(isReleased func(context.Context, digest.Digest) bool) *access.Gate {
	return access.NewGate(g.deps.Blobs, func(ctx context.Context, _ string, d digest.Digest) []access.Origin {
		return g.releaseOriginIf(isReleased(ctx, d))
	})
}

// IsPublic reports whether every node of this network can get blob d: from a valid release or a public registry.
func (g *Gates) IsPublic(ctx context.Context, d digest.Digest) bool {
	return access.Decide(access.As(access.Guest), "", g.deps.Origins.Of(d)...) == access.Allow || g.MayServeBlob(ctx, d)
}

// isReusable reports whether chunks of layer d may be copied into a download. Peers see which chunks that saves, and
// may request them, so d must not be private.
func (g *Gates) isReusable(ctx context.Context, d digest.Digest) bool {
	return len(g.deps.Inventory.withBlob(d)) > 0 || g.IsPublic(ctx, d)
}

// OpenBlob opens a blob for serving. It returns ErrNotFound unless the blob belongs to a valid release.
func (g *Gates) OpenBlob(d digest.Digest) (*os.File, error) {
	if err := d.Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	f, err := openFor(context.Background(), g.released, stranger)(d)
	if err != nil {
		return nil, AsNotFound(d, err)
	}
	g.deps.Blobs.CheckLater(d)
	return f, nil
}

// ServedGate returns the gate to the blobs of the local images that have a valid release.
func (g *Gates) ServedGate() *access.Gate { return g.released }

// OpenServed opens blob d for who. It returns ErrNotFound unless [Gates.ServedGate] lets who read it.
func (g *Gates) OpenServed(ctx context.Context, who access.Requester, d digest.Digest) (transfers.Content, error) {
	return openFor(ctx, g.released, who).content(d)
}

// OpenReusable opens layer d if its chunks may be copied into a download.
func (g *Gates) OpenReusable(ctx context.Context, d digest.Digest) (*os.File, error) {
	return g.reusable.Open(ctx, stranger, "", d)
}

// AsNotFound returns the same ErrNotFound for a missing blob and a withheld one. It leaves other errors unchanged.
func AsNotFound(d digest.Digest, err error) error {
	if api.IsNotFound(err) {
		return fmt.Errorf("%w: %s", api.ErrNotFound, d)
	}
	return err
}

// An opener opens stored blobs.
type opener func(digest.Digest) (*os.File, error)

// openFor returns an opener of the blobs that gate lets who read.
func openFor(ctx context.Context, gate *access.Gate, who access.Requester) opener {
	return func(d digest.Digest) (*os.File, error) { return gate.Open(ctx, who, "", d) }
}

func (open opener) content(d digest.Digest) (transfers.Content, error) {
	f, err := open(d)
	if err != nil {
		return nil, AsNotFound(d, err)
	}
	return contentOf(f)
}

func contentOf(f *os.File) (transfers.Content, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return transfers.FileContent(f, info.Size()), nil
}

// MayServeBlob reports whether blob d belongs to a local image that has a valid release.
func (g *Gates) MayServeBlob(ctx context.Context, d digest.Digest) bool {
	for _, ih := range g.deps.Inventory.withBlob(d) {
		if g.deps.Validator.MayServe(ctx, ih) {
			return true
		}
	}
	return false
}

// CountForeignLayers counts the non-distributable layers of a local image. Nodes never store these.
func (g *Gates) CountForeignLayers(ctx context.Context, m image.TorrentMap) (int, error) {
	img, err := image.Walk(ctx, RootOf(m), g.deps.Content.DocumentsBehind(g.ReleaseGate(m.Blobs)))
	if err != nil {
		return 0, err
	}
	return len(img.Foreign), nil
}
