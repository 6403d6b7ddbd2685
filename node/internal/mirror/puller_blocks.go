package mirror

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/kv"
)

// Images of other registries have no release, and so no verdict that could obey a block. Their doors ask here.

// BlockOf finds the block that keeps a file from being given under a name, HOST/REPO, or nil. A part of a blocked
// image is given if another image of that name has it too.
func (p *Puller) BlockOf(name string, d digest.Digest) *authorlog.Block {
	blocks := p.Validator.Blocks
	if b := cmp.Or(blocks.OfUpstream(name), blocks.Of(d.String())); b != nil {
		return b
	}
	if b := blocks.OfBlob(d); b != nil && b.Kind == authorlog.BlockedImage && !p.isInUnblockedImage(name, d, 0) {
		return b
	}
	return nil
}

// isInUnblockedImage reports whether an image of a name has a file, and is not blocked.
func (p *Puller) isInUnblockedImage(name string, d digest.Digest, depth int) bool {
	around := p.IndexesWith(name, d)
	for _, m := range p.ManifestsWith(name, d) {
		around = append(around, m.Digest)
	}
	return depth <= image.MaxDepth && slices.ContainsFunc(around, func(in digest.Digest) bool {
		if p.Validator.Blocks.Of(in.String()) != nil {
			return false
		}
		b := p.Validator.Blocks.OfBlob(in)
		return b == nil || b.Kind != authorlog.BlockedImage || p.isInUnblockedImage(name, in, depth+1)
	})
}

// isOnlyInBlocked reports whether only blocked images have a file. Neighbours ask without a name.
func (p *Puller) isOnlyInBlocked(d digest.Digest) bool {
	if p.Validator.Blocks.OfBlob(d) == nil || p.Seeder.MayServeBlob(context.Background(), d) {
		return false
	}
	names := map[string]bool{}
	err := p.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, ImageKey, "") {
			name, _, _ := strings.Cut(key, "@")
			names[name] = true
		}
		return tx.Err()
	})
	for name := range names {
		if _, has := p.Granted(name, d); has && p.BlockOf(name, d) == nil {
			return false
		}
	}
	if err != nil {
		p.log.Warn("cannot read the images of other registries", "err", err)
	}
	return true
}

// checkBlocked is the refusal of what BlockOf finds, or nil.
func (p *Puller) checkBlocked(name string, d digest.Digest) error {
	if b := p.BlockOf(name, d); b != nil {
		return b.Refusal(name)
	}
	return nil
}
