package blobs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"
)

const (
	// maxTail is how many bytes of an upload are read into memory when the store is full, to learn how much space must
	// be freed. Only one upload buffers at a time.
	maxTail = 64 << 20
	// minUploadIdle is how long a non-empty upload must be idle before it can be evicted.
	minUploadIdle = time.Second
)

// appendWhenFull continues an upload after its next chunk, piece, did not fit into the store. The upload's length may
// be unknown, and evicting images for an upload that then fails would be wasteful. So it first reads up to maxTail
// bytes from r into memory. If r ends there, it frees space for just those bytes. Otherwise it also requires enough
// space for the upload to double in size. It then writes the buffered bytes to f.
//
// rerr is the error from the caller's last read of r. The result read is the error from the latest read of r, such as
// io.EOF.
func (u *Uploads) appendWhenFull(ctx context.Context, up *upload, f file, piece []byte, r io.Reader, rerr error) (read, err error) {
	select {
	case u.tail <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	defer func() { <-u.tail }()
	pieces, held := [][]byte{bytes.Clone(piece)}, int64(len(piece))
	for rerr == nil && held < maxTail {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		next, n := make([]byte, chunkSize), 0
		n, rerr = fillBuffer(r, next)
		pieces, held = append(pieces, next[:n]), held+int64(n)
	}
	need := held
	switch {
	case rerr == nil:
		need += up.size.Load()
	case !errors.Is(rerr, io.EOF):
		return rerr, rerr
	}
	if err := u.store.Fits(ctx, need); err != nil {
		return rerr, err
	}
	for _, piece := range pieces {
		if err := u.write(up, f, piece); err != nil {
			if full := (*fullError)(nil); errors.As(err, &full) { // another writer took the space
				err = full.err
			}
			return rerr, err
		}
	}
	return rerr, nil
}

// evictIdle drops the longest-idle unlocked upload, and reports whether there was one. Empty uploads are preferred if
// empty is set, and skipped otherwise.
func (u *Uploads) evictIdle(empty bool) (ok bool, err error) {
	up := u.oldest(empty)
	if up == nil {
		return false, nil
	}
	defer func() { <-up.lock }()
	return true, u.drop(up)
}

// oldest locks and returns the unlocked upload that has been idle longest, or nil if none can be evicted. Uploads
// without data are preferred if empty is set, and skipped otherwise.
func (u *Uploads) oldest(empty bool) (oldest *upload) {
	u.mu.Lock()
	defer u.mu.Unlock()
	before := u.limits.Now().Add(-minUploadIdle).UnixNano()
	goes := func(up *upload) bool { // whether to evict up rather than oldest
		if (up.size.Load() == 0) != (oldest.size.Load() == 0) {
			return up.size.Load() == 0
		}
		return up.lastWrite.Load() < oldest.lastWrite.Load()
	}
	for _, up := range u.open {
		if (up.size.Load() == 0 && !empty) || (up.size.Load() > 0 && up.lastWrite.Load() > before) || len(up.lock) > 0 {
			continue
		}
		if oldest == nil || goes(up) {
			oldest = up
		}
	}
	if oldest != nil {
		select {
		case oldest.lock <- struct{}{}:
		default: // somebody has just begun to write to it
			return nil
		}
	}
	return oldest
}
