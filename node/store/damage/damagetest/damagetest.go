// Package damagetest damages files for tests.
package damagetest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Ways lists the kinds of damage that [Apply] knows.
func Ways() []string { return []string{"flipped", "zeroed", "cut short", "empty", "missing"} }

// Apply damages a file in place. It flips and cuts in the middle of the part before any trailing zeros.
func Apply(t testing.TB, way, path string) {
	t.Helper()
	data, size := read(t, path)
	middle := len(data) / 2
	must(t, os.Chmod(path, 0o600))
	switch way {
	case "flipped":
		Flip(t, path, int64(middle))
	case "zeroed":
		must(t, errors.Join(os.Truncate(path, 0), os.Truncate(path, size)))
	case "cut short":
		must(t, os.Truncate(path, int64(middle)))
	case "empty":
		must(t, os.Truncate(path, 0))
	case "missing":
		must(t, os.Remove(path))
	default:
		t.Fatalf("unknown damage %q", way)
	}
}

// Flip inverts one bit of the byte at offset. An empty file gets one byte.
func Flip(t testing.TB, path string, offset int64) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	var b [1]byte
	_, _ = f.ReadAt(b[:], offset)
	_, err = f.WriteAt([]byte{b[0] ^ 1}, offset)
	must(t, errors.Join(err, f.Close()))
}

// Largest returns the file with the most data among those that match pattern in dir.
func Largest(t testing.TB, dir, pattern string) (path string) {
	t.Helper()
	matches, err := fs.Glob(os.DirFS(dir), pattern)
	if len(matches) == 0 {
		t.Fatalf("%s has no %s: %v", dir, pattern, err)
	}
	most := -1
	for _, match := range matches {
		if data, _ := read(t, filepath.Join(dir, match)); len(data) > most {
			path, most = filepath.Join(dir, match), len(data)
		}
	}
	return path
}

// Copy returns a temporary copy of a small data directory. If the directory is open and idle, the copy is what a crash
// would leave.
func Copy(t testing.TB, dir string) string {
	t.Helper()
	to := t.TempDir()
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		target := to + strings.TrimPrefix(path, dir)
		switch {
		case err != nil:
			return err
		case e.IsDir():
			return os.MkdirAll(target, 0o700)
		case !e.Type().IsRegular():
			return nil
		}
		data, size := read(t, path)
		return errors.Join(os.WriteFile(target, data, 0o600), os.Truncate(target, size))
	}))
	return to
}

// read returns a file's content without trailing zeros, and its size. A long run of zeros counts as the end, because
// the files of an open database are mostly holes.
func read(t testing.TB, path string) (data []byte, size int64) {
	t.Helper()
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	for {
		block, err := io.ReadAll(io.LimitReader(f, 64<<10))
		must(t, err)
		if bytes.Count(block, []byte{0}) == len(block) {
			break
		}
		data = append(data, block...)
	}
	size, err = f.Seek(0, io.SeekEnd)
	must(t, err)
	return bytes.TrimRight(data, "\x00"), size
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Randomly damages one of the files in Badger's directory, larger ones more often. It returns the way, and where.
func Randomly(t testing.TB, r *rand.Rand, dir string) (way, where string) {
	t.Helper()
	var paths []string
	for _, pattern := range []string{"*.sst", "*.mem", "*.vlog", "MANIFEST"} {
		matches, _ := filepath.Glob(filepath.Join(dir, pattern))
		for _, path := range matches {
			data, _ := read(t, path)
			paths = append(paths, slices.Repeat([]string{path}, 1+min(len(data)>>10, 12))...)
		}
	}
	path := paths[r.IntN(len(paths))]
	data, size := read(t, path)
	offset := r.Int64N(int64(max(len(data), 1)))
	switch n := r.IntN(10); {
	case n < 1:
		way = "flipped"
		Flip(t, path, offset)
	case n < 4:
		way = "overwritten"
		Overwrite(t, path, offset, bytes.Repeat([]byte{0xa5}, int(min(64, size-offset))))
	case n < 8:
		way, offset = "zeroed sector", offset/512*512
		Overwrite(t, path, offset, make([]byte, min(512, size-offset)))
	default:
		way = Ways()[1+r.IntN(4)]
		Apply(t, way, path)
	}
	return way, fmt.Sprintf("%s at %d of %d", filepath.Base(path), offset, len(data))
}

// Overwrite writes data into a file at offset.
func Overwrite(t testing.TB, path string, offset int64, data []byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	_, err = f.WriteAt(data, offset)
	must(t, errors.Join(err, f.Close()))
}
