package patch

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"slices"
)

// Format names the format of this package's patches, which begin with it.
const Format = "dockchain-patch-1"

var (
	// ErrInvalid means that a patch is malformed, or does not fit its base.
	ErrInvalid = errors.New("invalid patch")
	// ErrUnrelated means that a base has too little of a layer.
	ErrUnrelated = errors.New("the layers have too little in common")
	// ErrUnsupported means that the format cannot express a layer or a base, such as one that is damaged or has only zeros.
	ErrUnsupported = errors.New("the layer cannot be patched")

	errTooLarge = fmt.Errorf("%w: it inflates too much", ErrUnsupported)
)

const (
	// maxSize limits a layer and its texts: to 1 TiB, or on 32 bits to 128 MiB.
	maxSize = 1 << (27 + 13*(bits.UintSize/64))

	zstdWindow    = 8 << 20
	maxDictionary = zstdWindow / 2
	dictionaryID  = 1
)

// maxText returns the limit for the tar and the content of a layer with that size.
func maxText(layerSize int64) int { return int(min(40*min(layerSize, maxSize)+1<<20, maxSize)) }

// A part is one of those that the package comment lists.
type part int

const (
	baseStreams part = iota
	streamList
	pieceList
	addedBytes
	innerSeams
	outerSeams
	changedWords
	innerTokens
	outerTokens
	partCount

	firstCodedPart = changedWords
)

// Info says what restoring a patch costs, according to its maker.
type Info struct {
	// Work is proportional to the time. Its unit is the copying of a byte of content.
	Work int64
	// Scratch is the size of the scratch files, in bytes.
	Scratch int64
}

type header struct {
	Info
	layerSize, tarSize, contentSize int
	shortestMatch                   int // of the outer stream, or 0
	lengths                         [partCount]int
}

func (h header) encode() []byte {
	b := appendNumbers([]byte(Format), h.layerSize, h.tarSize, h.contentSize, h.shortestMatch)
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(h.Work)), uint64(h.Scratch))
	return appendNumbers(b, h.lengths[:]...)
}

// ReadInfo returns what a patch costs.
func ReadInfo(patch *io.SectionReader) (Info, error) {
	h, _, err := readHeader(patch)
	return h.Info, err
}

// readHeader returns the header and the parts of a patch.
func readHeader(patch *io.SectionReader) (h header, parts [partCount]*io.SectionReader, _ error) {
	const maxCost = 1 << 50
	r := newPartReader(io.NewSectionReader(patch, 0, patch.Size()))
	if format := r.appendBytes(nil, len(Format)); string(format) != Format {
		return h, parts, ErrInvalid
	}
	h.layerSize = r.number(maxSize)
	h.tarSize = r.number(maxText(int64(h.layerSize)))
	h.contentSize = r.number(maxText(int64(h.layerSize)))
	h.shortestMatch = r.number(4)
	h.Work, h.Scratch = r.number64(maxCost), r.number64(maxCost)
	for i := range h.lengths {
		h.lengths[i] = r.number(maxSize)
	}
	at := int64(len(h.encode()))
	for i, length := range h.lengths {
		parts[i] = io.NewSectionReader(patch, at, int64(length))
		at += int64(length)
	}
	if r.err != nil || at != patch.Size() || h.shortestMatch == 1 || h.shortestMatch == 2 {
		return h, parts, ErrInvalid
	}
	return h, parts, nil
}

func appendNumbers(b []byte, numbers ...int) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

// A partReader reads numbers and bytes. After an error, it returns zeros.
type partReader struct {
	in  *bufio.Reader
	err error
}

func newPartReader(in io.Reader) *partReader { return &partReader{in: bufio.NewReader(in)} }

func (r *partReader) hasMore() bool {
	_, err := r.in.Peek(1)
	if err != nil && err != io.EOF {
		r.err = ErrInvalid
	}
	return err == nil && r.err == nil
}

// number reads a number of up to limit.
func (r *partReader) number(limit int) int { return int(r.number64(int64(limit))) }

func (r *partReader) number64(limit int64) int64 {
	n, err := binary.ReadUvarint(r.in)
	if err != nil || r.err != nil || n > uint64(limit) {
		r.err = ErrInvalid
		return 0
	}
	return int64(n)
}

// appendBytes appends the next n bytes to b.
func (r *partReader) appendBytes(b []byte, n int) []byte {
	b = slices.Grow(b, n)[:len(b)+n]
	if _, err := io.ReadFull(r.in, b[len(b)-n:]); err != nil {
		r.err = ErrInvalid
	}
	return b
}

// A dictionary keeps the first seams that are written to it. Most block headers of a jar are in the base too.
type dictionary []byte

// newDictionaries returns one for each part with seams. They begin with a word, because zstd needs a few bytes.
func newDictionaries() (all [firstCodedPart]dictionary) {
	all[innerSeams], all[outerSeams] = dictionary("seams"), dictionary("seams")
	return all
}

func (d *dictionary) Write(b []byte) (int, error) {
	*d = append(*d, b[:min(len(b), maxDictionary-len(*d))]...)
	return len(b), nil
}
