package metainfo

import (
	"bytes"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
)

// counted is a file that is open.
type counted struct{ open *atomic.Int64 }

func (c counted) Close() error { c.open.Add(-1); return nil }

// An image of thousands of layers is read whole with few files open at a time, and none in the end.
func TestManyFiles(t *testing.T) {
	t.Parallel()
	var open, most atomic.Int64
	files, want := make([]Source, 5000), []byte(nil)
	for i := range files {
		data := randomBytes(uint64(i), i%90)
		want = append(want, data...)
		files[i] = Source{Path: []string{fmt.Sprint(i)}, Size: int64(len(data)), Open: func() (io.ReaderAt, io.Closer, error) {
			if n := open.Add(1); n > most.Load() {
				most.Store(n)
			}
			return bytes.NewReader(data), counted{&open}, nil
		}}
	}
	f := NewFiles(files)
	for range 2 {
		got := make([]byte, len(want))
		if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("other bytes, %v", err)
		}
	}
	if err := f.Close(); err != nil || open.Load() != 0 || most.Load() > maxOpenFiles+1 {
		t.Errorf("%d files are open, %d were, %v", open.Load(), most.Load(), err)
	}
}
