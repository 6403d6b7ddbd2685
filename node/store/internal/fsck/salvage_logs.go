package fsck

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/node/store/loss"
)

const sectorSize = 512

// decodeEntry returns the log entry at the start of data and its length, or 0 if it is damaged.
func decodeEntry(data []byte) (_ entry, length int) {
	key, value, sum, ok := entryOffsets(data, int64(len(data)))
	if !ok || crc32.Checksum(data[:sum], y.CastagnoliCrcTable) != binary.BigEndian.Uint32(data[sum:]) {
		return entry{}, 0
	}
	return newEntry(data[key:value], data[0], data[value:sum]), sum + crc32.Size
}

// decodeEntry is the function decodeEntry, but corrects a flipped bit.
func (known bitFlips) decodeEntry(at place, data []byte) (entry, int) {
	if e, length := decodeEntry(data); length > 0 {
		return e, length
	}
	known.correct(at, data, func() bool {
		_, length := decodeEntry(data)
		return length > 0
	})
	return decodeEntry(data)
}

// surveyLog adds the entries of a write-ahead log to s, also those after a damaged one.
func (s *Salvage) surveyLog(path string, data []byte) {
	var pending []entry
	isInGap, used := false, len(bytes.TrimRight(data, "\x00"))
	for at := logHeaderSize; at < used; {
		rest := data[at:min(at+maxBlock, len(data))] // larger values are in a value log
		e, length := decodeEntry(rest)
		if length == 0 && !isInGap {
			e, length = s.flips.decodeEntry(place{path, int64(at)}, rest)
		}
		if length == 0 {
			at, isInGap = at+1, true
			continue
		}
		if isInGap {
			s.loseWrites(max(s.newest+1, e.version))
		}
		at, isInGap = at+length, false
		if e.meta&metaCommitted == 0 {
			pending = append(pending, e)
		}
		if e.meta&metaInTxn == 0 {
			s.logged, pending, s.newest = append(s.logged, pending...), nil, max(s.newest, e.version)
		}
	}
}

// loseWrites records that writes to unknown keys are lost, up to a version.
func (s *Salvage) loseWrites(version uint64) {
	s.gaps = slices.DeleteFunc(s.gaps, func(g gap) bool { return g.level == logLevel && g.maxVersion <= version })
	s.gaps = append(s.gaps, gap{Gap: loss.Everything(), level: logLevel, maxVersion: version})
}

// valueOf returns the value of e, which may be in a value log. ok is false if it is damaged.
func (s *Salvage) valueOf(e entry) (value []byte, ok bool, err error) {
	if e.meta&metaPointer == 0 || len(e.value) != pointerSize {
		return e.value, e.meta&metaPointer == 0, nil
	}
	number := binary.NativeEndian.Uint32
	at := place{filepath.Join(s.dir, fmt.Sprintf("%06d.vlog", number(e.value))), int64(number(e.value[8:]))}
	data, err := s.readAt(at, int(number(e.value[4:])))
	if err != nil {
		return nil, false, err
	}
	stored, length := s.flips.decodeEntry(at, data)
	return stored.value, length > 0 && stored.key == e.key, nil
}

// endCleanly reports whether write-ahead logs look like those of an intact database at some moment. A copy of a log that
// was being written may have more entries after some zeros. Those start at an entry, and a disk's start at a sector.
func endCleanly(paths []string) bool {
	isZero := func(b []byte) bool { return len(bytes.TrimRight(b, "\x00")) == 0 }
	for _, path := range paths {
		data, readErr := os.ReadFile(path)
		end, err := walkLog(path, func([]byte, byte, []byte) {})
		if readErr != nil || err != nil || isZero(data[:end]) {
			return false
		}
		rest := data[end:]
		if end%sectorSize != 0 {
			rest = rest[:min(len(rest), int(sectorSize-end%sectorSize))]
		}
		if !isZero(rest) {
			return false
		}
	}
	return true
}
