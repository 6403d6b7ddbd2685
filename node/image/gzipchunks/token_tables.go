package gzipchunks

import (
	"encoding/binary"
	"math"
)

// The loops in this file take most of an update's CPU time. A processor cannot predict whether a literal or a match
// comes next, so they treat both alike, without a branch. The masks on shifts and indexes spare checks.

// One lookup decodes a symbol of up to symbolBits, including its extra bits, or a distance code of up to distanceBits.
const symbolBits, distanceBits = 12, 9

// A tokenDecoder decodes the tokens of a block that have short codes, which are nearly all. Other entries are zero.
type tokenDecoder struct {
	// An entry has, from its lowest bits: the width with the extra bits (8), the token (23), and whether it is a match.
	symbols [1 << symbolBits]int32
	// An entry has the width with the extra bits (8) and without (6), and the token with all extra bits set (18).
	distances [1 << distanceBits]uint32
	tokens    [batchSize]token
	ends      [batchSize]uint32
}

func (d *tokenDecoder) set(b *block) {
	clear(d.symbols[:])
	clear(d.distances[:])
	for symbol, c := range b.symbols {
		width, entry := c.width, int32(symbol)<<8
		if symbol > endOfBlock {
			width, entry = width+lengthExtra[symbol-257], entry|math.MinInt32
		}
		if c.width == 0 || width > symbolBits || symbol == endOfBlock {
			continue
		}
		for extra := range uint16(1) << (width - c.width) {
			setEntries(d.symbols[:], code{c.bits | extra<<c.width, width}, entry|int32(extra)<<(8+9)|int32(width))
		}
	}
	for symbol, c := range b.distances {
		if width, extra := uint32(c.width), uint32(distanceExtra[symbol]); width > 0 && width <= distanceBits {
			setEntries(d.distances[:], c, (width+extra)|width<<8|uint32(symbol)<<14|(1<<extra-1)<<19)
		}
	}
}

// setEntries sets all entries of table whose index begins with c.
func setEntries[E any](table []E, c code, entry E) {
	for i, step := uint(c.bits), uint(1)<<c.width; i < uint(len(table)); i += step {
		table[i] = entry
	}
}

// decode sets the tokens from n on, which begin at that bit of window. It stops before a token without an entry, or at
// the end of the batch, and returns the new n and at.
func (d *tokenDecoder) decode(window *[windowSize]byte, n, at uint) (_, _ uint) {
	for next := bitsAt(window, at); n < batchSize; n++ {
		// next has enough bits left for both lookups, so they need not wait for the window.
		s := d.symbols[next%(1<<symbolBits)]
		matchMask := uint32(s >> 31)
		distance := d.distances[next>>(s&63)%(1<<distanceBits)] & matchMask
		if s == 0 || distance|^matchMask == 0 {
			break
		}
		next = bitsAt(window, at) >> (s & 63)
		extra := uint32(next >> (distance >> 8 & 63))
		next >>= distance & 63
		at += uint(uint8(uint32(s) + distance))
		d.tokens[n], d.ends[n] = token(uint16(s>>8))|token(distance&(extra<<19|31<<14)), uint32(at)
	}
	return n, at
}

// bitsAt returns at least 57 bits.
func bitsAt(window *[windowSize]byte, at uint) uint64 {
	i := at / 8 % maxBatchBytes
	return binary.LittleEndian.Uint64(window[i:i+8]) >> (at % 8)
}

// A tokenEncoder has the codes of a block.
type tokenEncoder struct {
	symbols   [maxSymbols]encoderEntry
	distances [64]encoderEntry // the first half is for literals, and empty
}

// An encoderEntry has, from its lowest bits: the width with the extra bits (8) and without (8), and the code (16).
type encoderEntry uint32

func newEncoderEntry(c code, extra uint8) encoderEntry {
	if c.width == 0 {
		return maxTokenBits + 1
	}
	return encoderEntry(c.width+extra) | encoderEntry(c.width)<<8 | encoderEntry(c.bits)<<16
}

func (e *tokenEncoder) set(b *block) {
	for symbol, c := range b.symbols {
		e.symbols[symbol] = newEncoderEntry(c, lengthExtra[max(symbol-257, 0)])
	}
	for symbol, c := range b.distances {
		e.distances[32+symbol] = newEncoderEntry(c, distanceExtra[symbol])
	}
}

// encode writes tokens to out, from the bit at on. It returns how many fill exactly the bits up to end, or else 0.
func (e *tokenEncoder) encode(out []byte, tokens []token, at, end uint64) int {
	var pending uint64 // the bits of the unfinished byte
	for n, t := range tokens {
		s, d := e.symbols[t.symbol()], e.distances[t>>3&32|t>>14&31]
		encoded := (uint64(d>>16) | uint64(t>>19)<<(d>>8&63)) << (s & 63)
		encoded |= uint64(s>>16) | uint64(t>>9&31)<<(s>>8&63)
		pending |= encoded << (at % 8)
		binary.LittleEndian.PutUint64(out[at/8:at/8+8], pending)
		width := uint64(uint8(s + d))
		pending >>= (at%8 + width) & 56
		if at += width; width > maxTokenBits || at > end {
			break
		}
		if at == end {
			return n + 1
		}
	}
	return 0
}
