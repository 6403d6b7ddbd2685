package transfers

import (
	"errors"
	"io"
)

// AwaitContent waits until c is complete, and reports each increment of bytes to the callback. It skips over stored data
// instead of reading it.
func AwaitContent(c Content, onProgress func(int64)) error {
	s, ok := c.(interface{ Skip() (int64, error) })
	if !ok {
		_, err := io.Copy(ProgressWriter(onProgress), c)
		return err
	}
	for {
		n, err := s.Skip()
		if n > 0 {
			onProgress(n)
		}
		if errors.Is(err, io.EOF) || (n == 0 && err == nil) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// ProgressWriter is an io.Writer that discards data and calls the function with the size of each write.
type ProgressWriter func(int64)

func (c ProgressWriter) Write(b []byte) (int, error) {
	c(int64(len(b)))
	return len(b), nil
}
