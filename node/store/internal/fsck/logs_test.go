package fsck

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/dgraph-io/badger/v4/y"
)

func FuzzDecodeLog(f *testing.F) {
	entry := []byte("\x02\x00\x09\x01\x00k12345678v")
	entry = binary.BigEndian.AppendUint32(entry, crc32.Checksum(entry, y.CastagnoliCrcTable))
	f.Add(append(make([]byte, logHeaderSize), entry...))
	f.Add(append(make([]byte, logHeaderSize), "\x00\x00\xff\xff\xff\xff\x7f\x01\x00"...))
	f.Fuzz(func(t *testing.T, log []byte) {
		decode := func(b []byte) int64 {
			visit := onlyCommitted(func(_ []byte, meta byte, value []byte) { valueLogs{}.has(meta, value) })
			end, _ := decodeLog(bufio.NewReader(bytes.NewReader(b)), int64(len(b)), visit)
			return end
		}
		end := decode(log)
		if again := decode(log[:end]); again != end {
			t.Errorf("the intact part has %d bytes, but %d on its own", end, again)
		}
	})
}
