package pulled

import (
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// ImportedList is the annotation that marks an index as the list of referrers that were imported from a file with an
// image. The importing node stores that index under the image's fallback tag, sha256-DIGEST. Other members can find it
// there, because members exchange tags, but not answers of the referrers API.
const ImportedList = "com.github.dockchains.imported"

// The values of ImportedList. An undated list comes, in part, from another tool's layout, which may lack any attachment.
const (
	datedList   = "dated"
	undatedList = "undated"
)

// NewImportedList returns an index of referrers with the annotation [ImportedList].
func NewImportedList(referrers []image.Descriptor, isUndated bool) (image.Descriptor, []byte) {
	index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, Manifests: append([]image.Descriptor{}, referrers...)}
	index.SchemaVersion = 2
	index.Annotations = map[string]string{ImportedList: datedList}
	if isUndated {
		index.Annotations[ImportedList] = undatedList
	}
	b := peers.Encode(index)
	return image.Descriptor{MediaType: index.MediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}, b
}

// IsUndatedList reports whether doc is an imported list that may lack referrers.
func IsUndatedList(doc *image.Document) bool { return doc.Annotations[ImportedList] == undatedList }

// IsEmptyList reports whether tag, which points to root, holds only an imported list without referrers. No registry had
// such a tag, so tag lists omit it.
func IsEmptyList(tag string, root digest.Digest) bool {
	if !image.IsBesideTag(tag) {
		return false
	}
	dated, _ := NewImportedList(nil, false)
	undated, _ := NewImportedList(nil, true)
	return root == dated.Digest || root == undated.Digest
}
