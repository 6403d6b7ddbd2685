package registry

import (
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// A blockChecker looks up images on the user's blocklist. The registry uses it only for pushed images, because
// other images are already checked when they are pulled.
type blockChecker interface {
	// BlockOf returns the blocklist entry that covers the named repository of an author or the image d, or nil.
	BlockOf(name string, d digest.Digest) *api.Block
	// BlockOfPart returns the blocklist entry of an image that contains blob d, or nil.
	BlockOfPart(d digest.Digest) *api.Block
}

// refuseBlocked returns an error if the pushed manifest or blob d belongs to an image on the user's blocklist. A blob
// is still served if the repository also has it in an image that is not on the list.
func (r *Registry) refuseBlocked(repo repository, d digest.Digest) error {
	b := r.Blocks.BlockOf(repo.name, d)
	part := r.Blocks.BlockOfPart(d)
	if b == nil && part != nil && !r.inUnblockedImage(repo.name, d) {
		b = part
	}
	if b == nil {
		return nil
	}
	return b.Refusal(repo.requested)
}

// inUnblockedImage reports whether blob d is part of an image that was pushed to the named repository and is not on
// the user's blocklist.
func (r *Registry) inUnblockedImage(name string, d digest.Digest) bool {
	var all []digest.Digest
	err := r.Bucket.View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, manifestKey(name, ""), "") {
			all = append(all, digest.Digest(strings.Clone(key)))
		}
		return tx.Err()
	})
	if err != nil {
		return false
	}
	// Search downwards from the manifests that belong to no blocked image.
	var next []digest.Digest
	unvisited := map[digest.Digest]bool{}
	for _, in := range all {
		switch {
		case r.Blocks.BlockOf(name, in) != nil:
		case r.Blocks.BlockOfPart(in) == nil:
			next = append(next, in)
		default:
			unvisited[in] = true
		}
	}
	for ; len(next) > 0; next = next[1:] {
		for _, below := range r.storedReferences(next[0]) {
			if below.Digest == d {
				return true
			}
			if unvisited[below.Digest] {
				delete(unvisited, below.Digest)
				next = append(next, below.Digest)
			}
		}
	}
	return false
}

// storedReferences returns the blobs that a stored manifest or index references.
func (r *Registry) storedReferences(document digest.Digest) []image.Descriptor {
	size, err := r.Blobs.Stat(document)
	if err != nil || size > image.MaxManifest {
		return nil
	}
	b, err := readDocument(manifestInfo{manifestRecord: manifestRecord{Size: size}, digest: document}, r.opener(document))
	if err != nil {
		return nil
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return nil
	}
	return references(doc)
}
