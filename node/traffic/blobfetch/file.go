package blobfetch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
)

// A File is a partial download that survives a crash.
//
// While it has only trusted bytes in order, it is as long as those. Otherwise it ends with a table of its ranges, in
// the first block after the blob's end. Numbers are big-endian:
//
//	"dockchain ranges"  blob size (8)  count (8)  count × (from (8), to (8))  zeros  CRC-32 of all before (4)
//
// Nothing is synced, so after a power cut both the table and the length can cover bytes that were lost. All bytes that
// a file has when it is opened are therefore untrusted. A file of the blob's full size without a table is
// BitTorrent's, and counts as empty.
type File struct {
	f        *os.File
	size     int64
	have     Set
	hasTable bool
	unsaved  int64 // bytes that the table does not list yet
}

const (
	tableMagic  = "dockchain ranges"
	tableSize   = 4096
	tableRanges = (tableSize - len(tableMagic) - 16 - 4) / 16
	// saveStep is the most bytes that a crash loses.
	saveStep = 256 << 10
)

// OpenFile opens or creates the partial download of a blob of the given size, and returns what it has.
func OpenFile(path string, size int64) (*File, Progress, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, Progress{}, fmt.Errorf("opening partial download: %w", err)
	}
	saved, length, err := readProgress(f, size)
	if err == nil && length > 0 && len(saved.Have) == 0 {
		err = f.Truncate(0)
	}
	if err != nil {
		return nil, Progress{}, fmt.Errorf("opening partial download: %w", errors.Join(err, f.Close()))
	}
	return &File{f: f, size: size, have: saved.Have, hasTable: len(saved.Have) > 0 && length > size}, saved, nil
}

// Saved returns the ranges in the partial download at path, or none if it cannot be read.
func Saved(path string, size int64) Set {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close() // read-only
	saved, _, _ := readProgress(f, size)
	return saved.Have
}

func readProgress(f *os.File, size int64) (saved Progress, length int64, err error) {
	if length, err = f.Seek(0, io.SeekEnd); err != nil {
		return saved, 0, err
	}
	table := make([]byte, tableSize)
	if length >= tableSize {
		if _, err := f.ReadAt(table, length-tableSize); err != nil {
			return saved, 0, err
		}
	}
	switch {
	case length == MaxFileSize(size):
		saved.Have = decodeTable(table, size)
	case length < size && !bytes.HasPrefix(table, []byte(tableMagic)): // another manifest may claim another size
		saved.Have = Set(nil).With(Range{0, length})
	}
	return saved, length, nil
}

// MaxFileSize returns how large the partial download of a blob can become.
func MaxFileSize(blobSize int64) int64 { return tableOffset(blobSize) + tableSize }

func tableOffset(size int64) int64 { return (size + tableSize - 1) / tableSize * tableSize }

func encodeTable(have Set, size int64) []byte {
	have = have[:min(len(have), tableRanges)]
	b := append(make([]byte, 0, tableSize), tableMagic...)
	for _, pair := range append(Set{{size, int64(len(have))}}, have...) {
		b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, uint64(pair.From)), uint64(pair.To))
	}
	b = b[:tableSize-4]
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// decodeTable returns the ranges in table, or none if it is not exactly what encodeTable writes.
func decodeTable(table []byte, size int64) (have Set) {
	for b := table[min(len(table), len(tableMagic)+16):]; len(b) >= 16+4; b = b[16:] {
		r := Range{int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[8:]))}
		if 0 <= r.From && r.From < r.To && r.To <= size {
			have = have.With(r)
		}
	}
	if !bytes.Equal(table, encodeTable(have, size)) {
		return nil
	}
	return have
}

// ReadAt implements [Store].
func (f *File) ReadAt(b []byte, off int64) (int, error) { return f.f.ReadAt(b, off) }

// Write implements [Store].
func (f *File) Write(b []byte, off int64, now Progress) error {
	if !f.hasTable && now.Trusted.End(0) < now.Have.Len() {
		if err := f.Save(); err != nil {
			return err
		}
	}
	if _, err := f.f.WriteAt(b, off); err != nil {
		return fmt.Errorf("writing download: %w", err)
	}
	if f.have, f.unsaved = now.Have, f.unsaved+int64(len(b)); f.hasTable && f.unsaved >= saveStep {
		return f.Save()
	}
	return nil
}

// Save writes the table.
func (f *File) Save() error {
	if _, err := f.f.WriteAt(encodeTable(f.have, f.size), tableOffset(f.size)); err != nil {
		return fmt.Errorf("writing download: %w", err)
	}
	f.hasTable, f.unsaved = true, 0
	return nil
}

// Discard implements [Store]. It replaces the file, because others may still be reading the old one.
func (f *File) Discard(keep Set) error {
	old := f.f
	if err := os.Remove(old.Name()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("removing partial download: %w", err)
	}
	next, _, err := OpenFile(old.Name(), f.size)
	if err != nil {
		return err
	}
	defer old.Close() // it is deleted
	if *f = *next; keep.End(0) < keep.Len() {
		if err := f.Save(); err != nil {
			return err
		}
	}
	for _, r := range keep {
		if _, err := io.Copy(io.NewOffsetWriter(f.f, r.From), io.NewSectionReader(old, r.From, r.Len())); err != nil {
			return fmt.Errorf("saving the progress of a download: %w", err)
		}
	}
	f.have = keep
	return nil
}

// Close closes the file. If isVerified is set, it leaves exactly the blob.
func (f *File) Close(isVerified bool) (err error) {
	if f.hasTable && isVerified {
		err = f.f.Truncate(f.size)
	} else if f.hasTable {
		err = f.Save()
	}
	return errors.Join(err, f.f.Close())
}
