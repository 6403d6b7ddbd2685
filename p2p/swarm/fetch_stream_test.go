package swarm

import (
	"bytes"
	"errors"
	"io"
	"os"
	"testing"
)

// Job.Content receives every byte once and in order, including resumed data.
func TestFetchContent(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	a, b := tn.node("alice"), tn.node("bob")
	bl := newBlob(t, 7, 3<<20+1)
	a.shelf.put(bl.info, bl.source())
	job := bl.job(t, "alice")
	if err := os.WriteFile(job.Partial, bl.data[:1<<20], 0o600); err != nil {
		t.Fatal(err)
	}
	var content bytes.Buffer
	job.Content = &content
	res, err := b.Fetch(within(t, patience), job)
	if err != nil {
		t.Fatal(err)
	}
	if res.Resumed != 1<<20 || !bytes.Equal(content.Bytes(), bl.data) {
		t.Errorf("%d bytes passed by, %d of them resumed", content.Len(), res.Resumed)
	}
}

type failingWriter struct{ error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.error }

func TestFetchContentRefused(t *testing.T) {
	t.Parallel()
	tn := newTown(t)
	a, b := tn.node("alice"), tn.node("bob")
	bl := newBlob(t, 8, 1<<20)
	a.shelf.put(bl.info, bl.source())
	job := bl.job(t, "alice")
	job.Content = failingWriter{io.ErrShortBuffer}
	if _, err := b.Fetch(within(t, patience), job); !errors.Is(err, io.ErrShortBuffer) {
		t.Errorf("got %v", err)
	}
}
