package node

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

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/members"
	"github.com/dockchains/dockchain/node/upstream"
)

// layersSuffix makes the name of a members.LayerFile from that of a further network's data directory.
const layersSuffix = ".layers"

// trackLayers has a further network list the layers that it sees, for the first one.
func (n *Node) trackLayers() error {
	if n.private == nil || !isSecondary(n.cfg.Home) {
		return nil
	}
	file, err := members.OpenLayerFile(filepath.Clean(n.cfg.Home) + layersSuffix)
	if err != nil {
		return err
	}
	note := func(d digest.Digest, size int64) error { return file.Record(n.blobs.Path(d), size) }
	n.blobs.OnAdded(func(d digest.Digest, size int64) {
		if err := note(d, size); err != nil {
			n.log.Warn("cannot note which layers are private; the next start does", "err", err)
		}
	})
	return n.blobs.Walk(note)
}

// checkPrivateLayers refuses an image for an open network that has a layer known only from a private one.
func (n *Node) checkPrivateLayers(ctx context.Context, root digest.Digest) error {
	entries, err := os.ReadDir(filepath.Join(n.cfg.Home, secondaryDir))
	if n.private != nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	layers := members.LayersOf(root, n.blobs.Path)
	var public map[digest.Digest]bool
	for _, e := range entries {
		network, ok := strings.CutSuffix(e.Name(), layersSuffix)
		if !ok {
			continue
		}
		file, err := members.OpenLayerFile(filepath.Join(n.cfg.Home, secondaryDir, e.Name()))
		if err != nil {
			return err
		}
		if public == nil && slices.ContainsFunc(layers, file.Has) {
			if public, err = n.publicLayers(ctx); err != nil {
				return err
			}
		}
		for i, l := range layers {
			if file.Has(l) && !public[l.Digest] && !public[l.DiffID] {
				return fmt.Errorf("%w: layer %d, %s, is known here only from %s", errdefs.ErrFromPrivate, i+1, l.Digest, network)
			}
		}
	}
	return nil
}

// publicLayers are those of the releases here, and of images from registries that are open to the world.
func (n *Node) publicLayers(ctx context.Context) (map[digest.Digest]bool, error) {
	public := map[digest.Digest]bool{}
	err := n.eachImage(ctx, func(img api.ImageHere) {
		if ref, err := upstream.ParseRef(img.Ref); img.Magnet == "" && (err != nil || !n.isPublicImage(ctx, ref, img.Digest)) {
			return
		}
		for _, l := range members.LayersOf(digest.Digest(img.Digest), n.blobs.Path) {
			public[l.Digest], public[l.DiffID] = true, true
		}
	})
	return public, err
}

func (n *Node) isPublicImage(ctx context.Context, ref upstream.Ref, root string) bool {
	if n.upstream.IsInner(ctx, ref) {
		return false
	}
	if !n.upstream.HasLogin(ref) {
		return true
	}
	ref.Tag, ref.Digest = "", digest.Digest(root)
	open, err := n.upstream.IsOpen(ctx, ref)
	return open && err == nil
}
