package inflate

import "encoding/binary"

// decodeTokens decodes a compressed block until its end, or the limit, or the end of the buffered input.
func (z *Reader) decodeTokens(limit uint) error {
	if !z.decodeFast(limit) {
		return z.corrupt()
	}
	for z.outEnd < limit {
		bits := z.peek()
		e := z.literalAt(bits)
		width, d := e.width(), entry(0)
		isMatch := e&(isLiteral|isSpecial) == 0
		if isMatch {
			d = z.distanceAt(bits >> width)
			width += d.width()
		}
		if !z.has(width) { // so e and d may be wrong
			if z.outEnd > z.outRead {
				return nil
			}
			return noEOF(z.fill())
		}
		z.inBit += width
		switch {
		case e&isLiteral != 0:
			z.out[z.outEnd] = byte(e.base())
			z.outEnd++
		case isMatch:
			length, distance := e.base()+e.extra(bits), d.base()+d.extra(bits>>e.width())
			if d&isSpecial != 0 || distance > z.outEnd-z.windowStart {
				return z.corrupt()
			}
			for range length {
				z.out[z.outEnd] = z.out[z.outEnd-distance]
				z.outEnd++
			}
		case e.base() == endOfBlock.base():
			z.endBlock()
			return nil
		default:
			return z.corrupt()
		}
	}
	return nil
}

func (z *Reader) literalAt(bits uint64) entry {
	e := z.literals[bits%(1<<literalBits)]
	if e&isSpecial != 0 && e.isSubtable() {
		return z.literals[(e.base()+e.extra(bits))%literalTableSize]
	}
	return e
}

func (z *Reader) distanceAt(bits uint64) entry {
	d := z.distances[bits%(1<<distanceBits)]
	if d&isSpecial != 0 && d.isSubtable() {
		return z.distances[(d.base()+d.extra(bits))%distanceTableSize]
	}
	return d
}

// hasWideCopies is false on 32-bit platforms, where the assignment of 16 bytes calls a function anyway.
const hasWideCopies = ^uint(0)>>32 != 0

// fastMargin is how many bytes of input one round of decodeFast may load.
const fastMargin = 24

// decodeFast decodes tokens while there is plenty of input, and stops before the end of a block. It reports false after
// an invalid match. It calls no function, so that its variables stay in registers.
//
// bits has the next bits of the input. Those up to the byte at ip are counted in the low six bits of n, whose other bits
// are arbitrary. A refill makes all 64 bits valid. That is enough for the longest match, which takes 48, and for looking
// up the next entry before that match is copied.
func (z *Reader) decodeFast(limit uint) bool {
	if z.inBit/8+2*fastMargin > z.inEnd {
		return true
	}
	lastIP, op := z.inEnd-fastMargin, z.outEnd
	ip, n := z.inBit/8+7, 56-z.inBit%8
	bits := z.peek() | z.load(ip)<<n
	e := z.literals[bits%(1<<literalBits)]
	isValid := true
	for op < limit && ip < lastIP {
		if e&isLiteral != 0 { // three of them take at most 33 bits
			z.out[op%outSize] = byte(e >> 16)
			op++
			bits, n = bits>>(e&63), n-uint(e)
			e = z.literals[bits%(1<<literalBits)]
			if e&isLiteral != 0 {
				z.out[op%outSize] = byte(e >> 16)
				op++
				bits, n = bits>>(e&63), n-uint(e)
				e = z.literals[bits%(1<<literalBits)]
				if e&isLiteral != 0 {
					z.out[op%outSize] = byte(e >> 16)
					op++
					bits, n = bits>>(e&63), n-uint(e)
					e = z.literals[bits%(1<<literalBits)]
					bits, n, ip = z.refill(bits, n, ip)
					continue
				}
			}
			bits, n, ip = z.refill(bits, n, ip)
		}
		if e&isSpecial != 0 {
			if !e.isSubtable() {
				break
			}
			e = z.literals[(e.base()+e.extra(bits))%literalTableSize]
			continue
		}
		length := e.base() + e.extra(bits)
		bits, n = bits>>(e&63), n-uint(e)
		d := z.distances[bits%(1<<distanceBits)]
		if d&isSpecial != 0 {
			if !d.isSubtable() {
				isValid = false
				break
			}
			d = z.distances[(d.base()+d.extra(bits))%distanceTableSize]
		}
		distance := d.base() + d.extra(bits)
		bits, n = bits>>(d&63), n-uint(d)
		e = z.literals[bits%(1<<literalBits)]
		bits, n, ip = z.refill(bits, n, ip)
		if distance > op-z.windowStart {
			isValid = false
			break
		}

		from, to := op-distance, op
		op += length
		if !hasWideCopies {
			for to < op {
				to += uint(copy(z.out[to:op], z.out[from:to]))
			}
			continue
		}
		// These copies may write up to 47 bytes too many, which later tokens overwrite.
		if distance < 16 {
			if distance == 1 {
				run := uint64(z.out[from%outSize]) * 0x0101010101010101
				for ; to < op; to += 16 {
					b := z.chunk(to)
					binary.LittleEndian.PutUint64(b[:8], run)
					binary.LittleEndian.PutUint64(b[8:], run)
				}
				continue
			}
			for ; to-from < 16 && to < op; to += to - from { // each copy doubles the repeated part
				z.copyChunk(to, from)
			}
		}
		for {
			z.copyChunk(to, from)
			z.copyChunk(to+16, from+16)
			from, to = from+32, to+32
			if to >= op {
				break
			}
		}
	}
	z.inBit, z.outEnd = 8*ip-n%64, op
	return isValid
}

func (z *Reader) load(ip uint) uint64 {
	i := ip % inSize
	return binary.LittleEndian.Uint64(z.in[i : i+8 : i+8])
}

// refill makes n at least 56, without a branch.
func (z *Reader) refill(bits uint64, n, ip uint) (_ uint64, _, _ uint) {
	return bits | z.load(ip)<<(n%64), n | 56, ip + 7 - n/8%8
}

func (z *Reader) chunk(at uint) *[16]byte {
	i := at % outSize
	return (*[16]byte)(z.out[i : i+16 : i+16])
}

func (z *Reader) copyChunk(to, from uint) {
	b := *z.chunk(from)
	*z.chunk(to) = b
}
