package transport

import (
	"archive/tar"
	"context"
	"fmt"
	"io"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/strictjson"
	"github.com/dockchains/dockchain/node/api"
)

// ImageIDs returns the possible Docker IDs of the images in an uncompressed archive: the config digests and, for the
// containerd image store, the digests in index.json. It returns api.ErrIncompleteImage if Docker left out an image's
// blobs.
func ImageIDs(ctx context.Context, r io.Reader) (all []string, err error) {
	l := &relay{tar: tar.NewWriter(io.Discard), buffer: make([]byte, copyBuffer), documents: map[string][]byte{}}
	if err := l.copy(ctx, r); err != nil {
		return nil, fmt.Errorf("reading archive: %w", err)
	}
	if b, ok := l.documents[archiveFile]; ok {
		items, err := parseArchive(b)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", archiveFile, err)
		}
		for _, it := range items {
			if _, ok := l.files[it.Config]; !ok {
				return nil, fmt.Errorf("%.100q is missing: %w", it.Config, api.ErrIncompleteImage)
			}
			if d := it.configDigest(); d != "" {
				all = append(all, d.String())
			}
		}
	}
	if b, ok := l.documents[indexFile]; ok {
		var index ocispec.Index
		if err := strictjson.Unmarshal(b, &index); err != nil {
			return nil, fmt.Errorf("reading %s: %w: %w", indexFile, api.ErrBadArchive, err)
		}
		for _, d := range index.Manifests {
			all = append(all, d.Digest.String())
		}
	}
	return all, nil
}
