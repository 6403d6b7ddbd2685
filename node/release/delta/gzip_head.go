package delta

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"math"
	"slices"

	"github.com/dockchains/dockchain/node/image"
)

// Sketches take a while, during which the link is idle. A download in that time would waste bytes of most updates.
// So it starts only if the layer's size and first file names suggest that no base fits. The sketches still decide.
const (
	// headSize bytes of the new layer are compared with baseHeadSize bytes of each base.
	headSize, baseHeadSize = 16 << 10, 128 << 10
	// The wait is not worth these bytes below minHeadLayer bytes, or below minHeadRate bytes per second.
	minHeadLayer, minHeadRate = 8 << 20, 3 << 20
	// similarSize is the relative difference up to which two sizes suggest related layers.
	similarSize = 0.03
	// maxUnpackedHead limits the work that a head can cause.
	maxUnpackedHead = 2 << 20
)

// isWorthHead reports whether to ask for the head of a layer with that size.
func isWorthHead(size int64, rate float64, bases []image.TorrentBlob) bool {
	return size >= minHeadLayer && rate >= minHeadRate && !slices.ContainsFunc(bases, func(b image.TorrentBlob) bool {
		return math.Abs(float64(b.Size-size)) <= similarSize*float64(size)
	})
}

// looksUnrelated reports whether head has files, and no base begins with any of them.
func (u *Updater) looksUnrelated(ctx context.Context, head []byte, bases []image.TorrentBlob) bool {
	names := fileNames(bytes.NewReader(head))
	return len(names) > 0 && !slices.ContainsFunc(bases, func(b image.TorrentBlob) bool {
		f, err := u.deps.Gates.OpenReusable(ctx, b.Digest)
		if err != nil {
			return false
		}
		defer f.Close()
		for name := range fileNames(io.LimitReader(f, baseHeadSize)) {
			if names[name] {
				return true
			}
		}
		return false
	})
}

// fileNames returns the names of the files with content at the start of a gzip layer.
func fileNames(head io.Reader) map[string]bool {
	unpacked, err := gzip.NewReader(head)
	if err != nil {
		return nil
	}
	names := map[string]bool{}
	for files := tar.NewReader(io.LimitReader(unpacked, maxUnpackedHead)); ; {
		h, err := files.Next()
		if err != nil {
			return names
		}
		if h.Size > 0 {
			names[h.Name] = true
		}
	}
}
