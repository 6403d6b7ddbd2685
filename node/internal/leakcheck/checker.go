package leakcheck

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/members"
	"github.com/dockchains/dockchain/node/internal/retention"
	"github.com/dockchains/dockchain/node/upstream"
)

// Registries reports who can pull from a registry. [upstream.Client] implements it.
type Registries interface {
	IsInner(context.Context, upstream.Ref) bool
	HasLogin(upstream.Ref) bool
	IsOpen(context.Context, upstream.Ref) (bool, error)
}

// A Checker checks images before they are published in an open network.
type Checker struct {
	// Dir contains the data directories of the secondary networks.
	Dir string
	// Blobs is the blob store of the open network.
	Blobs *blobs.Store
	// EachImage calls a function for each local image of the open network.
	EachImage  func(context.Context, func(retention.ImageHere)) error
	Registries Registries
}

// Check returns [errdefs.ErrFromPrivate] if the image has a layer known only from a private network.
func (c Checker) Check(ctx context.Context, root digest.Digest) error {
	entries, err := os.ReadDir(c.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	layers := members.LayersOf(root, c.Blobs.Path)
	var public map[digest.Digest]bool
	for _, e := range entries {
		network, ok := strings.CutSuffix(e.Name(), layersSuffix)
		if !ok {
			continue
		}
		file, err := members.OpenLayerFile(filepath.Join(c.Dir, e.Name()))
		if err != nil {
			return err
		}
		if public == nil && slices.ContainsFunc(layers, file.Has) {
			if public, err = c.publicLayers(ctx); err != nil {
				return err
			}
		}
		for i, l := range layers {
			if file.Has(l) && !public[l.Digest] && !public[l.DiffID] {
				return fmt.Errorf("%w: layer %d, %s, is known here only from %s",
					errdefs.ErrFromPrivate, i+1, l.Digest, network)
			}
		}
	}
	return nil
}

// publicLayers returns the digests and diff IDs of the layers of local releases and of public registry images.
func (c Checker) publicLayers(ctx context.Context) (map[digest.Digest]bool, error) {
	public := map[digest.Digest]bool{}
	err := c.EachImage(ctx, func(img retention.ImageHere) {
		ref, err := upstream.ParseRef(img.Ref)
		if img.Magnet == "" && (err != nil || !c.isPublicImage(ctx, ref, img.Digest)) {
			return
		}
		for _, l := range members.LayersOf(digest.Digest(img.Digest), c.Blobs.Path) {
			public[l.Digest], public[l.DiffID] = true, true
		}
	})
	return public, err
}

// isPublicImage reports whether anyone on the internet can pull the image.
func (c Checker) isPublicImage(ctx context.Context, ref upstream.Ref, root string) bool {
	if c.Registries.IsInner(ctx, ref) {
		return false
	}
	if !c.Registries.HasLogin(ref) {
		return true
	}
	ref.Tag, ref.Digest = "", digest.Digest(root)
	open, err := c.Registries.IsOpen(ctx, ref)
	return open && err == nil
}
