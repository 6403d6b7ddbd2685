package seed

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// An ImportStore is the blob store as one import sees it. A source that lists the digest of a stored private blob must
// still supply the bytes. It implements transport.Blobs.
type ImportStore struct {
	store *blobs.Store
	gates *Gates
	tars  *Tars
	lease *blobs.Lease

	mu       sync.Mutex
	supplied map[digest.Digest]bool
	borrowed map[digest.Digest]bool
}

// NewImportStore returns the store into which an import copies one image. It adds the image's blobs to lease.
func NewImportStore(store *blobs.Store, gates *Gates, tars *Tars, lease *blobs.Lease) *ImportStore {
	return &ImportStore{
		store:    store,
		gates:    gates,
		tars:     tars,
		lease:    lease,
		supplied: map[digest.Digest]bool{},
		borrowed: map[digest.Digest]bool{},
	}
}

// Put is [blobs.Store.Put], but skips r only if the stored blob is public.
func (s *ImportStore) Put(ctx context.Context, d digest.Digest, size int64, r io.Reader) error {
	s.lease.Add(d)
	source := &watchedReader{r: r}
	if err := s.store.Put(ctx, d, size, source); err != nil {
		return err
	}
	if !source.wasRead && !s.has(s.supplied, d) && !s.isPublic(ctx, d) {
		if err := s.verify(ctx, d, r); err != nil {
			return fmt.Errorf("storing blob %s: %w", d, err)
		}
	}
	s.add(s.supplied, d)
	return nil
}

// verify returns an error unless r has the content of the stored blob d.
func (s *ImportStore) verify(ctx context.Context, d digest.Digest, r io.Reader) error {
	size, err := s.store.Stat(d)
	if err != nil {
		return err
	}
	got, err := d.Algorithm().FromReader(io.LimitReader(transfers.ContextReader(ctx, r), size+1))
	if err == nil && got != d {
		return fmt.Errorf("%w: got %s", blobs.ErrDigestMismatch, got)
	}
	return err
}

// Ingest is [blobs.Store.Ingest].
func (s *ImportStore) Ingest(ctx context.Context, alg digest.Algorithm, r io.Reader) (digest.Digest, int64, error) {
	d, size, err := s.lease.Ingest(ctx, alg, r)
	if err == nil {
		s.add(s.supplied, d)
	}
	return d, size, err
}

// Open opens a blob that this import has stored.
func (s *ImportStore) Open(d digest.Digest) (*os.File, error) {
	if !s.has(s.supplied, d) {
		return nil, fmt.Errorf("%s: %w", d, access.ErrWithheld)
	}
	return s.store.Open(d)
}

// Stat is [blobs.Store.Stat]. An import uses it to compute the space that it needs.
func (s *ImportStore) Stat(d digest.Digest) (int64, error) {
	s.lease.Add(d)
	return s.store.Stat(d)
}

// Fits is [blobs.Store.Fits].
func (s *ImportStore) Fits(ctx context.Context, n int64) error { return s.store.Fits(ctx, n) }

// Borrow opens a stored blob that Docker left out of its archive. The importer must call [ImportStore.CheckBorrowed].
func (s *ImportStore) Borrow(d digest.Digest) (*os.File, error) {
	s.lease.Add(d)
	if err := s.store.Sync(d); err != nil {
		return nil, err
	}
	f, err := s.store.Open(d)
	if err == nil {
		s.add(s.borrowed, d)
	}
	return f, err
}

// CheckBorrowed returns an error if a private layer that was borrowed for image root is not the one that Docker has.
// Docker skips the download of a layer whose diff ID it knows, whatever digest the manifest lists for it.
func (s *ImportStore) CheckBorrowed(ctx context.Context, root image.Descriptor) error {
	img, err := image.Walk(ctx, root, s.Document)
	if err != nil {
		return err
	}
	for _, b := range img.Blobs {
		if err == nil && b.Role == image.RoleManifest {
			err = s.checkLayers(ctx, b.Descriptor)
		}
	}
	return err
}

func (s *ImportStore) checkLayers(ctx context.Context, manifest image.Descriptor) error {
	b, err := s.Document(ctx, manifest)
	if err != nil {
		return err
	}
	doc, err := image.Parse(manifest.MediaType, b)
	if err != nil {
		return err
	}
	var config struct{ RootFS ocispec.RootFS }
	if b, err := s.Document(ctx, *doc.Config); err == nil {
		_ = json.Unmarshal(b, &config) // without diff IDs, no layer matches
	}
	for i, l := range doc.Layers {
		if !s.has(s.borrowed, l.Digest) || s.isPublic(ctx, l.Digest) {
			continue
		}
		if ids := config.RootFS.DiffIDs; i >= len(ids) || !s.tars.HasDiffID(ctx, l.Digest, ids[i]) {
			return fmt.Errorf("%w: layer %s differs from the one in Docker", image.ErrBadManifest, l.Digest)
		}
	}
	return nil
}

// Document reads a manifest, index or config that this import has stored. It is an image.Getter.
func (s *ImportStore) Document(_ context.Context, d image.Descriptor) ([]byte, error) {
	f, err := s.Open(d.Digest)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, image.MaxManifest))
}

func (s *ImportStore) isPublic(ctx context.Context, d digest.Digest) bool {
	return s.gates.IsPublic(ctx, d)
}

func (s *ImportStore) add(set map[digest.Digest]bool, d digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	set[d] = true
}

func (s *ImportStore) has(set map[digest.Digest]bool, d digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return set[d]
}

// watchedReader records whether Read was called.
type watchedReader struct {
	r       io.Reader
	wasRead bool
}

func (w *watchedReader) Read(b []byte) (int, error) {
	w.wasRead = true
	return w.r.Read(b)
}
