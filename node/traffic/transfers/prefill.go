package transfers

import (
	"errors"
	"io/fs"
	"os"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

var errPartialInUse = errors.New("a download is using the partial file, or has finished it")

// A Prefill lets the reads of an early start use the partial file of a release's blob while its download is paused or
// has not begun. The swarm later verifies what they wrote, and downloads only the rest.
type Prefill struct {
	transfers *Transfers
	blob      digest.Digest
	size      int64

	mu       sync.Mutex // held while the file is in use
	present  blobfetch.Set
	isExact  bool // no download has added bytes that present lacks
	isPaused bool
}

// OpenPrefill returns the Prefill for blob d. Only one may be open for a blob.
func (t *Transfers) OpenPrefill(d digest.Digest, size int64) *Prefill {
	_, err := os.Lstat(t.deps.Blobs.Partial(d))
	p := &Prefill{transfers: t, blob: d, size: size, isExact: errors.Is(err, fs.ErrNotExist)}
	t.prefills.Store(d, p)
	return p
}

// HasPrefill reports whether an early start reads blob d.
func (t *Transfers) HasPrefill(d digest.Digest) bool {
	_, ok := t.prefills.Load(d)
	return ok
}

// Close makes downloads ignore p. The file stays.
func (p *Prefill) Close() { p.transfers.prefills.CompareAndDelete(p.blob, p) }

// AllowPrefill lets the Prefill of blob d, if it has one, use the partial file until resume is called. The caller holds
// d's BlobLock, and has claimed the file for a release. The ranges in verified are never overwritten. resume returns the
// ranges that the file lacks, or nil if the caller knows as much.
func (t *Transfers) AllowPrefill(d digest.Digest, verified blobfetch.Set) (resume func() (missing blobfetch.Set)) {
	found, ok := t.prefills.Load(d)
	if !ok {
		return func() blobfetch.Set { return nil }
	}
	p := found.(*Prefill)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isPaused, p.present = true, p.present.With(verified...)
	p.isExact = p.isExact || len(verified) > 0
	return func() blobfetch.Set {
		p.mu.Lock()
		defer p.mu.Unlock()
		wasExact := p.isExact
		p.isPaused, p.isExact = false, false
		if !wasExact || p.present.Len() == verified.Len() {
			return nil
		}
		return p.present.Missing(blobfetch.Range{To: p.size})
	}
}

// Get returns the bytes of r, if the file has them and is free. They are unverified.
func (p *Prefill) Get(r blobfetch.Range) (_ []byte, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.present.End(r.From) < r.To {
		return nil, false
	}
	b := make([]byte, r.Len())
	err := p.withFile(func(f *os.File) error {
		_, err := f.ReadAt(b, r.From)
		return err
	})
	return b, err == nil
}

// Put writes those bytes of b, which begins at off, that the file lacks. It fails unless the file is free.
func (p *Prefill) Put(b []byte, off int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.withFile(func(f *os.File) error {
		for _, r := range p.present.Missing(blobfetch.Range{From: off, To: off + int64(len(b))}) {
			if _, err := f.WriteAt(b[r.From-off:r.To-off], r.From); err != nil {
				return err
			}
			p.present = p.present.With(r)
		}
		return nil
	})
}

// withFile calls use with the partial file, if that is free. The caller holds mu.
func (p *Prefill) withFile(use func(*os.File) error) error {
	t := p.transfers
	if !p.isPaused {
		unlock, ok := t.BlobLock.TryLock(p.blob.String())
		if !ok {
			return errPartialInUse
		}
		defer unlock()
		if _, err := t.deps.Blobs.Stat(p.blob); err == nil {
			return errPartialInUse
		}
		t.PartialBlobs.restart(p.blob) // readers must not take the new bytes for those of a failed download
		if err := t.ClaimForRelease(p.blob); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(t.deps.Blobs.Partial(p.blob), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(use(f), f.Close())
}
