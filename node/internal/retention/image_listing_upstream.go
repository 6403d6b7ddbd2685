package retention

import (
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/kv"
)

// maxCachedIndexes bounds Collector.indexes.
const maxCachedIndexes = 4096

// listedUpstreamRoots returns the digests of the cached images of other registries, as users count them.
//
// A client pulls an index and then a platform's manifest, and each gets a record. That manifest counts as an image
// only if it has its own tag or pin.
func (gc *Collector) listedUpstreamRoots() (map[digest.Digest]bool, error) {
	type record struct {
		repo string
		root digest.Digest
	}
	roots := map[digest.Digest]bool{}
	err := gc.deps.Upstream.View(func(tx kv.Txn) error {
		var records []record
		inIndex := map[record]bool{}
		for key, b := range tx.Each(mirror.ImageKey, "") {
			rec, err := mirror.DecodeTagRecord(b)
			if err != nil {
				continue // corrupt records are not listed
			}
			repo, _, _ := strings.Cut(key, "@")
			records = append(records, record{repo, rec.Root.Digest})
			for _, d := range gc.manifestsOf(rec.Root) {
				inIndex[record{repo, d}] = true
			}
		}
		tagged := map[digest.Digest]bool{}
		for _, b := range tx.Each(mirror.TagKey, "") {
			if rec, err := mirror.DecodeTagRecord(b); err == nil {
				tagged[rec.Root.Digest] = true
			}
		}
		for _, r := range records {
			if !inIndex[r] || tagged[r.root] || gc.deps.PinState.IsPinned(r.root) {
				roots[r.root] = true
			}
		}
		return tx.Err()
	})
	return roots, err
}

// manifestsOf returns the manifests that root lists, or nil if root is not a readable index.
func (gc *Collector) manifestsOf(root image.Descriptor) []digest.Digest {
	if !image.IsIndex(root.MediaType) {
		return nil
	}
	manifests, ok := gc.indexes.Get(root.Digest)
	if ok {
		return manifests
	}
	b, err := gc.deps.Seeder.ReadBlob(root.Digest, image.MaxManifest)
	if err != nil {
		return nil
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return nil
	}
	for _, m := range doc.Manifests {
		manifests = append(manifests, m.Digest)
	}
	gc.indexes.Set(root.Digest, manifests)
	return manifests
}
