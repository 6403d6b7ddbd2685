package inflate

import (
	"compress/gzip"
	"encoding/binary"
	"hash/crc32"
	"io"
)

// The flags of a member's header.
const (
	hasHeaderCRC  = 1 << 1
	hasExtra      = 1 << 2
	hasName       = 1 << 3
	hasComment    = 1 << 4
	reservedFlags = 7 << 5
)

// maxText limits a name or comment, with its final zero byte.
const maxText = 512

// A headerReader reads the bytes around a deflate stream, and computes their checksum.
type headerReader struct {
	z   *Reader
	crc uint32
}

func (h *headerReader) Read(p []byte) (int, error) {
	b, err := h.z.readBytes(uint(len(p)))
	h.crc = crc32.Update(h.crc, crc32.IEEETable, b)
	return copy(p, b), err
}

func (h *headerReader) readUint16() (uint16, error) {
	var b [2]byte
	_, err := io.ReadFull(h, b[:])
	return binary.LittleEndian.Uint16(b[:]), noEOF(err)
}

func (h *headerReader) skipExtra() error {
	n, err := h.readUint16()
	if err == nil {
		_, err = io.CopyN(io.Discard, h, int64(n))
	}
	return noEOF(err)
}

func (h *headerReader) skipText() error {
	var b [1]byte
	for range maxText {
		_, err := h.Read(b[:])
		h.z.IsCutInHeader = err == io.EOF
		if err != nil || b[0] == 0 {
			return err
		}
	}
	return gzip.ErrHeader
}

func (h *headerReader) checkCRC() error {
	want := uint16(h.crc)
	got, err := h.readUint16()
	if err == nil && got != want {
		return gzip.ErrHeader
	}
	return err
}

// readHeader begins a member, or returns io.EOF.
func (z *Reader) readHeader(uint) error {
	h := &headerReader{z: z}
	var fixed [10]byte
	if _, err := io.ReadFull(h, fixed[:]); err != nil {
		return err
	}
	if string(fixed[:3]) != "\x1f\x8b\x08" {
		return gzip.ErrHeader
	}
	flags := fixed[3]
	for _, field := range []struct {
		flag byte
		read func() error
	}{{hasExtra, h.skipExtra}, {hasName, h.skipText}, {hasComment, h.skipText}, {hasHeaderCRC, h.checkCRC}} {
		if flags&field.flag == 0 {
			continue
		}
		if err := field.read(); err != nil {
			return err
		}
	}
	if flags&reservedFlags != 0 {
		return gzip.ErrHeader
	}
	z.crc, z.size, z.isResumed = 0, 0, false
	z.windowStart = z.outEnd
	z.next = (*Reader).readBlockHeader
	return nil
}

// readTrailer ends a member.
func (z *Reader) readTrailer(uint) error {
	z.skipToByte()
	var b [8]byte
	_, err := io.ReadFull(&headerReader{z: z}, b[:])
	isIntact := binary.LittleEndian.Uint32(b[:]) == z.crc && binary.LittleEndian.Uint32(b[4:]) == z.size
	switch {
	case z.isResumed && (err == io.EOF || err == io.ErrUnexpectedEOF): // the caller has only a range of the file
		return io.EOF
	case err != nil:
		return noEOF(err)
	case !z.isResumed && !isIntact:
		return gzip.ErrChecksum
	}
	z.next = (*Reader).readHeader
	return nil
}
