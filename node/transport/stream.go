package transport

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filetype"
	"github.com/dockchains/dockchain/node/image"
)

// maxBuffered limits the total size of the small files (configs and other metadata) that storeStream buffers until
// manifest.json shows which are needed.
const maxBuffered = 64 << 20

// storeStream reads a possibly compressed tar in one pass. Blobs and layers go straight to dst; small files stay in
// memory. Blobs of images that are not selected later stay in dst until garbage collection.
func storeStream(ctx context.Context, r io.Reader, dst Blobs, m *meter) (tarTree, error) {
	plain, _, err := Unpacked(r)
	if err != nil {
		return nil, err
	}
	defer plain.Close()
	s := &streamSink{dst: dst, m: m}
	return scanTar(ctx, plain, func(name string, h *tar.Header, tr io.Reader) (tarEntry, error) {
		if isSparse(h) {
			// Holes take no space in the archive, so they need their own limit.
			if s.holes += h.Size; s.holes > freeExpansion {
				return tarEntry{}, fmt.Errorf("sparse files of more than %d bytes: %w", freeExpansion, image.ErrTooLarge)
			}
		}
		return s.add(ctx, name, tr, h.Size)
	})
}

// Unpacked returns a reader that decompresses an archive, and reports whether it was compressed.
func Unpacked(r io.Reader) (plain io.ReadCloser, compressed bool, err error) {
	br := bufio.NewReaderSize(r, copyBuffer)
	head, err := br.Peek(filetype.HeadSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, false, err
	}
	if err := checkKind(head); err != nil {
		return nil, false, err
	}
	how := sniff(head)
	plain, err = decompress(br, how, freeExpansion, maxExpansion)
	return plain, how != uncompressed, err
}

type streamSink struct {
	dst      Blobs
	m        *meter
	buffered int64
	holes    int64 // total size of the sparse files read so far, in bytes
}

func (s *streamSink) add(ctx context.Context, name string, tr io.Reader, size int64) (tarEntry, error) {
	if d, ok := blobName(name); ok {
		r := s.m.reader(ctx, d.String(), size, tr)
		if err := s.dst.Put(ctx, d, size, r); err != nil {
			return tarEntry{}, fmt.Errorf("storing %s: %w", name, err)
		}
		r.finish()
		return s.stored(d, size), nil
	}
	if isLayerName(name) || size > image.MaxManifest {
		r := s.m.reader(ctx, name, size, tr)
		d, n, err := s.dst.Ingest(ctx, digest.SHA256, r)
		if err != nil {
			return tarEntry{}, fmt.Errorf("storing %s: %w", name, err)
		}
		r.finish()
		return s.stored(d, n), nil
	}
	if s.buffered += size; s.buffered > maxBuffered {
		return tarEntry{}, fmt.Errorf("small files of more than %d bytes%s: %w", maxBuffered, notSaved, image.ErrTooLarge)
	}
	b, err := readDocument(tr, size)
	if err != nil {
		return tarEntry{}, fmt.Errorf("reading %s: %w", name, err)
	}
	return tarEntry{size: size, content: func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(b)), nil
	}}, nil
}

func (s *streamSink) stored(d digest.Digest, size int64) tarEntry {
	return tarEntry{size: size, stored: d, content: func() (io.ReadCloser, error) { return s.dst.Open(d) }}
}

// blobName returns the digest in a path of the form blobs/<alg>/<hex>.
func blobName(name string) (digest.Digest, bool) {
	rest, ok := strings.CutPrefix(name, "blobs/")
	if !ok {
		return "", false
	}
	alg, hex, ok := strings.Cut(rest, "/")
	d := digest.Digest(alg + ":" + hex)
	return d, ok && image.CheckDigest(d) == nil
}

// isLayerName reports whether name looks like a layer file of docker save, skopeo or crane.
func isLayerName(name string) bool {
	return strings.HasSuffix(name, ".tar") || strings.HasSuffix(name, ".tar.gz")
}
