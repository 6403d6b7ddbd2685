package lazypull

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/internal/blobfetch"
	"github.com/dockchains/dockchain/node/internal/images"
)

// No author has signed the pieces of an image from another registry. With Config.Site, a member of the site that has a
// layer signs them instead (claim.go).

// maxStartupDelay is how long a starting container may delay the download of its image.
const maxStartupDelay = 10 * time.Second

// applyClaims asks the members that have the given layers of p for their claims. It returns the lowest layers that can
// be mounted, and where to get them.
func (s *Starter) applyClaims(ctx context.Context, p *mountPlan, layers []*layer) ([]*layer, sources, error) {
	if !s.cfg.Site {
		return nil, sources{}, errors.New("it is from another registry, and storage.early_site is off")
	}
	if !p.trustsSite {
		return nil, sources{}, errors.New("your rules need its signatures, which count only for the whole image")
	}
	members, err := s.deps.Upstream.MembersWith(ctx, p.who, p.name, blobsOf(layers))
	if err != nil {
		return nil, sources{}, err
	}
	members = members[:min(len(members), maxHolders)]
	err = errors.New("no member of the site has it")
	for i, member := range members {
		var n int
		if n, err = s.applyClaimsOf(ctx, member, layers); n > 0 {
			return layers[:n], s.probeMembers(ctx, members[i:], p.manifest, blobsOf(layers[:n])), nil
		}
	}
	return nil, sources{}, err
}

// applyClaimsOf copies a member's claims into layers, lowest first. It returns their number, and why it stopped.
func (s *Starter) applyClaimsOf(ctx context.Context, member peer.ID, layers []*layer) (int, error) {
	stream, err := s.openStream(ctx, member)
	if err != nil {
		return 0, err
	}
	defer stream.Close()
	requests := make([]request, len(layers))
	for i, l := range layers {
		requests[i] = request{kind: opClaim, digest: l.blob()}
	}
	if err := stream.send(requests...); err != nil {
		return 0, err
	}
	for i, l := range layers {
		signed, err := stream.receive(maxClaimBytes)
		if errors.Is(err, errNotAvailable) {
			err = errors.New("no member has an index of its lowest missing layer")
		}
		if err != nil {
			return i, err
		}
		c, signer, err := decodeClaim(signed)
		if err != nil || signer != member || c.Blob != l.blob() || c.DiffID != l.diffID || c.Size > images.MaxTarSize(l.Size) {
			return i, fmt.Errorf("the claim of member %s does not match the image", member)
		}
		l.Packed, l.PackedSize = l.Digest, l.Size
		l.Digest, l.Size, l.Index, l.Pieces, l.Claim = c.DiffID.String(), c.Size, c.Index.String(), c.Pieces, signed
	}
	return len(layers), nil
}

// probeMembers returns those of members that serve the pieces of layers, in the same order.
func (s *Starter) probeMembers(ctx context.Context, members []peer.ID, manifest digest.Digest, layers []digest.Digest) (src sources) {
	ctx, cancel := context.WithTimeout(ctx, holdersTimeout)
	defer cancel()
	has, orders := make([]bool, len(members)), make([][]byte, len(members))
	var wg sync.WaitGroup
	for i, member := range members {
		wg.Go(func() { has[i], orders[i] = s.probe(ctx, member, manifest, layers) })
	}
	wg.Wait()
	for i, member := range members {
		if has[i] {
			src.holders = append(src.holders, member)
		}
		if src.order == nil {
			src.order = orders[i]
		}
	}
	return src
}

// cacheLayers downloads the pending layers of st from members or the registry. All start at once, because the client's
// token may soon expire.
func (s *Starter) cacheLayers(ctx context.Context, st *lazyFetch) error {
	s.awaitQuiet(ctx, st.pending[0].blob())
	who := s.requesterOf(st.upstream, st.state.Manifest)
	var g errgroup.Group
	for _, c := range st.pending {
		g.Go(func() error { return s.deps.Upstream.CacheBlob(ctx, who, st.upstream, c.blob()) })
	}
	return g.Wait()
}

// awaitQuiet waits, for at most maxStartupDelay, until no container is reading. A new download fills the link's buffers
// before it can be slowed down.
func (s *Starter) awaitQuiet(ctx context.Context, blob digest.Digest) {
	ctx, cancel := context.WithTimeout(ctx, maxStartupDelay)
	defer cancel()
	_, done := s.deps.ReadPriority.Acquire(ctx, blob, func() {})
	done()
}

// downloaded returns how much of c's gzip file has arrived, and when it last grew.
func (s *Starter) downloaded(c *pendingLayer) (int64, time.Time) {
	if size, err := s.deps.Blobs.Stat(c.blob()); err == nil {
		return size, time.Now()
	}
	if info, err := os.Stat(s.deps.Blobs.Partial(c.blob())); err == nil {
		return blobfetch.Saved(s.deps.Blobs.Partial(c.blob()), c.blobSize()).Len(), info.ModTime()
	}
	return 0, time.Time{}
}
