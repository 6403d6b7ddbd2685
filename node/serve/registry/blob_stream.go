package registry

import (
	"io"
	"os"
	"sync"
)

const (
	// streamBufferSize is the most that is sent at a time of a blob that is still downloading.
	streamBufferSize = 128 << 10
	// waitBufferSize is the size of a read that is likely to block.
	waitBufferSize = 1 << 10
)

var streamBuffers = sync.Pool{New: func() any { return new([streamBufferSize]byte) }}

// copyStream is io.Copy for a source that blocks most of the time. Hundreds of clients may wait for one download, so
// it waits with a small buffer, and borrows a large one only while src has data ready.
func copyStream(dst io.Writer, src io.Reader) (written int64, err error) {
	// copyOnce reports whether src filled buf, and so probably has more.
	copyOnce := func(buf []byte) bool {
		n, readErr := src.Read(buf)
		if n > 0 {
			n, err = dst.Write(buf[:n])
			written += int64(n)
		}
		if err == nil {
			err = readErr
		}
		return err == nil && n == len(buf)
	}
	small := make([]byte, waitBufferSize)
	for err == nil {
		for more := copyOnce(small); more; {
			large := streamBuffers.Get().(*[streamBufferSize]byte)
			more = copyOnce(large[:])
			streamBuffers.Put(large)
		}
	}
	if err == io.EOF {
		return written, nil
	}
	return written, err
}

// A sectionReader is a downloading blob that can be sent from its file.
type sectionReader interface {
	io.Seeker
	// NextSection waits for the blob's next n bytes, and returns a file that is positioned at them. It does not advance
	// the blob. n is 0 if they are in no file.
	NextSection() (f *os.File, n int64, err error)
}

// sendSections sends up to limit bytes of blob as they arrive. It stops at the first byte that is in no file.
func (w *stallWriter) sendSections(blob sectionReader, limit int64) (total int64, err error) {
	for total < limit {
		f, n, err := blob.NextSection()
		if n == 0 || err != nil {
			return total, err
		}
		n, err = w.sendFile(f, min(n, limit-total, writeStep))
		if total += n; n == 0 || err != nil {
			return total, err
		}
		_ = w.rc.Flush() // the next write reports the error
		if _, err := blob.Seek(n, io.SeekCurrent); err != nil {
			return total, err
		}
	}
	return total, nil
}
