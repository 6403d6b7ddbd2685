package pulled

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
)

// Blocks are normally enforced when a release is verified. Upstream images have no release, so this file enforces
// blocks for them.

// BlockOf returns the blocklist entry that forbids serving blob d as name (HOST/REPO), or nil. A blob of a blocked
// image is still served if another image of that name contains it.
func (g *Index) BlockOf(name string, d digest.Digest) *api.Block {
	blocks := g.deps.Blocks
	if b := cmp.Or(blocks.OfUpstream(name), blocks.Of(d.String())); b != nil {
		return b
	}
	if b := blocks.OfBlob(d); b != nil && b.Kind == authorlog.BlockedImage && !g.isInUnblockedImage(name, d) {
		return b
	}
	return nil
}

// isInUnblockedImage reports whether blob d belongs to an image that was pulled from repository name and is not on the
// blocklist.
func (g *Index) isInUnblockedImage(name string, d digest.Digest) bool {
	r := g.lock(name)
	defer g.unlock(name, r)
	isUnblocked := func(in *pulledDocument) bool { return g.deps.Blocks.Of(in.Digest.String()) == nil }
	return slices.ContainsFunc(r.ancestors(d, isUnblocked), func(in *pulledDocument) bool {
		b := g.deps.Blocks.OfBlob(in.Digest)
		return b == nil || b.Kind != authorlog.BlockedImage
	})
}

// IsOnlyInBlocked reports whether every image that contains blob d is on the blocklist. It checks all repositories,
// because nearby nodes request blobs by digest alone.
func (g *Index) IsOnlyInBlocked(d digest.Digest) bool {
	if g.deps.Blocks.OfBlob(d) == nil || g.deps.Gates.MayServeBlob(context.Background(), d) {
		return false
	}
	names := map[string]bool{}
	err := g.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, ImageKey, "") {
			name, _, _ := strings.Cut(key, "@")
			names[name] = true
		}
		return tx.Err()
	})
	for name := range names {
		if _, has := g.Find(name, d); has && g.BlockOf(name, d) == nil {
			return false
		}
	}
	if err != nil {
		g.log.Warn("cannot read the images of other registries", "err", err)
	}
	return true
}

// CheckBlocked returns an error if the blocklist forbids serving blob d from the repository name (HOST/REPO).
func (g *Index) CheckBlocked(name string, d digest.Digest) error {
	if b := g.BlockOf(name, d); b != nil {
		return b.Refusal(name)
	}
	return nil
}
