package transfers

import (
	"io"
	"time"
)

// yieldRate limits a yieldingReader, in bytes per second. Indexing at this rate takes a third of a core.
const yieldRate = 32 << 20

// Yielding returns r for background work: it slows down while clients pull.
func (p *PullList) Yielding(r io.ReadCloser) io.ReadCloser { return yieldingReader{r, p} }

type yieldingReader struct {
	io.ReadCloser
	pulls *PullList
}

func (r yieldingReader) Read(b []byte) (int, error) {
	n, err := r.ReadCloser.Read(b)
	if r.pulls.HasActiveClients() {
		time.Sleep(time.Duration(n) * time.Second / yieldRate)
	}
	return n, err
}
