package swarm

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

// Writes reach the file in order by sync or Close, and the caller may reuse its buffer immediately.
func TestWriteBehind(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w := newWriteBehind(f, func(err error) { t.Errorf("failed: %v", err) })
	want := randomBytes(500, 5*maxChunk+5)
	b := make([]byte, len(want))
	write := func(from, to int) {
		t.Helper()
		clear(b)
		if n, err := w.WriteAt(b[from:to], int64(from)); n != to-from || err != nil {
			t.Fatalf("writing = %d, %v", n, err)
		}
		copy(b, want)
		if n, err := w.WriteAt(b[from:to], int64(from)); n != to-from || err != nil {
			t.Fatalf("writing = %d, %v", n, err)
		}
		clear(b)
	}
	check := func(what string, n int) {
		t.Helper()
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want[:n]) {
			t.Errorf("%s: %d bytes, %v, which are not the %d that were written", what, len(got), err, n)
		}
	}
	write(0, 4*maxChunk+1)
	if err := w.sync(); err != nil {
		t.Fatal(err)
	}
	check("after sync", 4*maxChunk+1)
	write(4*maxChunk+1, len(want))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	check("after Close", len(want))
	if err := w.sync(); err == nil {
		t.Error("sync after Close says that all is well")
	}
}

// A write error is reported immediately, and later writes fail.
func TestWriteBehindFails(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(path) // to read
	if err != nil {
		t.Fatal(err)
	}
	var failed atomic.Int64
	w := newWriteBehind(f, func(error) { failed.Add(1) })
	defer w.Close()
	if _, err := w.WriteAt([]byte("hello"), 0); err != nil {
		t.Fatalf("the first write says %v, before it can know", err)
	}
	first := w.sync()
	if _, ok := errors.AsType[*os.PathError](first); !ok {
		t.Errorf("sync = %v", first)
	}
	if _, err := w.WriteAt([]byte("hello"), 0); !errors.Is(err, first) {
		t.Errorf("writing on = %v, want %v", err, first)
	}
	if n := failed.Load(); n != 1 {
		t.Errorf("it was told %d times", n)
	}
}
