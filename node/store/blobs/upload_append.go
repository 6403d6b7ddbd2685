package blobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// buffers pools the copy buffers of Append.
var buffers = sync.Pool{New: func() any { return new([chunkSize]byte) }}

// Append appends r's content to an upload and returns the new size. Unless from is -1, it must equal the current size,
// or Append returns [ErrOffset]. Data received before an error is kept and counted in the size, but running out of
// space drops the upload. wait limits the time spent waiting for another writer of the same upload.
func (u *Uploads) Append(ctx, wait context.Context, scope, id string, from int64, r io.Reader) (int64, error) {
	up, err := u.acquire(wait, scope, id)
	if err != nil {
		return 0, err
	}
	defer u.release(up)
	if size := up.size.Load(); from >= 0 && from != size {
		return size, &OffsetError{Size: size}
	}
	if err = u.append(ctx, up, r); err == nil {
		return up.size.Load(), nil
	}
	size := up.size.Load()
	if errors.Is(err, api.ErrDiskFull) || errors.Is(err, api.ErrStorageQuota) { // free the space for other writers
		size, err = 0, errors.Join(err, u.drop(up))
	}
	return size, fmt.Errorf("writing an upload: %w", err)
}

func (u *Uploads) append(ctx context.Context, up *upload, r io.Reader) (err error) {
	f, err := u.store.files.Extend(up.path, up.size.Load())
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: it was cancelled", ErrNoUpload)
	}
	if err != nil {
		return err
	}
	defer func() {
		if failed := f.Close(); failed != nil {
			// After a failed fsync, dirty pages may be lost, and a later fsync would not report it.
			err = errors.Join(err, noSpace(failed), u.drop(up))
		}
	}()
	if up.size.Load() == 0 {
		up.sum = u.store.hashes.New(up.alg)
	}
	buf := buffers.Get().(*[chunkSize]byte)
	defer buffers.Put(buf)
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		if up.gone.Load() {
			return fmt.Errorf("%w: it was cancelled", ErrNoUpload)
		}
		n, rerr := fillBuffer(r, buf[:])
		err := u.write(up, f, buf[:n])
		if full := (*fullError)(nil); errors.As(err, &full) {
			rerr, err = u.appendWhenFull(ctx, up, f, buf[:n], r, rerr)
		}
		if err != nil {
			return err
		}
		if errors.Is(rerr, io.EOF) {
			return nil
		}
		if rerr != nil {
			return rerr
		}
	}
}

// fillBuffer is like io.ReadFull, but returns r's error unchanged.
func fillBuffer(r io.Reader, buf []byte) (n int, err error) {
	for n < len(buf) && err == nil {
		var m int
		m, err = r.Read(buf[n:])
		n += m
	}
	return n, err
}

// write appends b to the upload, and counts and hashes the bytes written. It returns a fullError if the store has no
// space.
func (u *Uploads) write(up *upload, f file, b []byte) error {
	if err := u.store.acquireSpace(int64(len(b)), unknownSize); err != nil {
		return err
	}
	defer u.store.releaseSpace(int64(len(b))) // counted in u.bytes by then
	for u.bytes.Add(int64(len(b))) > u.limits.Bytes {
		u.bytes.Add(-int64(len(b)))
		if ok, err := u.evictIdle(false); err != nil {
			return err
		} else if !ok {
			return fmt.Errorf("%w: the limit for all together is %d bytes", ErrTooManyUploads, u.limits.Bytes)
		}
	}
	n, err := f.Write(b)
	if up.sum != nil {
		up.sum.Write(b[:n])
	}
	u.account(up, int64(n), int64(len(b)))
	up.lastWrite.Store(u.limits.Now().UnixNano())
	if err = noSpace(err); errors.Is(err, api.ErrDiskFull) {
		u.store.recordRefusal(minFreeBytes) // the size of the rest is unknown
	}
	return err
}

// account updates the store's disk usage after a write to up. taken is the number of bytes reserved for the write,
// which it frees. written is the number actually written, which it counts unless the upload was dropped meanwhile.
func (u *Uploads) account(up *upload, written, taken int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if up.gone.Load() {
		u.bytes.Add(-taken)
		return
	}
	up.size.Add(written)
	u.bytes.Add(written - taken)
}

// Commit stores an upload as the blob d and returns its size. If the content does not match, it drops the upload and
// returns [ErrDigestMismatch]. It waits for a concurrent writer until ctx is done.
func (u *Uploads) Commit(ctx context.Context, scope, id string, d digest.Digest) (int64, error) {
	if err := checkDigest(d); err != nil {
		return 0, err
	}
	up, err := u.acquire(ctx, scope, id)
	if err != nil {
		return 0, err
	}
	defer u.release(up)
	size := up.size.Load()
	if err := u.commit(ctx, up, d, size); err != nil {
		return 0, fmt.Errorf("storing blob %s: %w", d, err)
	}
	return size, nil
}

func (u *Uploads) commit(ctx context.Context, up *upload, d digest.Digest, size int64) error {
	got, err := up.digest(ctx, d.Algorithm())
	if err != nil {
		return err
	}
	if err := compare(got, d); err != nil {
		return errors.Join(err, u.drop(up))
	}
	if u.store.hasIntact(ctx, d, size) {
		return errors.Join(u.drop(up), u.store.syncName(d))
	}
	// A crash before the rename leaves the upload, after it a whole blob.
	if err := u.store.commitFile(up.path, d); err != nil {
		if !exists(up.path) {
			u.unregister(up)
		}
		return err
	}
	u.unregister(up)
	u.store.cacheStored(d)
	if up.sum != nil && up.alg == d.Algorithm() {
		u.store.hashes.Stored(d, up.sum)
	}
	return nil
}

// digest returns the upload's digest, from the running hash if possible and otherwise by reading the file.
func (up *upload) digest(ctx context.Context, alg digest.Algorithm) (digest.Digest, error) {
	switch {
	case up.size.Load() == 0:
		return alg.FromBytes(nil), nil
	case up.sum != nil && up.alg == alg:
		return digest.NewDigest(alg, up.sum), nil
	}
	f, err := os.Open(up.path)
	if err != nil {
		return "", err
	}
	got, _, err := hash(ctx, alg, f)
	return got, errors.Join(err, f.Close())
}

// Expect sets the expected digest algorithm of an upload that is still empty.
func (u *Uploads) Expect(ctx context.Context, scope, id string, alg digest.Algorithm) error {
	if err := checkAlgorithm(alg); err != nil {
		return err
	}
	up, err := u.acquire(ctx, scope, id)
	if err != nil {
		return err
	}
	defer u.release(up)
	if up.size.Load() == 0 {
		up.alg = alg
	}
	return nil
}
