package store

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"

	"github.com/dgraph-io/badger/v4"
)

const (
	// watermarkFile holds a version that Badger has made durable (8 bytes, big-endian), and its CRC-32. A database with
	// less has lost writes. The file is not synced: it may lag behind the database, but is never ahead.
	watermarkFile = "committed"
	// watermarkKey is rewritten by each transaction. Otherwise the newest version could be a deletion, which a
	// compaction drops.
	watermarkKey = "meta/committed"
)

// A watermark writes the watermarkFile.
type watermark struct {
	mu      sync.Mutex
	file    *os.File // nil if it cannot be written
	version uint64
}

// readWatermark returns the version in the watermarkFile of dir, or 0 if that is missing or damaged itself.
func readWatermark(dir string) uint64 {
	b, _ := os.ReadFile(filepath.Join(dir, watermarkFile))
	return decodeWatermark(b)
}

func decodeWatermark(b []byte) uint64 {
	if len(b) < 12 || crc32.ChecksumIEEE(b[:8]) != binary.BigEndian.Uint32(b[8:]) {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

func encodeWatermark(version uint64) []byte {
	b := binary.BigEndian.AppendUint64(nil, version)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

func (w *watermark) open(dir string) (err error) {
	w.file, err = os.OpenFile(filepath.Join(dir, watermarkFile), os.O_WRONLY|os.O_CREATE, 0o600)
	return err
}

// commit commits txn, and then raises the watermark.
func (w *watermark) commit(txn *badger.Txn) error {
	err := txn.Set([]byte(watermarkKey), nil)
	if errors.Is(err, badger.ErrTxnTooBig) {
		return txn.Commit() // the next transaction covers this one
	}
	if err == nil {
		err = txn.Commit()
	}
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.version = max(w.version, txn.ReadTs()+1) // Badger does not reveal the commit's version, which is at least this
	if w.file != nil {
		_, _ = w.file.WriteAt(encodeWatermark(w.version), 0) // it may lag
	}
	return nil
}

func (w *watermark) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.file != nil {
		_ = w.file.Close() // it may lag
		w.file = nil
	}
}
