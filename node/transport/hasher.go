package transport

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// maxStored limits the bytes that a Hasher keeps in its temporary directory, mostly manifests and configs.
const maxStored = 256 << 20

// Hasher implements Blobs for verifying an image without storing it. It hashes every blob, and also the decompressed
// content of layers. It keeps only JSON documents and the first bytes of layers, in a temporary directory.
type Hasher struct {
	dir string

	mu     sync.Mutex
	blobs  map[digest.Digest]hashedBlob
	stored int64
}

type hashedBlob struct {
	size      int64
	diffID    digest.Digest // digest of the decompressed content
	diffIDErr error         // why diffID could not be computed
}

// NewHasher returns an empty Hasher, which the caller must close.
func NewHasher() (*Hasher, error) {
	dir, err := os.MkdirTemp("", "dockchain-verify-")
	if err != nil {
		return nil, fmt.Errorf("creating a temporary directory for manifests: %w", err)
	}
	return &Hasher{dir: dir, blobs: map[digest.Digest]hashedBlob{}}, nil
}

// Close removes the temporary directory.
func (h *Hasher) Close() error { return os.RemoveAll(h.dir) }

func (h *Hasher) get(d digest.Digest) (hashedBlob, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	b, ok := h.blobs[d]
	return b, ok
}

// Stat returns the size of a blob that was hashed.
func (h *Hasher) Stat(d digest.Digest) (int64, error) {
	b, ok := h.get(d)
	if !ok {
		return 0, fmt.Errorf("%s was not hashed: %w", d, os.ErrNotExist)
	}
	return b.size, nil
}

// Open opens the part of blob d that was kept after hashing: all of a manifest or config, but only enough of a layer
// to detect its compression.
func (h *Hasher) Open(d digest.Digest) (*os.File, error) {
	if _, err := h.Stat(d); err != nil {
		return nil, err
	}
	return os.Open(h.path(d))
}

func (h *Hasher) path(d digest.Digest) string {
	return filepath.Join(h.dir, d.Algorithm().String()+"-"+d.Encoded())
}

// Put implements Blobs. It returns api.ErrCorruptFile if the content does not match d or size.
func (h *Hasher) Put(ctx context.Context, d digest.Digest, size int64, r io.Reader) error {
	if b, ok := h.get(d); ok && (size < 0 || size == b.size) {
		return nil
	}
	got, n, err := h.Ingest(ctx, d.Algorithm(), r)
	switch {
	case err != nil:
		return err
	case got != d:
		return fmt.Errorf("%w: it hashes to %s", api.ErrCorruptFile, got)
	case size >= 0 && n != size:
		return fmt.Errorf("%w: it has %d bytes, not %d", api.ErrCorruptFile, n, size)
	}
	return nil
}

// Ingest implements Blobs.
func (h *Hasher) Ingest(ctx context.Context, alg digest.Algorithm, r io.Reader) (digest.Digest, int64, error) {
	br := bufio.NewReaderSize(r, copyBuffer)
	head, err := br.Peek(tarBlock)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", 0, err
	}
	keep := bytes.Clone(head)
	hash := alg.Digester()
	n := int64(0)
	if bytes.HasPrefix(bytes.TrimLeft(head, " \t\r\n"), []byte("{")) {
		if keep, err = io.ReadAll(io.LimitReader(br, image.MaxManifest)); err != nil {
			return "", 0, err
		}
		n = int64(len(keep))
		_, _ = hash.Hash().Write(keep) // never fails
	}
	out := hashedBlob{}
	rest, err := int64(0), error(nil)
	if c := sniff(head); c == uncompressed {
		rest, err = copyAll(hash.Hash(), br)
	} else {
		rest, out.diffID, out.diffIDErr, err = hashBoth(ctx, hash.Hash(), br, c)
	}
	if err != nil {
		return "", 0, err
	}
	d := hash.Digest()
	out.size = n + rest
	if out.diffID == "" && out.diffIDErr == nil {
		out.diffID = d
	}
	return d, out.size, h.save(d, out, keep)
}

func (h *Hasher) save(d digest.Digest, b hashedBlob, content []byte) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.blobs[d]; known {
		return nil
	}
	if h.stored += int64(len(content)); h.stored > maxStored {
		return fmt.Errorf("documents of more than %d bytes: %w", int64(maxStored), image.ErrTooLarge)
	}
	if err := os.WriteFile(h.path(d), content, 0o600); err != nil {
		return err
	}
	h.blobs[d] = b
	return nil
}

// hashBoth copies r to the hash w. It returns the number of bytes copied and, as plain, the digest of the decompressed
// content. A decompression error is returned as bad, and a copy error as err.
func hashBoth(ctx context.Context, w io.Writer, r io.Reader, c compression) (n int64, plain digest.Digest, bad, err error) {
	pr, pw := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		plain, bad = hashUncompressed(ctx, pr, c)
		_, _ = copyAll(io.Discard, pr) // drain the pipe, so that w gets the rest
	}()
	n, err = copyAll(io.MultiWriter(w, pw), r)
	pw.CloseWithError(err) // nil means EOF
	<-done
	return n, plain, bad, err
}

func hashUncompressed(ctx context.Context, r io.Reader, c compression) (digest.Digest, error) {
	plain, err := decompress(r, c, freeLayerExpansion, maxLayerExpansion)
	if err != nil {
		return "", err
	}
	defer plain.Close()
	hash := digest.SHA256.Digester()
	if _, err := copyAll(hash.Hash(), (&meter{}).reader(ctx, "", -1, plain)); err != nil {
		return "", err
	}
	return hash.Digest(), nil
}
