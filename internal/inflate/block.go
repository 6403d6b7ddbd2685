package inflate

// The types of blocks.
const (
	storedBlock = iota
	fixedBlock
	dynamicBlock
)

// These limit the number of symbols for which a dynamic block gives code lengths.
const maxLiteralSymbols, maxDistanceSymbols = 286, 30

// lengthOrder is the order in which a dynamic block describes the code of its code lengths.
var lengthOrder = [...]uint8{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15}

func (z *Reader) readBlockHeader(uint) error {
	z.reportBoundary()
	header, err := z.readBits(3)
	if err != nil {
		return err
	}
	z.isLastBlock = header&1 == 1
	z.next = (*Reader).decodeTokens
	switch header >> 1 {
	case storedBlock:
		z.next = (*Reader).copyStored
		return z.readStoredLength()
	case fixedBlock:
		z.useFixedTables()
		return nil
	case dynamicBlock:
		return z.readTables()
	}
	return z.corrupt()
}

func (z *Reader) endBlock() {
	z.next = (*Reader).readBlockHeader
	if z.isLastBlock {
		z.next = (*Reader).readTrailer
	}
}

func (z *Reader) readStoredLength() error {
	z.skipToByte()
	v, err := z.readBits(32)
	if err == nil && uint16(v) != ^uint16(v>>16) {
		return z.corrupt()
	}
	z.storedLeft = uint(uint16(v))
	return err
}

func (z *Reader) copyStored(limit uint) error {
	if z.storedLeft == 0 {
		z.endBlock()
		return nil
	}
	b, err := z.readBytes(min(z.storedLeft, limit-z.outEnd))
	z.outEnd += uint(copy(z.out[z.outEnd:], b))
	z.storedLeft -= uint(len(b))
	return noEOF(err)
}

// useFixedTables selects the codes of RFC 1951, section 3.2.6.
func (z *Reader) useFixedTables() {
	if z.hasFixedTables {
		return
	}
	var lengths [len(literalSymbols) + len(distanceSymbols)]uint8
	for i := range lengths {
		switch {
		case i >= len(literalSymbols):
			lengths[i] = 5
		case i < 144 || i >= 280:
			lengths[i] = 8
		case i < 256:
			lengths[i] = 9
		default:
			lengths[i] = 7
		}
	}
	z.hasFixedTables = z.buildTables(lengths[:], len(literalSymbols))
}

// buildTables reports whether the first n lengths are a code for literals, and the others one for distances.
func (z *Reader) buildTables(lengths []uint8, n int) bool {
	return buildTable(z.literals[:], literalBits, lengths[:n], literalSymbols[:]) &&
		buildTable(z.distances[:], distanceBits, lengths[n:], distanceSymbols[:])
}

// readTables reads the codes of a dynamic block (RFC 1951, section 3.2.7).
func (z *Reader) readTables() error {
	z.hasFixedTables = false
	counts, err := z.readBits(5 + 5 + 4)
	if err != nil {
		return err
	}
	literals, distances := int(counts&31)+257, int(counts>>5&31)+1
	if literals > maxLiteralSymbols || distances > maxDistanceSymbols {
		return z.corrupt()
	}
	var lengthCode [len(lengthOrder)]uint8
	for _, symbol := range lengthOrder[:counts>>10+4] {
		n, err := z.readBits(3)
		if err != nil {
			return err
		}
		lengthCode[symbol] = uint8(n)
	}
	var table [1 << lengthBits]entry
	if !buildTable(table[:], lengthBits, lengthCode[:], lengthSymbols[:]) {
		return z.corrupt()
	}
	var buffer [maxLiteralSymbols + maxDistanceSymbols]uint8
	lengths := buffer[:literals+distances]
	if err := z.readLengths(lengths, &table); err != nil {
		return err
	}
	if !z.buildTables(lengths, literals) {
		return z.corrupt()
	}
	return nil
}

// These symbols of the code for lengths stand for runs: of the previous length, of a few zeros, and of many.
const repeatLast, fewZeros, manyZeros = 16, 17, 18

// readLengths fills lengths, which are all zero at first.
func (z *Reader) readLengths(lengths []uint8, table *[1 << lengthBits]entry) error {
	for i := 0; i < len(lengths); {
		bits := z.peek()
		e := table[bits%uint64(len(table))]
		if !z.has(e.width()) {
			if err := z.fill(); err != nil {
				return noEOF(err)
			}
			continue
		}
		z.inBit += e.width()
		symbol := e.base()
		if e&isSpecial != 0 || (symbol == repeatLast && i == 0) {
			return z.corrupt()
		}
		if symbol < repeatLast {
			lengths[i] = uint8(symbol)
			i++
			continue
		}
		end := i + 3 + int(e.extra(bits))
		if symbol == manyZeros {
			end += 8
		}
		if end > len(lengths) {
			return z.corrupt()
		}
		for ; symbol == repeatLast && i < end; i++ {
			lengths[i] = lengths[i-1]
		}
		i = end
	}
	return nil
}
