package api

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// MissingReleases describes your own releases that are not on this disk, as after restoring a backup without images.
type MissingReleases struct {
	Count    int      `json:"count"`
	Refs     []string `json:"refs"`                // their names, newest first, 100 at most
	AtKeeper bool     `json:"at_keeper,omitempty"` // your keeper had them all when it was last asked
}

// RevokedImage is an image on this node that its author revoked.
type RevokedImage struct {
	Ref    string `json:"ref"`
	Digest string `json:"digest"`
	Reason string `json:"reason"` // why it was revoked, as a sentence fragment
}

// ImagesRequest selects a page of the local images.
//
// See [Client.Images]. The zero value selects the 100 largest. Set Limit and Offset for other pages, or Kind to list
// only one kind, such as "pinned".
type ImagesRequest struct {
	Kind   string `query:"kind=KIND"`     // list only images of this kind, such as "pinned"; "" for all
	Limit  int    `query:"limit=100,lax"` // default 100, at most 1000
	Offset int    `query:"offset=0,lax"`
}

// ImageHere is an image on this node.
type ImageHere struct {
	Ref       string    `json:"ref"`              // its first name, or its digest
	Signer    string    `json:"signer,omitempty"` // who signed the release named in ref, in the format of search results
	Names     []string  `json:"names,omitempty"`  // its other names, also in other registries
	Digest    string    `json:"digest"`
	Magnet    string    `json:"magnet,omitempty"`
	Size      int64     `json:"size"` // bytes, including files that other images use too
	Kind      string    `json:"kind"`
	Pinned    bool      `json:"pinned,omitempty"`
	Used      time.Time `json:"used"`                // when it was last used
	Holders   *int      `json:"holders,omitempty"`   // number of other nodes that have the image, if counted
	Platforms []string  `json:"platforms,omitempty"` // the platforms on this node, os/arch[/variant]
	Partial   bool      `json:"partial,omitempty"`   // the image has other platforms too
	Revoked   string    `json:"revoked,omitempty"`   // why its author revoked it
	// RevokedNames are those of ref and names under which the image is revoked.
	RevokedNames []string `json:"revoked_names,omitempty"`
	// FormerNames are those of ref and names that are not revoked, but now mean another image.
	FormerNames []string `json:"former_names,omitempty"`
	// Cached is set if the image was pulled from another registry.
	Cached *Cached `json:"cached,omitempty"`
	// OnlyHere marks the current release of one of your tags, if no other node is known to hold it.
	OnlyHere bool `json:"only_here,omitempty"`
}

// KindHere is the disk usage of one kind of content. Files that several images share count once.
type KindHere struct {
	Kind   string `json:"kind"`
	Images int    `json:"images"`
	Bytes  int64  `json:"bytes"`
}

// ImagesHere is a page of local images, largest first, with the disk usage of each kind.
//
// See [Client.Images].
type ImagesHere struct {
	Total  int         `json:"total"` // number of images of the requested kind
	Bytes  int64       `json:"bytes"` // bytes of these images; without a kind, of the whole data directory
	Kinds  []KindHere  `json:"kinds"`
	Images []ImageHere `json:"images"`
	// ImageBytes is the size of all image files, as in the status; with a kind, of the files of that kind.
	ImageBytes int64 `json:"image_bytes,omitempty"`
	// Reserved is the part of the database's bytes that is only set aside, so that the node can start on a full disk.
	Reserved int64 `json:"reserved,omitempty"`
}

// Add adds bytes to the usage of kind and to the total. Use it for data other than image files.
func (h *ImagesHere) Add(kind string, bytes int64) {
	if bytes <= 0 {
		return
	}
	h.Bytes += bytes
	i := slices.IndexFunc(h.Kinds, func(k KindHere) bool { return k.Kind == kind })
	if i < 0 {
		h.Kinds = append(h.Kinds, KindHere{Kind: kind})
		i = len(h.Kinds) - 1
	}
	h.Kinds[i].Bytes += bytes
}

// RemoveRequest asks to delete an image from this node.
//
// See [Client.Remove]. Set Image to a name, digest or magnet link. Set Yes to confirm the removal of an image that you
// published, share or pinned.
type RemoveRequest struct {
	Image string // a name, digest or magnet link
	// Yes confirms the removal of an image that the user published, shares or pinned.
	Yes bool
	// DryRun only returns the names that the image would lose and keep.
	DryRun bool
}

// RemovedImage is the result of a removal.
//
// See [Client.Remove].
type RemovedImage struct {
	Ref    string   `json:"ref"`             // its name, or its digest
	Names  []string `json:"names,omitempty"` // other names that were removed with it
	Digest string   `json:"digest"`          // digest of the manifest or index
	Freed  int64    `json:"freed"`           // bytes of files that nothing else needs
	Left   []string `json:"left,omitempty"`  // names that the image still has on this node
	Notes  []string `json:"notes,omitempty"` // side effects that the user should know about
}

// Remove removes an image from the node's disk.
func (c *Client) Remove(ctx context.Context, req RemoveRequest) (RemovedImage, error) {
	if req.Image == "" {
		return RemovedImage{}, fmt.Errorf("%w: the name is empty", ErrBadRequest)
	}
	if req.DryRun {
		return call(ctx, c, RouteRemove, RemoveParams{Preview: &req.Image})
	}
	return call(ctx, c, RouteRemove, RemoveParams{Image: req.Image, Yes: req.Yes})
}

// MaxRemovals limits the images in one [RemoveAllRequest].
const MaxRemovals = 1000

// RemoveAllRequest asks to delete several images from this node.
//
// See [Client.RemoveAll].
type RemoveAllRequest struct {
	Images []string `json:"images"`        // names, digests or magnet links
	Yes    bool     `json:"yes,omitempty"` // confirms the removal of images that you published, share or pinned
}

// RemoveResult is the outcome for one image of a [RemoveAllRequest].
type RemoveResult struct {
	// Image is what was removed. With an error, it has the names that would have gone, if they are known.
	Image RemovedImage `json:"image,omitzero"`
	Error *Error       `json:"error,omitempty"` // why this removal failed
}

// RemoveAllResponseBody is the answer to a [RemoveAllRequest].
type RemoveAllResponseBody struct {
	Results []RemoveResult `json:"results"`
}

// RemoveAll removes images as if [Client.Remove] were called for each in turn. It returns the results of the first
// images, and at least one. It ends early after an image that fails with [ErrKept], and at the limits of a request.
// Call it again for the rest.
func (c *Client) RemoveAll(ctx context.Context, req RemoveAllRequest) ([]RemoveResult, error) {
	const maxEscaped = len(`\u0026`) // the most bytes that JSON needs for one byte
	size := 0
	for i, name := range req.Images {
		size += maxEscaped*len(name) + len(`"",`)
		if i == MaxRemovals || (i > 0 && size > MaxBody/2) {
			req.Images = req.Images[:i]
			break
		}
	}
	res, err := call(ctx, c, RouteRemoveAll, req)
	if err == nil && (len(res.Results) == 0 || len(res.Results) > len(req.Images)) {
		return nil, fmt.Errorf("the node returned %d results for %d images", len(res.Results), len(req.Images))
	}
	return res.Results, err
}

// Images returns a page of the local images, largest first, with totals for all of them.
func (c *Client) Images(ctx context.Context, req ImagesRequest) (ImagesHere, error) {
	return call(ctx, c, RouteImages, req)
}
