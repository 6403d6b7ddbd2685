package seed

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// LayoutFile is an open file of an image's OCI layout. Digest is empty unless the file is a blob.
type LayoutFile struct {
	io.ReadSeekCloser
	Digest digest.Digest
}

// servableImage returns the complete local image with the given torrent name, if it has a valid release.
func (s *Seeder) servableImage(ctx context.Context, name string) (*LocalImage, error) {
	alg, hex, ok := strings.Cut(name, "-")
	root := digest.Digest(alg + ":" + hex)
	if !ok || image.CheckDigest(root) != nil {
		return nil, fmt.Errorf("%w: no image is called %.140q", api.ErrNotFound, name)
	}
	for _, ih := range s.deps.Inventory.WithBlob(root) {
		hold, held := s.deps.Inventory.Complete(ih)
		if !held || hold.Map.Image.Digest != root {
			continue
		}
		if s.deps.Validator.MayServe(ctx, ih) {
			return hold, nil
		}
		if err := s.deps.Validator.Rejection(ctx, ih); err != nil {
			return nil, fmt.Errorf("%w: this node does not serve the image %s: %v", api.ErrNotFound, root, err)
		}
	}
	return nil, fmt.Errorf("%w: this node does not serve the image %s", api.ErrNotFound, root)
}

// OpenLayout opens a file in the OCI layout of a seeded image. name is the torrent's name, and path is the file's path
// in the torrent.
func (s *Seeder) OpenLayout(ctx context.Context, name, path string) (LayoutFile, error) {
	hold, err := s.servableImage(ctx, name)
	if err != nil {
		return LayoutFile{}, err
	}
	for _, f := range image.LayoutFiles(imageOf(hold.Map)) {
		if strings.Join(f.Path, "/") != path {
			continue
		}
		if f.Digest == "" {
			return LayoutFile{ReadSeekCloser: memoryFile{bytes.NewReader(f.Data)}}, nil
		}
		blob, err := s.deps.Gates.ServedGate().Open(ctx, stranger, "", f.Digest)
		if err != nil {
			return LayoutFile{}, fmt.Errorf("%w: %w", api.ErrNotFound, err)
		}
		s.deps.Blobs.CheckLater(f.Digest)
		s.RecordUpload("", f.Digest)
		return LayoutFile{blob, f.Digest}, nil
	}
	return LayoutFile{}, fmt.Errorf("%w: the image has no file %.200q", api.ErrNotFound, path)
}

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

// TorrentFile returns the .torrent file of the seeded image with the given torrent name.
func (s *Seeder) TorrentFile(ctx context.Context, name string) ([]byte, error) {
	hold, err := s.servableImage(ctx, name)
	if err != nil {
		return nil, err
	}
	t, err := s.deps.Store.Torrent(hold.Record.Infohash)
	if err != nil {
		return nil, err
	}
	return metainfo.TorrentFile(t.Info, s.links.Trackers, s.links.WebSeeds), nil
}
