package swarm

import (
	"encoding/binary"
	"io"
)

// An decompressor reads what a peer of ours sends, and gives the piece message in the place of
// each packed one: nobody behind it knows that there are such. What is not packed passes as
// it is, and mostly without being copied.
type decompressor struct {
	r     io.Reader
	codec *compressor
	// expectedLen is how long the answer to a request is to be, 0 if none was made.
	expectedLen func(requestKey) int64
	// onData hears that a part of a packed block came.
	onData func()
	// onSaved hears by how many bytes a packed message was shorter.
	onSaved func(int64)
	// onCorrupt hears, once, of one that does not hold what it should.
	onCorrupt func()

	skip  uint64       // so many bytes pass as they are: of the handshake, or of a message
	buf   *[]byte      // of blockBuffers, has raw
	raw   []byte       // came and was not looked at, or waits for the rest of its message
	due   blockRequest // the block of which the frame comes next; n is 0 for one that nobody wants
	frame int          // how long that is; 0: something else comes
	block *[]byte      // of blockBuffers, has out
	out   []byte       // to be read next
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

// releaseBuffer lets others have a buffer.
func releaseBuffer(buf **[]byte) {
	if *buf != nil {
		blockBuffers.Put(*buf)
		*buf = nil
	}
}

// readThrough reads what comes straight to where it is wanted, as far as nothing is packed.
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
		length, whole, isPacked := peekCompressed(b[at:])
		if !whole || isPacked {
			u.ensureBuffer()
			u.raw = append(u.raw, b[at:]...)
			return at, nil // an error comes again
		}
		u.skip = length
	}
}

// peekCompressed says how long the message is that begins here, and whether it is a packed
// one. whole is false while that is not to be seen yet.
func peekCompressed(b []byte) (length uint64, whole, isPacked bool) {
	if len(b) < 4 {
		return 0, false, false
	}
	n := binary.BigEndian.Uint32(b)
	length = 4 + uint64(n)
	switch {
	case n < 2: // there is no room for a number
		return length, true, false
	case len(b) == 4, b[4] == frameExtended && len(b) == 5:
		return 0, false, false
	}
	return length, true, b[4] == frameExtended && b[5] == extCompressedID
}

// ensureBuffer has a buffer for raw.
func (u *decompressor) ensureBuffer() {
	if u.buf == nil {
		u.buf = blockBuffers.Get().(*[]byte)
		u.raw = (*u.buf)[:0]
	}
}

// drop forgets the first bytes of raw.
func (u *decompressor) drop(n int) {
	if u.raw = u.raw[n:]; len(u.raw) == 0 {
		u.raw = nil
		releaseBuffer(&u.buf)
	}
}

// fill reads until raw has so many bytes.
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

// next looks at what begins in raw, or goes on with the packed block there.
func (u *decompressor) next() error {
	if u.frame > 0 {
		return u.decompress()
	}
	length, whole, isPacked := peekCompressed(u.raw)
	switch {
	case !whole:
		return u.fill(len(u.raw) + 1)
	case !isPacked:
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
	case n == 0: // called off meanwhile, or never asked for: not worth unpacking
		u.due.n = 0
	case n != int64(u.due.n) || n > maxChunk:
		return u.fail()
	default:
		u.out = pieceHead(u.due)
	}
	return nil
}

// decompress has the block read whose frame comes.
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

// fail ends it.
func (u *decompressor) fail() error {
	u.err = errProtocol
	u.out, u.raw = nil, nil
	releaseBuffer(&u.buf)
	releaseBuffer(&u.block)
	u.onCorrupt()
	return u.err
}
