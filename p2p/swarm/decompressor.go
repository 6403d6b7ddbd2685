package swarm

import (
	"encoding/binary"
	"io"
)

// A decompressor reads a dockchain peer's stream and replaces each compressed block with a standard piece message.
// Other messages pass through, usually without a copy.
type decompressor struct {
	r     io.Reader
	codec *compressor
	// expectedLen returns the length of a pending request, or 0 if there is no such request.
	expectedLen func(requestKey) int64
	// onData is called when part of a compressed block arrives.
	onData func()
	// onSaved is called with the bytes that compression saved on a message.
	onSaved func(int64)
	// onCorrupt is called once, on the first invalid compressed message.
	onCorrupt func()

	skip  uint64       // remaining handshake or message bytes to pass through
	buf   *[]byte      // pooled buffer that holds the unprocessed input
	raw   []byte       // input not yet processed
	due   blockRequest // the block in the next zstd frame; n is 0 if it is unwanted
	frame int          // length of the next zstd frame, or 0 if none is pending
	block *[]byte      // pooled buffer that holds the unread output
	out   []byte       // output not yet read
	err   error
}

// Read implements io.Reader.
func (u *decompressor) Read(b []byte) (int, error) {
	for len(b) > 0 && u.err == nil {
		switch {
		case len(u.out) > 0:
			n := copy(b, u.out)
			if u.out = u.out[n:]; len(u.out) == 0 {
				releaseBuffer(&u.block)
			}
			return n, nil
		case u.skip > 0 && len(u.raw) > 0:
			n := copy(b[:min(uint64(len(b)), u.skip)], u.raw)
			u.skip -= uint64(n)
			u.drop(n)
			return n, nil
		case len(u.raw) == 0 && u.frame == 0:
			if n, err := u.readThrough(b); n > 0 || err != nil {
				return n, err
			}
		default:
			if err := u.next(); err != nil {
				return 0, err
			}
		}
	}
	return 0, u.err
}

// releaseBuffer returns *buf to blockBuffers and sets it to nil.
func releaseBuffer(buf **[]byte) {
	if *buf != nil {
		blockBuffers.Put(*buf)
		*buf = nil
	}
}

// readThrough reads directly into b, up to the first message that may be compressed. It moves the remainder to u.raw.
func (u *decompressor) readThrough(b []byte) (int, error) {
	n, err := u.r.Read(b[:min(len(b), compressBufferSize)])
	b = b[:n]
	at := 0
	for {
		part := min(u.skip, uint64(len(b)-at))
		u.skip -= part
		at += int(part)
		if at == len(b) {
			return at, err
		}
		length, whole, compressed := peekCompressed(b[at:])
		if !whole || compressed {
			u.ensureBuffer()
			u.raw = append(u.raw, b[at:]...)
			return at, nil // the next read repeats any error
		}
		u.skip = length
	}
}

// peekCompressed returns the length of the message at the start of b and whether it is a compressed block. whole is
// false if b is too short to decide.
func peekCompressed(b []byte) (length uint64, whole, compressed bool) {
	if len(b) < 4 {
		return 0, false, false
	}
	n := binary.BigEndian.Uint32(b)
	length = 4 + uint64(n)
	switch {
	case n < 2: // too short for an extension ID
		return length, true, false
	case len(b) == 4, b[4] == frameExtended && len(b) == 5:
		return 0, false, false
	}
	return length, true, b[4] == frameExtended && b[5] == extCompressedID
}

// ensureBuffer takes a buffer for unprocessed input from the pool, unless u already has one.
func (u *decompressor) ensureBuffer() {
	if u.buf == nil {
		u.buf = blockBuffers.Get().(*[]byte)
		u.raw = (*u.buf)[:0]
	}
}

// drop discards the first n bytes of unprocessed input, and releases the buffer if it is then empty.
func (u *decompressor) drop(n int) {
	if u.raw = u.raw[n:]; len(u.raw) == 0 {
		u.raw = nil
		releaseBuffer(&u.buf)
	}
}

// fill reads from the peer until at least n bytes of unprocessed input are buffered.
func (u *decompressor) fill(n int) error {
	u.ensureBuffer()
	if cap(u.raw) < n {
		u.raw = append((*u.buf)[:0], u.raw...)
	}
	for len(u.raw) < n {
		m, err := u.r.Read(u.raw[len(u.raw):cap(u.raw)])
		u.raw = u.raw[:len(u.raw)+m]
		if m > 0 && u.frame > 0 {
			u.onData()
		}
		if m == 0 && err != nil {
			return err
		}
	}
	return nil
}

// next parses the next message header in the buffered input, or decompresses the block whose header it last parsed.
func (u *decompressor) next() error {
	if u.frame > 0 {
		return u.decompress()
	}
	length, whole, compressed := peekCompressed(u.raw)
	switch {
	case !whole:
		return u.fill(len(u.raw) + 1)
	case !compressed:
		u.skip = length
		return nil
	case length <= compressedHeaderSize || length > compressBufferSize:
		return u.fail()
	}
	if err := u.fill(compressedHeaderSize); err != nil {
		return err
	}
	u.due = parseBlockRequest(u.raw[6:])
	u.frame = int(length) - compressedHeaderSize
	u.drop(compressedHeaderSize)
	switch n := u.expectedLen(u.due.requestKey); {
	case n == 0: // cancelled or never requested, so skip it
		u.due.n = 0
	case n != int64(u.due.n) || n > maxChunk:
		return u.fail()
	default:
		u.out = pieceHead(u.due)
	}
	return nil
}

// decompress reads the zstd frame of the current block and decodes it for Read to return. It discards the frame if the
// block is not wanted.
func (u *decompressor) decompress() error {
	if err := u.fill(u.frame); err != nil {
		return err
	}
	if n := int(u.due.n); n > 0 {
		u.block = blockBuffers.Get().(*[]byte)
		out, ok := u.codec.decompress(*u.block, n, u.raw[:u.frame])
		if !ok {
			return u.fail()
		}
		u.out = out
		u.onSaved(int64(pieceHeaderSize + n - compressedHeaderSize - u.frame))
	}
	u.drop(u.frame)
	u.frame = 0
	return nil
}

// fail reports corrupt input, frees the buffers and makes all further reads fail.
func (u *decompressor) fail() error {
	u.err = errProtocol
	u.out, u.raw = nil, nil
	releaseBuffer(&u.buf)
	releaseBuffer(&u.block)
	u.onCorrupt()
	return u.err
}
