package journal

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/internal/durable"
)

const (
	blockBits = 8
	blockSize = 1 << blockBits // entries per block, as in a full C2SP tile

	// maxBlock is the maximum size on disk, in bytes, of a block of 256 journal entries.
	maxBlock = blockSize * (headSize + maxEntry + tlog.HashSize)

	entriesExt = ".entries"
	blocksExt  = ".blocks"
)

// block is the index record for 256 consecutive entries. Times are in Unix milliseconds.
type block struct {
	hash       tlog.Hash // Merkle root of the block's entries
	offset     int64     // byte offset in the segment file
	oldest     int64
	newest     int64 // latest entry time, in Unix milliseconds, rounded down
	unreadable bool  // an entry's time is unknown, so any time range may match
}

// covers reports whether the block may contain an entry between since and until.
func (b block) covers(since, until int64) bool {
	return b.unreadable || (b.newest >= since && b.oldest <= until)
}

func (b *block) addTime(at int64, first bool) {
	if first || at < b.oldest {
		b.oldest = at
	}
	if first || at > b.newest {
		b.newest = at
	}
}

// segment is one file of entries. Only the last segment may end in an incomplete block.
type segment struct {
	first  uint64 // number of its first entry, a multiple of 256
	blocks []block
	end    int64 // byte offset just past the last record

	// tail holds the leaf hashes of the incomplete last block, and open holds its metadata. Only the last segment has
	// such a block.
	tail []tlog.Hash
	open block
}

// times returns the approximate times of the segment's first and last entries, in Unix milliseconds.
func (s *segment) times() (from, to int64) {
	if s.count() == 0 {
		return 0, 0
	}
	return s.block(0).oldest, s.block(s.count() - 1).newest
}

// next returns the number of the entry that follows the segment.
func (s *segment) next() uint64 {
	return s.first + uint64(len(s.blocks))*blockSize + uint64(len(s.tail))
}

// add updates the segment's index for a record appended to its file.
func (s *segment) add(r record) {
	if len(s.tail) == 0 {
		s.open = block{offset: s.end}
		s.tail = make([]tlog.Hash, 0, blockSize) // readers may still hold the old slice
	}
	if r.isSealed() { // only the day of an encrypted entry is known
		r.at = r.day().Begins().UnixMilli()
		s.open.addTime(r.at+dayLength.Milliseconds()-1, len(s.tail) == 0)
	}
	s.open.addTime(r.at, len(s.tail) == 0 && !r.isSealed())
	s.tail = append(s.tail, r.hash)
	s.end += int64(r.size())
	if len(s.tail) == blockSize {
		s.open.hash = foldHashes(s.tail)
		s.blocks = append(s.blocks, s.open)
		s.tail = nil
	}
}

// foldHashes returns the Merkle root of hashes, whose length must be a power of two.
func foldHashes(hashes []tlog.Hash) tlog.Hash {
	if len(hashes) == 1 {
		return hashes[0]
	}
	half := len(hashes) / 2
	return tlog.NodeHash(foldHashes(hashes[:half]), foldHashes(hashes[half:]))
}

func segmentName(first uint64) string { return fmt.Sprintf("%016d", first) }

// listSegments returns the first entry numbers of the segment files in dir, sorted.
func listSegments(dir string) ([]uint64, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var out []uint64
	for _, f := range files {
		name, ok := strings.CutSuffix(f.Name(), entriesExt)
		first, err := strconv.ParseUint(name, 10, 63)
		if ok && err == nil && segmentName(first) == name && first%blockSize == 0 {
			out = append(out, first)
		}
	}
	slices.Sort(out)
	return out, nil
}

// readSegment loads a finished segment from its block index, and rebuilds the index if it is missing or corrupt.
func readSegment(dir string, first uint64) (*segment, error) {
	name := filepath.Join(dir, segmentName(first))
	if b, err := os.ReadFile(name + blocksExt); err == nil {
		if s, err := decodeBlocks(b); err == nil {
			s.first = first
			return s, nil
		}
	}
	b, err := os.ReadFile(name + entriesExt)
	if err != nil {
		return nil, err
	}
	s := scan(first, b, math.MaxUint64)
	return s, s.writeBlocks(dir)
}

