package fsck

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/dgraph-io/badger/v4/y"

	"github.com/dockchains/dockchain/node/store/damage"
)

// Write-ahead logs (*.mem) and value logs (*.vlog) have one format, for which Badger exports no reader. See its
// memtable.go and structs.go.
//
//	file     ID of the encryption key (8)  IV (12)  entries
//	entry    meta (1)  user meta (1)  key length, value length, expiry (uvarints)  key  value  CRC-32C (4)
//	pointer  ID of a value log (4)  length (4)  offset (4), in the machine's byte order
const (
	logHeaderSize  = 20
	maxEntryHeader = 2 + 3*binary.MaxVarintLen64
	pointerSize    = 12
	versionSize    = 8 // at the end of a key

	metaDeleted   = 1 << 0
	metaPointer   = 1 << 1 // the value is a pointer
	metaInTxn     = 1 << 6
	metaCommitted = 1 << 7 // the entry only ends a transaction
)

// valueLogs holds the length of the intact start of each value log, by its ID.
type valueLogs map[uint32]int64

func measureValueLogs(paths []string) (valueLogs, error) {
	logs := valueLogs{}
	for _, path := range paths {
		id, err := strconv.ParseUint(strings.TrimSuffix(filepath.Base(path), ".vlog"), 10, 32)
		if err != nil {
			continue // Badger reports the stray file
		}
		if logs[uint32(id)], err = walkLog(path, func([]byte, byte, []byte) {}); err != nil {
			return nil, err
		}
	}
	return logs, nil
}

// has reports whether a record's value is inline, or in the intact part of a value log.
func (l valueLogs) has(meta byte, value []byte) bool {
	if meta&metaPointer == 0 {
		return true
	}
	number := binary.NativeEndian.Uint32
	return len(value) == pointerSize && int64(number(value[4:]))+int64(number(value[8:])) <= l[number(value)]
}

// onlyCommitted holds back the entries of a transaction until its end.
func onlyCommitted(visit visitor) visitor {
	var pending []func()
	return func(key []byte, meta byte, value []byte) {
		switch {
		case meta&metaInTxn != 0:
			key, value := bytes.Clone(key), bytes.Clone(value)
			pending = append(pending, func() { visit(key, meta, value) })
		case meta&metaCommitted != 0:
			for _, deliver := range pending {
				deliver()
			}
			pending = pending[:0]
		default:
			visit(key, meta, value)
		}
	}
}

// walkLog visits the entries before the first invalid one, and returns where they end.
func walkLog(path string, visit visitor) (end int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	end, err = decodeLog(bufio.NewReaderSize(f, 64<<10), info.Size(), visit)
	return end, damage.Classify(path, err, "")
}

func decodeLog(r *bufio.Reader, size int64, visit visitor) (end int64, err error) {
	if size < logHeaderSize {
		return 0, nil
	}
	buf := make([]byte, logHeaderSize)
	if _, err := io.ReadFull(r, buf); err != nil {
		return 0, err
	}
	if binary.BigEndian.Uint64(buf) != 0 { // the store does not encrypt
		return 0, errors.New("its header is invalid")
	}
	for end = logHeaderSize; ; end += int64(len(buf)) {
		header, err := r.Peek(int(min(maxEntryHeader, size-end)))
		if err != nil {
			return end, err
		}
		key, value, sum, ok := entryOffsets(header, size-end)
		if !ok {
			return end, nil
		}
		buf = slices.Grow(buf[:0], sum+crc32.Size)[:sum+crc32.Size]
		if _, err := io.ReadFull(r, buf); err != nil {
			return end, err
		}
		if crc32.Checksum(buf[:sum], y.CastagnoliCrcTable) != binary.BigEndian.Uint32(buf[sum:]) {
			return end, nil
		}
		visit(buf[key:value], buf[0], buf[value:sum])
	}
}

// entryOffsets returns where the parts of an entry begin, and whether it fits into limit bytes.
func entryOffsets(header []byte, limit int64) (key, value, sum int, ok bool) {
	var numbers [3]uint64
	key = 2
	for i := range numbers {
		number, length := binary.Uvarint(header[min(key, len(header)):])
		if length <= 0 {
			return 0, 0, 0, false
		}
		numbers[i], key = min(number, uint64(limit)), key+length
	}
	value = key + int(numbers[0])
	sum = value + int(numbers[1])
	return key, value, sum, numbers[0] > versionSize && int64(sum+crc32.Size) <= limit
}
