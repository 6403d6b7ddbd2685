package store

import (
	"bytes"
	"os"
	"syscall"
)

// seekHole is SEEK_HOLE; see lseek(2).
const seekHole = 4

// allocate preallocates n bytes at offset from, extending f if needed. Without fallocate support, it writes the bytes.
func allocate(f *os.File, from, n int64) error {
	err := syscall.Fallocate(int(f.Fd()), 0, from, n)
	if err == syscall.EOPNOTSUPP || err == syscall.ENOSYS { //nolint:errorlint // a bare number
		return fill(f, from, n)
	}
	return err
}

// written returns the length of f without its trailing zeros, accurate to one block.
func written(f *os.File) (int64, error) {
	end, err := syscall.Seek(int(f.Fd()), 0, seekHole)
	if err != nil {
		return 0, err
	}
	for b := make([]byte, 4<<10); end > 0; end -= int64(len(b)) { // SEEK_HOLE may count preallocated blocks as data
		b = b[:min(end, int64(len(b)))]
		if _, err := f.ReadAt(b, end-int64(len(b))); err != nil {
			return 0, err
		}
		if len(bytes.Trim(b, "\x00")) > 0 {
			break
		}
	}
	return end, nil
}

// extend preallocates up to n bytes after the written part of the sparse file f.
func extend(f *os.File, n int64) error {
	end, err := written(f)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil || info.Size() <= end {
		return err
	}
	return syscall.Fallocate(int(f.Fd()), 0, end, min(n, info.Size()-end))
}

// keepSize is FALLOC_FL_KEEP_SIZE; see fallocate(2).
const keepSize = 1

// allocatePastEnd preallocates n bytes past the end of f, without changing its length. size is that length in bytes.
func allocatePastEnd(f *os.File, size, n int64) error {
	return syscall.Fallocate(int(f.Fd()), keepSize, size, n)
}
