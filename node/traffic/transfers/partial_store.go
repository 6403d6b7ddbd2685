package transfers

import (
	"errors"
	"slices"

	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// A PartialStore is the [blobfetch.Store] that writes a blob's partial file, and shows its progress to the readers of a
// [PartialBlob].
type PartialStore struct {
	file  *blobfetch.File
	blob  *PartialBlob
	blobs *blobs.Store
	ahead *blobs.Ahead
}

// OpenStore opens b's partial file, and returns what it has. isUntrusted means that an earlier version has written
// neighbours' bytes to it. The caller holds b's BlobLock, and must call Commit or Close.
func (b *PartialBlob) OpenStore(store *blobs.Store, isUntrusted bool) (*PartialStore, blobfetch.Progress, error) {
	f, saved, err := blobfetch.OpenFile(store.Partial(b.digest), b.size)
	if err != nil {
		return nil, saved, err
	}
	if isUntrusted {
		if saved.Trusted, err = nil, f.Save(); err != nil {
			return nil, saved, errors.Join(err, f.Close(false))
		}
	}
	if shown := b.stored(); len(saved.Have.Missing(shown.Have...)) > 0 {
		b.Restart()
	} else {
		saved.Trusted, saved.Provisional = saved.Trusted.With(shown.Trusted...), shown.Provisional
	}
	b.setStored(saved)
	return &PartialStore{f, b, store, store.Ahead(b.digest)}, saved, nil
}

// ReadAt implements [blobfetch.Store].
func (s *PartialStore) ReadAt(b []byte, off int64) (int, error) { return s.file.ReadAt(b, off) }

// Write implements [blobfetch.Store].
func (s *PartialStore) Write(b []byte, off int64, now blobfetch.Progress) error {
	if err := s.file.Write(b, off, now); err != nil {
		return err
	}
	if !s.blobs.FitsUnsynced(s.blob.size) { // Commit will have to sync it
		s.ahead.Reached(now.Have.Len())
	}
	s.blob.setStored(now)
	return nil
}

// Discard implements [blobfetch.Store]. Readers continue if all that they could see is kept.
func (s *PartialStore) Discard(keep blobfetch.Set) error {
	err := errors.Join(s.ahead.End(), s.file.Discard(keep))
	s.ahead = s.blobs.Ahead(s.blob.digest)
	s.blob.restart(err == nil && slices.Equal(keep, s.blob.stored().Trusted))
	if err == nil {
		s.blob.setStored(blobfetch.Progress{Have: keep, Trusted: keep})
	}
	return err
}

// Demand implements [blobfetch.Store]. It knows only the readers.
func (s *PartialStore) Demand() (d blobfetch.Demand) {
	s.blob.mu.Lock()
	defer s.blob.mu.Unlock()
	for c, r := range s.blob.readers {
		if r.Len() > 0 {
			d.Readers = append(d.Readers, r...)
		}
		if c.follows.Load() {
			d.Followers = append(d.Followers, r...)
		}
	}
	for _, r := range s.blob.urgent {
		d.Urgent = append(d.Urgent, r.want)
	}
	return d
}

// Wake implements [blobfetch.Store].
func (s *PartialStore) Wake() <-chan struct{} { return s.blob.newReader }

// Close keeps the file for a later download.
func (s *PartialStore) Close() error { return errors.Join(s.file.Close(false), s.ahead.End()) }

// Commit moves the file into the blob store, where it is synced later. The caller must have verified its digest.
func (s *PartialStore) Commit() error {
	b := s.blob
	b.SetVerified(b.size)
	if err := errors.Join(s.file.Close(true), s.ahead.End()); err != nil {
		return err
	}
	return s.blobs.AdoptUnsynced(b.digest, b.size)
}
