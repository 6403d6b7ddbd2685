package seed

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Anyone can sign a release that lists the digest of a private blob. So a release opens a stored blob only if the blob
// is public, or if the author has shown that they have its bytes. The proof is the blob's infohash in the torrent map,
// which cannot be computed from the digest.

// ReleaseGate returns a gate to the stored blobs of an unverified release, whose torrent map has the blobs listed.
func (g *Gates) ReleaseGate(listed []image.TorrentBlob) *access.Gate {
	byDigest := make(map[digest.Digest]image.TorrentBlob, len(listed))
	for _, b := range listed {
		byDigest[b.Digest] = b
	}
	return g.GateTo(func(ctx context.Context, d digest.Digest) bool {
		b, ok := byDigest[d]
		return g.IsPublic(ctx, d) || (ok && g.matchesStored(ctx, b))
	})
}

// GateOf is [Gates.ReleaseGate] for a release whose torrent map may be missing.
func (g *Gates) GateOf(r *ledger.Release) *access.Gate {
	m, _ := g.deps.Content.ReadMap(r.Torrents.Digest) // without it, only public blobs open
	return g.ReleaseGate(m.Blobs)
}

// gateOfAny returns a gate to the stored blobs that any of the releases proves.
func (g *Gates) gateOfAny(releases []*ledger.Release) *access.Gate {
	gates := []*access.Gate{g.GateTo(g.IsPublic)}
	for _, r := range releases {
		gates = append(gates, g.GateOf(r))
	}
	return g.GateTo(func(ctx context.Context, d digest.Digest) bool {
		return slices.ContainsFunc(gates, func(gate *access.Gate) bool { return gate.Allows(ctx, self, "", d) })
	})
}

// OriginGate returns a gate to the stored blobs that came with the image root from a registry, or that one of its
// releases proves. It reports false if root came from neither a registry nor a release.
func (g *Gates) OriginGate(root digest.Digest) (_ *access.Gate, ok bool, _ error) {
	from := g.deps.Origins.Of(root)
	releases, err := g.releasesOf(root)
	if err != nil || len(from)+len(releases) == 0 {
		return nil, false, err
	}
	proven := g.gateOfAny(releases)
	return g.GateTo(func(ctx context.Context, d digest.Digest) bool {
		return cameAlong(from, g.deps.Origins.Of(d)) || proven.Allows(ctx, self, "", d)
	}), true, nil
}

// cameAlong reports whether a blob came from its manifest's repository, or is open to all who can reach that.
func cameAlong(manifest, blob []access.Origin) bool {
	return slices.ContainsFunc(manifest, func(m access.Origin) bool {
		return access.Decide(access.As(access.Guest), m.Repository, blob...) == access.Allow ||
			slices.ContainsFunc(blob, func(b access.Origin) bool { return b.Repository == m.Repository })
	})
}

// releasesOf returns one release of image root for each torrent map that the local logs have for it.
func (g *Gates) releasesOf(root digest.Digest) ([]*ledger.Release, error) {
	places, err := g.deps.Store.ReleasesOfDigest(root)
	if err != nil {
		return nil, err
	}
	byMap := map[digest.Digest]*ledger.Release{}
	for _, at := range places {
		e, _, err := g.deps.Catalog.EntryAt(store.EntryAt(at))
		if err != nil {
			return nil, err
		}
		if e.Release != nil {
			byMap[e.Release.Torrents.Digest] = e.Release
		}
	}
	return slices.Collect(maps.Values(byMap)), nil
}

// ReadReleased reads the stored blob d, of at most limit bytes, if it is public or a release of image root proves it.
func (g *Gates) ReadReleased(ctx context.Context, root, d digest.Digest, limit int64) (_ []byte, err error) {
	var releases []*ledger.Release
	if !g.IsPublic(ctx, d) {
		if releases, err = g.releasesOf(root); err != nil {
			return nil, err
		}
	}
	return g.deps.Content.ReadBehind(ctx, g.gateOfAny(releases), self, d, limit)
}

// matchesStored reports whether b has the size and infohash of the stored blob with its digest.
func (g *Gates) matchesStored(ctx context.Context, b image.TorrentBlob) bool {
	inMemory := g.deps.Content.InOverflow(b.Digest)
	if size, err := g.deps.Blobs.Stat(b.Digest); !inMemory && (err != nil || size != b.Size) {
		return false
	}
	if b.Size > peers.MaxDirectLayer && !inMemory {
		infohash, _ := g.deps.Content.layerTorrent(ctx, b.Digest, b.Size) // it counts even if it cannot be saved
		return infohash != "" && infohash == b.Infohash
	}
	// Hashing a small blob costs less than saving its torrent.
	content, err := g.deps.Content.ReadBlob(b.Digest, b.Size)
	if ok := err == nil && int64(len(content)) == b.Size; !ok || b.Size == 0 {
		return ok
	}
	_, infohash, err := metainfo.BuildLayer(ctx, b.Digest.Encoded(), b.Size, bytes.NewReader(content), nil)
	return err == nil && infohash.String() == b.Infohash
}

// IsWithheld reports whether blob d is stored, but gate does not let who read it.
func (g *Gates) IsWithheld(ctx context.Context, gate *access.Gate, who access.Requester, d digest.Digest) bool {
	isStored := func() bool { _, err := g.deps.Blobs.Stat(d); return err == nil }
	return isStored() && !gate.Allows(ctx, who, "", d) && isStored() // the proof quarantines a damaged blob
}
