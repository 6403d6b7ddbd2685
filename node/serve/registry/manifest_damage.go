package registry

import (
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	// intactTTL is how long the registry remembers that a pushed manifest and all its blobs are on disk, so that a
	// burst of HEAD requests parses the manifest only once.
	intactTTL = 100 * time.Millisecond
	// maxIntact is the capacity of the cache of pushed manifests that were recently found complete on disk.
	maxIntact = 1024
)

type repoManifest struct {
	repo   string
	digest digest.Digest
}

// needsPush reports whether the disk has lost a pushed manifest or one of its blobs. Clients such as crane and oras
// skip the whole push if the registry says that it has the manifest.
func (r *Registry) needsPush(x *requestState, m manifestInfo) bool {
	key := repoManifest{x.repo.name, m.digest}
	if at, ok := r.intact.Get(key); ok && time.Since(at) < intactTTL {
		return false
	}
	lost := r.hasLostContent(x, m, map[digest.Digest]bool{})
	if !lost {
		r.intact.Set(key, time.Now())
	}
	return lost
}

// hasLostContent reports whether the pushed manifest m is missing or corrupt on disk, or one of its blobs is missing.
// For an index, it checks the child manifests too. seen holds the manifests already visited, which are skipped.
func (r *Registry) hasLostContent(x *requestState, m manifestInfo, seen map[digest.Digest]bool) bool {
	if seen[m.digest] {
		return false
	}
	seen[m.digest] = true
	if !r.documents.TryAcquire(m.Size) {
		return false // a HEAD request does not wait for memory
	}
	defer r.documents.Release(m.Size)
	b, err := readDocument(m, r.opener(m.digest))
	if err != nil {
		return errors.Is(err, api.ErrNoBlob) || r.isDamaged(x, m.digest)
	}
	doc, err := image.Parse(m.MediaType, b)
	if err != nil {
		return false
	}
	for _, ref := range references(doc) {
		if _, err := r.Blobs.Stat(ref.Digest); !errors.Is(err, api.ErrNoBlob) {
			continue
		}
		if _, linked, _, _ := r.repositories.linked(x.repo.name, ref.Digest); linked { // else a client deleted it
			return true
		}
	}
	for _, d := range doc.Manifests {
		child, ok, _, _ := r.repositories.manifest(x.repo.name, reference{digest: d.Digest})
		if ok && r.hasLostContent(x, child, seen) {
			return true
		}
	}
	return false
}
