package inflate

import (
	"encoding/binary"
	"hash/crc32"
	"math/rand/v2"
	"slices"
)

// A generator writes valid deflate streams that use what compressors avoid: codes of 15 bits, every length and
// distance, and empty blocks.
type generator struct {
	*rand.Rand
	stream, plain []byte
	bits          uint
}

func newGenerator(seed uint64) *generator { return &generator{Rand: rand.New(rand.NewPCG(seed, 0))} }

func (g *generator) write(v, n uint) {
	for i := range n {
		if g.bits%8 == 0 {
			g.stream = append(g.stream, 0)
		}
		g.stream[len(g.stream)-1] |= byte(v >> i & 1 << (g.bits % 8))
		g.bits++
	}
}

// A code has the length of each symbol, and canonical has their bits.
type code []uint8

func (c code) canonical() []uint {
	all, next := make([]uint, len(c)), uint(0)
	for n := uint8(1); n <= maxCodeLength; n++ {
		next *= 2
		for symbol, length := range c {
			if length == n {
				all[symbol] = reverse(next, uint(n))
				next++
			}
		}
	}
	return all
}

// randomCode returns a complete code in which the symbol needed has a length. It splits random leaves, or deep ones.
func (g *generator) randomCode(symbols, needed int, maxLength uint8) code {
	leaves, isDeep := []uint8{1}, g.IntN(2) == 0
	count := 1 + g.IntN(symbols)
	if count > 1 {
		leaves = []uint8{1, 1}
	}
	for len(leaves) < count {
		i := g.IntN(len(leaves))
		if isDeep && g.IntN(2) == 0 {
			i = len(leaves) - 1
		}
		if leaves[i] < maxLength {
			leaves[i]++
			leaves = append(leaves, leaves[i])
		}
	}
	c := append(code(leaves), make(code, symbols-count)...)
	g.Shuffle(len(c), func(i, j int) { c[i], c[j] = c[j], c[i] })
	if i := slices.IndexFunc(c, func(n uint8) bool { return n > 0 }); c[needed] == 0 {
		c[needed], c[i] = c[i], 0
	}
	return c
}

// writeDynamicHeader describes both codes with four bits for each length.
func (g *generator) writeDynamicHeader(literals, distances code) {
	g.write(uint(len(literals)-257), 5)
	g.write(uint(len(distances)-1), 5)
	g.write(uint(len(lengthOrder)-4), 4)
	for _, symbol := range lengthOrder {
		if symbol < repeatLast {
			g.write(4, 3)
		} else {
			g.write(0, 3)
		}
	}
	for _, n := range slices.Concat(literals, distances) {
		g.write(reverse(uint(n), 4), 4)
	}
}

func fixedCodes() (literals, distances code) {
	return slices.Concat(slices.Repeat(code{8}, 144), slices.Repeat(code{9}, 112), slices.Repeat(code{7}, 24), slices.Repeat(code{8}, 8)),
		slices.Repeat(code{5}, 32)
}

func (g *generator) writeBlock(isLast uint, tries int) {
	kind := g.UintN(3)
	g.write(isLast|kind<<1, 3)
	literals, distances := fixedCodes()
	switch kind {
	case storedBlock:
		g.write(0, (8-g.bits%8)%8)
		n := g.UintN(uint(min(tries, 1<<16-1) + 1))
		g.write(n|^n<<16, 32)
		for range n {
			g.plain = append(g.plain, byte(g.Uint32()))
			g.write(uint(g.plain[len(g.plain)-1]), 8)
		}
		return
	case dynamicBlock:
		literals = g.randomCode(257+g.IntN(30), 256, maxCodeLength)
		distances = g.randomCode(1+g.IntN(30), 0, maxCodeLength)
		g.writeDynamicHeader(literals, distances)
	}
	literalCodes, distanceCodes := literals.canonical(), distances.canonical()
	for range g.IntN(tries + 1) {
		l, d := g.IntN(min(len(literals), maxLiteralSymbols)), g.IntN(min(len(distances), maxDistanceSymbols))
		if literals[l] == 0 || l == 256 {
			continue
		}
		if l < 256 {
			g.write(literalCodes[l], uint(literals[l]))
			g.plain = append(g.plain, byte(l))
			continue
		}
		le, de := literalSymbols[l], distanceSymbols[d]
		lengthExtra, distanceExtra := g.UintN(1<<le.width()), g.UintN(1<<de.width())
		distance := int(de.base() + distanceExtra)
		if distances[d] == 0 || distance > len(g.plain) {
			continue
		}
		g.write(literalCodes[l], uint(literals[l]))
		g.write(lengthExtra, le.width())
		g.write(distanceCodes[d], uint(distances[d]))
		g.write(distanceExtra, de.width())
		for range le.base() + lengthExtra {
			g.plain = append(g.plain, g.plain[len(g.plain)-distance])
		}
	}
	g.write(literalCodes[256], uint(literals[256]))
}

// newStream starts over, and writes a stream whose blocks have up to that many tokens.
func (g *generator) newStream(tokens int) {
	g.stream, g.plain, g.bits = nil, nil, 0
	for range g.IntN(6) {
		g.writeBlock(0, tokens)
	}
	g.writeBlock(1, tokens)
}

const plainHeader = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"

func member(stream, plain []byte) []byte {
	b := binary.LittleEndian.AppendUint32(append([]byte(plainHeader), stream...), crc32.ChecksumIEEE(plain))
	return binary.LittleEndian.AppendUint32(b, uint32(len(plain)))
}

// file returns a gzip file of up to three members.
func (g *generator) file(tokens int) (packed, plain []byte) {
	for range 1 + g.IntN(3) {
		g.newStream(tokens)
		packed, plain = append(packed, member(g.stream, g.plain)...), append(plain, g.plain...)
	}
	return packed, plain
}
