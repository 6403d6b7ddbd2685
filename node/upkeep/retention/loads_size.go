package retention

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"runtime"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// defaultUnpackRatio is about how much larger a layer becomes when it is unpacked.
const defaultUnpackRatio = 3

// layersOf lists the layers of image root for this machine's platform.
func (l *Loads) layersOf(ctx context.Context, root digest.Digest) ([]api.LoadLayer, error) {
	manifest, err := manifestFor(ctx, l.deps.Content, root, "linux/"+runtime.GOARCH)
	if err != nil {
		return nil, err
	}
	b, err := l.deps.Content.ReadBlob(manifest, image.MaxManifest)
	if err != nil {
		return nil, err
	}
	doc, err := image.Parse("", b)
	if err != nil || doc.Config == nil {
		return nil, err
	}
	if b, err = l.deps.Content.ReadBlob(doc.Config.Digest, image.MaxManifest); err != nil {
		return nil, err
	}
	var config struct {
		RootFS struct {
			DiffIDs []string `json:"diff_ids"`
		} `json:"rootfs"`
	}
	if err := json.Unmarshal(b, &config); err != nil {
		return nil, fmt.Errorf("reading the configuration of the image: %w", err)
	}
	if len(config.RootFS.DiffIDs) != len(doc.Layers) {
		return nil, nil // let Docker report the invalid image
	}
	all := make([]api.LoadLayer, len(doc.Layers))
	for i, d := range doc.Layers {
		f, err := l.deps.Blobs.Open(d.Digest)
		if err != nil {
			return nil, err
		}
		all[i] = api.LoadLayer{DiffID: config.RootFS.DiffIDs[i], Size: d.Size, Unpacked: unpackedSize(f, d.Size)}
		_ = f.Close() // read-only
	}
	return all, nil
}

// unpackedSize estimates a layer's uncompressed size without decompressing it, which would cost as much as the load. A
// gzip file ends with that size modulo 4 GiB (RFC 1952). But if the file consists of several gzip members, the number
// covers only the last one. So if it is implausibly small, and for zstd, the estimate uses defaultUnpackRatio.
func unpackedSize(f io.ReaderAt, size int64) int64 {
	var head, tail [4]byte
	if _, err := f.ReadAt(head[:], 0); err != nil {
		return size
	}
	if bytes.Equal(head[:], []byte{0x28, 0xb5, 0x2f, 0xfd}) { // zstd
		return defaultUnpackRatio * size
	}
	if _, err := f.ReadAt(tail[:], size-4); err != nil || !bytes.HasPrefix(head[:], []byte{0x1f, 0x8b}) {
		return size
	}
	n, least := int64(binary.LittleEndian.Uint32(tail[:])), size-size/100-100
	for n < least && defaultUnpackRatio*size >= 1<<32 {
		n += 1 << 32
	}
	if n < least {
		return defaultUnpackRatio * size
	}
	return n
}
