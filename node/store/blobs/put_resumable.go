package blobs

import (
	"context"
	"io"
	"os"

	"github.com/opencontainers/go-digest"
)

// PutResumable is [Store.Put] for a known size. If it is interrupted, even by a crash, the bytes that it has read stay
// as the partial file of key, unless that is longer. To resume, start r with that file. Concurrent calls replace the
// file, but never change its bytes. On a file system without hard links, nothing stays.
func (s *Store) PutResumable(ctx context.Context, key, d digest.Digest, size int64, r io.Reader) error {
	earlier, _ := sizeOf(s.Partial(key))
	return s.put(ctx, d, size, r, &partialLink{path: s.Partial(key), from: earlier, to: size})
}

// A partialLink gives a staged file a second name while it is incomplete. A nil link does nothing.
type partialLink struct {
	path     string
	from, to int64 // the sizes between which the file has that name
	isLinked bool
}

// update is called after each write. Its errors only keep a later call from resuming.
func (l *partialLink) update(staged string, size int64) {
	switch {
	case l == nil:
	case size >= l.to:
		_ = os.Remove(l.path)
	case size >= l.from && !l.isLinked:
		_ = os.Remove(l.path)
		_ = os.Link(staged, l.path)
		l.isLinked = true
	}
}

// A linkingWriter writes a staged file, and updates its link.
type linkingWriter struct {
	file file
	link *partialLink
	size int64
}

func (w *linkingWriter) Write(b []byte) (int, error) {
	n, err := w.file.Write(b)
	w.size += int64(n)
	w.link.update(w.file.Name(), w.size)
	return n, err
}
