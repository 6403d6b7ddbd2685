package registry

import (
	"context"
	"net/http"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
)

// checkSupplied returns an error if the index p leads to a blob that its client has neither pushed nor may read.
//
// The push of a manifest must supply all that it lists. But an index may list a manifest that was never pushed as one:
// a released platform, or any uploaded blob. Such a blob could name a private layer of the node's cache by its digest,
// and publishing the index would release that layer.
func (r *Registry) checkSupplied(x *requestState, p push) error {
	isUnchecked := func(child image.Descriptor) bool {
		_, isPushed, _, _ := r.repositories.manifest(p.name, reference{digest: child.Digest})
		return !isPushed && (image.IsManifest(child.MediaType) || image.IsIndex(child.MediaType))
	}
	if !slices.ContainsFunc(p.document.Manifests, isUnchecked) {
		return nil
	}
	img, err := image.Walk(x.req.Context(), p.root(), r.suppliedDocuments(x, p))
	if err != nil {
		return err
	}
	for _, b := range img.Blobs {
		if !r.isSupplied(x, p, b.Digest) {
			return notPushed(b.Digest)
		}
	}
	return nil
}

// suppliedDocuments returns a getter for the manifests and configs of p that refuses those which it has not supplied.
func (r *Registry) suppliedDocuments(x *requestState, p push) image.Getter {
	return func(_ context.Context, d image.Descriptor) ([]byte, error) {
		size, err := r.Blobs.Stat(d.Digest)
		if err != nil || size != d.Size || !r.isSupplied(x, p, d.Digest) {
			return nil, notPushed(d.Digest)
		}
		return readDocument(manifestInfo{manifestRecord: manifestRecord{Size: d.Size}, digest: d.Digest}, r.opener(d.Digest))
	}
}

// isSupplied reports whether d is p itself, is in its repository, or is part of a release that the client may read.
func (r *Registry) isSupplied(x *requestState, p push, d digest.Digest) bool {
	if d == p.digest || r.isInRepository(p, d) {
		return true
	}
	c, err := r.openReleased(x, pull.Blob{Name: p.name, Digest: d, Peek: true})
	return err == nil && c.Close() == nil
}

func notPushed(d digest.Digest) *Error {
	return newError(http.StatusNotFound, "MANIFEST_BLOB_UNKNOWN",
		"the manifest refers to content that was not pushed here: "+d.String())
}
