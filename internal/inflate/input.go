package inflate

import (
	"encoding/binary"
	"io"
)

// has reports whether the input buffer holds n more bits.
func (z *Reader) has(n uint) bool { return z.inBit+n <= z.inEnd*8 }

// peek returns at least the next 57 bits, the first in the lowest position. Those that z does not have are arbitrary.
func (z *Reader) peek() uint64 { return binary.LittleEndian.Uint64(z.in[z.inBit/8:]) >> (z.inBit % 8) }

// fill adds at least one byte to the input buffer, of which only a few bytes are left. At the end of the source it
// returns io.EOF.
func (z *Reader) fill() error {
	used := z.inBit / 8
	z.inEnd = uint(copy(z.in[:], z.in[used:z.inEnd]))
	z.inBase += int64(used)
	z.inBit %= 8
	for range maxEmptyReads {
		if z.sourceErr != nil {
			return z.sourceErr
		}
		var n int
		n, z.sourceErr = z.source.Read(z.in[z.inEnd:inSize])
		z.inEnd += uint(n)
		if n > 0 {
			return nil
		}
	}
	return io.ErrNoProgress
}

// readBits returns the next n bits, which may be up to 32.
func (z *Reader) readBits(n uint) (uint32, error) {
	for !z.has(n) {
		if err := z.fill(); err != nil {
			return 0, noEOF(err)
		}
	}
	v := uint32(z.peek() & (1<<n - 1))
	z.inBit += n
	return v, nil
}

// readBytes returns between one and n bytes, which are valid until the next call. The input must be at a whole byte.
func (z *Reader) readBytes(n uint) ([]byte, error) {
	if !z.has(8) {
		if err := z.fill(); err != nil {
			return nil, err
		}
	}
	from := z.inBit / 8
	b := z.in[from:min(from+n, z.inEnd)]
	z.inBit += 8 * uint(len(b))
	return b, nil
}

func (z *Reader) skipToByte() { z.inBit = (z.inBit + 7) &^ 7 }

func noEOF(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}
