package seed

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// stranger is the requester for peers, BitTorrent clients and users of web seeds. self is this node.
var stranger, self = access.As(access.Stranger), access.As(access.Local)

// Origins is an [access.Lookup]. It returns an origin if blob d belongs to a local image that has a valid release.
func (s *Seeder) Origins(ctx context.Context, _ string, d digest.Digest) []access.Origin {
	return s.releaseOriginIf(s.MayServeBlob(ctx, d))
}

func (s *Seeder) releaseOriginIf(ok bool) []access.Origin {
	if !ok {
		return nil
	}
	return []access.Origin{s.deps.Origins.Release()}
}

// GateTo returns a gate that treats the blobs for which isReleased returns true as parts of a release.
func (s *Seeder) GateTo(isReleased func(context.Context, digest.Digest) bool) *access.Gate {
	return access.NewGate(s.deps.Blobs, func(ctx context.Context, _ string, d digest.Digest) []access.Origin {
		return s.releaseOriginIf(isReleased(ctx, d))
	})
}

// IsPublic reports whether every node of this network can get blob d: from a valid release or a public registry.
func (s *Seeder) IsPublic(ctx context.Context, d digest.Digest) bool {
	return access.Decide(access.As(access.Guest), "", s.deps.Origins.Of(d)...) == access.Allow || s.MayServeBlob(ctx, d)
}

// isReusable reports whether chunks of layer d may be copied into a download. Peers see which chunks that saves, and
// may request them, so d must not be private.
func (s *Seeder) isReusable(ctx context.Context, d digest.Digest) bool {
	return len(s.Inventory.WithBlob(d)) > 0 || s.IsPublic(ctx, d)
}

// OpenBlob opens a blob for serving. It returns ErrNotFound unless the blob belongs to a valid release.
func (s *Seeder) OpenBlob(d digest.Digest) (*os.File, error) {
	if err := d.Validate(); err != nil {
		return nil, fmt.Errorf("%w: %w", errdefs.ErrBadRequest, err)
	}
	f, err := openFor(context.Background(), s.released, stranger)(d)
	if err != nil {
		return nil, AsNotFound(d, err)
	}
	s.deps.Blobs.CheckLater(d)
	return f, nil
}

// ServedGate returns the gate to the blobs of the local images that have a valid release.
func (s *Seeder) ServedGate() *access.Gate { return s.released }

// OpenServed opens blob d for who. It returns ErrNotFound unless [Seeder.ServedGate] lets who read it.
func (s *Seeder) OpenServed(ctx context.Context, who access.Requester, d digest.Digest) (transfers.Content, error) {
	return openFor(ctx, s.released, who).content(d)
}

// OpenReusable opens layer d if its chunks may be copied into a download.
func (s *Seeder) OpenReusable(ctx context.Context, d digest.Digest) (*os.File, error) {
	return s.reusable.Open(ctx, stranger, "", d)
}

// ReadBehind is like [Seeder.ReadBlob], but reads a stored blob only if gate lets who read it.
func (s *Seeder) ReadBehind(
	ctx context.Context, gate *access.Gate, who access.Requester, d digest.Digest, limit int64,
) ([]byte, error) {
	return s.readVerified(openFor(ctx, gate, who), d, limit)
}

// AsNotFound returns the same ErrNotFound for a missing blob and a withheld one. It leaves other errors unchanged.
func AsNotFound(d digest.Digest, err error) error {
	if errdefs.IsNotFound(err) {
		return fmt.Errorf("%w: %s", errdefs.ErrNotFound, d)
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
