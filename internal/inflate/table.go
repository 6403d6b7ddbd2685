package inflate

import "math/bits"

// A table maps the next bits of the input to an entry. A code that is longer than the table's index has its entry in a
// subtable, which follows in the same array.
const (
	literalBits, distanceBits, lengthBits = 11, 8, 7 // the widths of the indexes
	// With their subtables, they need at most 2,342 and 402 entries, according to zlib's program "enough".
	literalTableSize, distanceTableSize = 4096, 512

	maxCodeLength = 15
)

// An entry describes one symbol, with the extra bits that follow its code:
//
//	bits 0–7    the width of the code and the extra bits together
//	bits 8–13   the width of the code
//	bits 14–15  isSpecial and isLiteral
//	bits 16–31  the base, to which the extra bits are added
//
// The entry of a subtable has its offset as the base, and its index as the extra bits.
type entry uint32

const (
	isLiteral entry = 1 << 15
	isSpecial entry = 1 << 14 // a subtable, or one of these:

	endOfBlock = isSpecial
	invalid    = isSpecial | 1<<16
)

func (e entry) width() uint { return uint(e & 63) }
func (e entry) base() uint  { return uint(e >> 16) }

// extra returns e's extra bits. input begins with e's code.
func (e entry) extra(input uint64) uint { return uint(input & (1<<(e&63) - 1) >> (e >> 8 & 63)) }

// isSubtable must be asked only of a special entry. No subtable is at the start of its array.
func (e entry) isSubtable() bool { return e.base() > invalid.base() }

// These are the entries of all symbols, as if their codes had no bits.
var literalSymbols, distanceSymbols, lengthSymbols = func() (literals [288]entry, distances [32]entry, lengths [19]entry) {
	symbol := func(base, extraBits int) entry { return entry(base<<16 | extraBits) }
	for i := range 256 {
		literals[i] = isLiteral | symbol(i, 0)
	}
	literals[256] = endOfBlock
	for i, base := 0, 3; i < 28; i++ {
		extraBits := max(i/4-1, 0)
		literals[257+i] = symbol(base, extraBits)
		base += 1 << extraBits
	}
	literals[285] = symbol(258, 0)
	for i, base := 0, 1; i < maxDistanceSymbols; i++ {
		extraBits := max(i/2-1, 0)
		distances[i] = symbol(base, extraBits)
		base += 1 << extraBits
	}
	literals[286], literals[287], distances[30], distances[31] = invalid, invalid, invalid, invalid // only in fixed codes
	for i := range repeatLast {
		lengths[i] = symbol(i, 0)
	}
	lengths[repeatLast], lengths[fewZeros], lengths[manyZeros] = symbol(repeatLast, 2), symbol(fewZeros, 3), symbol(manyZeros, 7)
	return literals, distances, lengths
}()

// withCode returns the entry of the symbol e for a code of that length.
func (e entry) withCode(length uint) entry { return e + entry(length<<8|length) }

// buildTable fills table for the canonical Huffman code with these lengths (RFC 1951, section 3.2.2). It reports false
// unless the code is complete. Like zlib, it also accepts an empty code, and one with a single symbol of one bit.
func buildTable(table []entry, indexBits uint, lengths []uint8, symbols []entry) bool {
	var count, first [maxCodeLength + 2]uint // first is where the symbols of each length begin in sorted
	for _, n := range lengths {
		count[n&maxCodeLength]++
	}
	var codes uint // out of 1<<maxCodeLength
	for n := 1; n <= maxCodeLength; n++ {
		first[n+1] = first[n] + count[n]
		codes = 2*codes + count[n]
	}
	used := first[maxCodeLength+1]
	isSingle := used == 1 && count[1] == 1
	if codes != 1<<maxCodeLength && used != 0 && !isSingle {
		return false
	}
	var sorted [len(literalSymbols)]entry
	next := first
	for i, n := range lengths {
		if n != 0 {
			sorted[next[n&maxCodeLength]] = symbols[i].withCode(uint(n))
			next[n&maxCodeLength]++
		}
	}

	// The table doubles for each length. That repeats the entries of shorter codes, whatever bits follow them.
	table[0] = invalid.withCode(1)
	var code uint
	for n := uint(1); n <= indexBits; n++ {
		copy(table[1<<(n-1):1<<n], table)
		code *= 2
		for _, e := range sorted[first[n]:first[n+1]] {
			table[reverse(code, n)] = e
			code++
		}
	}
	addSubtables(table, indexBits, sorted[first[indexBits+1]:used])
	return true
}

// addSubtables adds the codes that are longer than the index. They are the last of a complete code. It goes backwards
// from the code that has only ones, and so meets the longest code of each subtable first.
func addSubtables(table []entry, indexBits uint, sorted []entry) {
	var subtable []entry
	free := uint(1) << indexBits
	end, prefix := uint(1)<<maxCodeLength, ^uint(0) // end follows the current code, if that is padded to maxCodeLength
	for i := len(sorted) - 1; i >= 0; i-- {
		e := sorted[i]
		n := uint(e >> 8 & 63)
		end -= 1 << (maxCodeLength - n)
		code := reverse(end, maxCodeLength)
		if index := code % (1 << indexBits); index != prefix {
			prefix, subtable = index, table[free:][:1<<(n-indexBits)]
			table[prefix] = isSpecial | entry(free<<16|indexBits<<8|n)
			free += uint(len(subtable))
		}
		for j := code >> indexBits; j < uint(len(subtable)); j += 1 << (n - indexBits) {
			subtable[j] = e
		}
	}
}

// reverse returns a code of n bits in the order in which the input has them.
func reverse(code, n uint) uint { return uint(bits.Reverse16(uint16(code)) >> (16 - n)) }