// scan builds the index of a segment file from its contents b. first is the number of the file's first entry.
//
// A crash may have left the last write incomplete, so within that write scan stops at the first corrupt record.
// Earlier writes were synced to disk, as were all entries with a number less than sure. Those are kept even if
// corrupt.
func scan(first uint64, b []byte, sure uint64) *segment {
	s, last := &segment{first: first}, lastBatch(b)
	for {
		r, ok := nextRecord(b[s.end:])
		if !ok || (s.end >= last && s.next() >= sure && !r.isIntact()) {
			return s
		}
		e, err := DecodeEntry(r.leaf)
		r.at = e.At.UnixMilli()
		s.add(r)
		if err != nil && !r.isSealed() {
			s.markUnreadable()
		}
	}
}

// markUnreadable records that the time of the last entry in s cannot be parsed, so that queries by time never skip its
// block of entries.
func (s *segment) markUnreadable() {
	if len(s.tail) == 0 {
		s.blocks[len(s.blocks)-1].unreadable = true
		return
	}
	s.open.unreadable = true
}

// lastBatch returns the offset in b at which the last batch of records starts.
func lastBatch(b []byte) int64 {
	last, at := 0, 0
	for {
		r, ok := nextRecord(b[at:])
		if !ok {
			return int64(last)
		}
		if r.startsBatch {
			last = at
		}
		at += r.size()
	}
}

const blockRecord = tlog.HashSize + 3*8 + 1

// encodeBlocks returns the segment's block index: the file size, a record per block, and a SHA-256 checksum.
func (s *segment) encodeBlocks() []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(s.end))
	for _, k := range s.blocks {
		b = append(b, k.hash[:]...)
		for _, n := range []int64{k.offset, k.oldest, k.newest} {
			b = binary.BigEndian.AppendUint64(b, uint64(n))
		}
		if k.unreadable {
			b = append(b, 1)
		} else {
			b = append(b, 0)
		}
	}
	sum := sha256.Sum256(b)
	return append(b, sum[:]...)
}

func decodeBlocks(b []byte) (*segment, error) {
	n := len(b) - 8 - sha256.Size
	if n <= 0 || n%blockRecord != 0 {
		return nil, fmt.Errorf("%w: %d bytes", errBadFile, len(b))
	}
	b, sum := b[:8+n], b[8+n:]
	if want := sha256.Sum256(b); !bytes.Equal(sum, want[:]) {
		return nil, fmt.Errorf("%w: its checksum does not match", errBadFile)
	}
	s := &segment{end: int64(binary.BigEndian.Uint64(b)), blocks: make([]block, 0, n/blockRecord)}
	for b, before := b[8:], int64(0); len(b) > 0; b = b[blockRecord:] {
		times := b[tlog.HashSize:]
		k := block{
			hash: tlog.Hash(b[:tlog.HashSize]), offset: int64(binary.BigEndian.Uint64(times)),
			oldest: int64(binary.BigEndian.Uint64(times[8:])), newest: int64(binary.BigEndian.Uint64(times[16:])), unreadable: times[24] != 0,
		}
		if k.offset < before || k.offset-before > maxBlock {
			return nil, fmt.Errorf("%w: invalid block offset", errBadFile)
		}
		before = k.offset
		s.blocks = append(s.blocks, k)
	}
	if last := s.blocks[len(s.blocks)-1].offset; s.end <= last || s.end-last > maxBlock {
		return nil, fmt.Errorf("%w: invalid end offset", errBadFile)
	}
	return s, nil
}

func (s *segment) writeBlocks(dir string) error {
	return writeSynced(filepath.Join(dir, segmentName(s.first)+blocksExt), s.encodeBlocks())
}

// writeSynced writes a file atomically and durably.
func writeSynced(path string, b []byte) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".new-*") // mode 0600
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, removeIfExists(f.Name()))
	}
	return durable.SyncDir(filepath.Dir(path))
}

func removeIfExists(path string) error {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
