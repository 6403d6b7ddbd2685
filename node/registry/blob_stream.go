package registry

import (
	"io"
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
