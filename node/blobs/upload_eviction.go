package blobs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"
)

const (
	// maxTail is how many bytes of an upload are held in memory while it is not known
	// whether the rest of it fits. One upload at a time may do so.
	maxTail = 64 << 20
	// minUploadIdle is how long nothing must have come for an upload that has some bytes to
	// give way to others.
	minUploadIdle = time.Second
)

// appendWhenFull goes on with an upload that has no more room, from a piece that was read
// already. A client that sends without a length does not say how much is yet to come, and
// images that make room for an upload which fails in the end go in vain. So what comes is
// held in memory first: if that is the rest, room is made for it; if it is not, for as
// much again as came so far, or not at all. Read is the error of the reader, as is rerr.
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
			if full := (*fullError)(nil); errors.As(err, &full) { // others were faster
				err = full.err
			}
			return rerr, err
		}
	}
	return rerr, nil
}

// evictIdle drops the upload that nobody writes to and to which nothing came for the
// longest. Those that are empty go first, or do not count.
func (u *Uploads) evictIdle(empty bool) (ok bool, err error) {
	up := u.oldest(empty)
	if up == nil {
		return false, nil
	}
	defer func() { <-up.lock }()
	return true, u.drop(up)
}

// oldest finds it, and takes its turn.
func (u *Uploads) oldest(empty bool) (oldest *upload) {
	u.mu.Lock()
	defer u.mu.Unlock()
	before := u.limits.Now().Add(-minUploadIdle).UnixNano()
	goes := func(up *upload) bool { // before the oldest so far
		if (up.size.Load() == 0) != (oldest.size.Load() == 0) {
			return up.size.Load() == 0
		}
		return up.lastWrite.Load() < oldest.lastWrite.Load()
	}
	for _, up := range u.open {
		if up.size.Load() == 0 && !empty || up.size.Load() > 0 && up.lastWrite.Load() > before || len(up.lock) > 0 {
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
