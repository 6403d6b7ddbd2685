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
)

// buffers are for appending, one chunk each.
var buffers = sync.Pool{New: func() any { return new([chunkSize]byte) }}

// Append writes what r yields to the end of an upload, which must be at from
// ([ErrOffset]), unless that is -1, and returns its size. What came before an
// error stays, and the size says how much that is, but for want of room: then the
// upload is gone. The wait for an upload that
// somebody else writes to ends with wait.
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
	if errors.Is(err, ErrNoSpace) || errors.Is(err, ErrQuota) { // what came would only be in the way of others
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
			// What was written may never reach the disk, and no later sync would say so.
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

// fillBuffer is io.ReadFull with the reader's own error.
func fillBuffer(r io.Reader, buf []byte) (n int, err error) {
	for n < len(buf) && err == nil {
		var m int
		m, err = r.Read(buf[n:])
		n += m
	}
	return n, err
}

// write adds a piece, and counts and hashes as much of it as was written. Where there is
// no room the error is a fullError.
func (u *Uploads) write(up *upload, f file, b []byte) error {
	if err := u.store.tryAcquireSpace(int64(len(b))); err != nil {
		return err
	}
	defer u.store.releaseSpace(int64(len(b))) // u.bytes has it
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
	if err = noSpace(err); errors.Is(err, ErrNoSpace) {
		u.store.recordRefusal(minFreeBytes) // the size of the rest is unknown
	}
	return err
}

// account settles what was taken for a piece: as much as was written, or nothing if
// the upload has gone meanwhile.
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

// Commit makes an upload the blob d, if that is what it is; otherwise it is
// dropped, and the error is [ErrDigestMismatch]. It returns the size in bytes. The
// wait for its turn ends with ctx.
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

// digest is that of all bytes of an upload: known, or by reading them.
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

// Expect says of which algorithm the digest will be of an upload that is still
// empty.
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
