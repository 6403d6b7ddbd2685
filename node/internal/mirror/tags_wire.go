package mirror

import (
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// MaxTagResponse is the maximum size, in bytes, of a peer's response to a request to resolve a tag.
const MaxTagResponse = 4 << 10

// maxAge is the largest value that peers may send as the time since a registry confirmed a tag.
const maxAge = 10 * 365 * 24 * time.Hour

// tagRequest asks a peer which digest it has cached for a tag. With Refresh, the peer first tries the registry
// briefly.
type tagRequest struct {
	Ref     string `json:"ref"` // the tag to resolve, as HOST/REPO:TAG
	Refresh bool   `json:"ask,omitempty"`
}

type tagResponse struct {
	Root *image.Descriptor `json:"root"` // the tag's manifest or index; null if the tag is not cached
	Age  int64             `json:"age"`  // milliseconds since the registry confirmed the tag
}

func decodeTagRequest(b []byte) (ref upstream.Ref, refresh bool, err error) {
	var q tagRequest
	if err := peers.DecodeStrict(b, &q); err != nil {
		return ref, false, err
	}
	ref, err = upstream.ParseRef(q.Ref)
	if err != nil || ref.Tag == "" {
		return ref, false, fmt.Errorf("%w: invalid tag request", errdefs.ErrMalformed)
	}
	return ref, q.Refresh, nil
}

// decodeTagResponse decodes a peer's answer about a tag. root is the manifest or index that the tag points to, and is
// empty if the peer does not know the tag. age is the time since the registry confirmed it.
func decodeTagResponse(b []byte) (root image.Descriptor, age time.Duration, err error) {
	var a tagResponse
	if err := peers.DecodeStrict(b, &a); err != nil {
		return root, 0, err
	}
	if a.Age < 0 || a.Age > maxAge.Milliseconds() {
		return root, 0, fmt.Errorf("%w: invalid age of %d ms", errdefs.ErrMalformed, a.Age)
	}
	if a.Root == nil {
		return root, 0, nil
	}
	if err := image.CheckDescriptor(*a.Root); err != nil {
		return root, 0, fmt.Errorf("%w: %w", errdefs.ErrMalformed, err)
	}
	return *a.Root, time.Duration(a.Age) * time.Millisecond, nil
}
