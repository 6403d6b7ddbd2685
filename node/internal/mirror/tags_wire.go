package mirror

import (
	"fmt"
	"time"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// MaxTagResponse is the maximum size of a member's response to a tag request, in bytes.
const MaxTagResponse = 4 << 10

// maxAge is the largest age that is accepted in tag requests and responses.
const maxAge = 10 * 365 * 24 * time.Hour

// tagRequest asks a member for its cached record of a tag. With Refresh, the member first tries the registry briefly.
type tagRequest struct {
	Ref     string `json:"ref"` // HOST/REPO:TAG
	Refresh bool   `json:"ask,omitempty"`
}

type tagResponse struct {
	Root *image.Descriptor `json:"root"` // null if the tag is not cached
	Age  int64             `json:"age"`  // in milliseconds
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

// decodeTagResponse decodes a tagResponse. root is empty if the member has no record of the tag.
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
