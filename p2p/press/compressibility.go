package press

import (
	"bytes"
	"sync"
)

const (
	// maxSkip is how many blocks go as they are, at most, before another one is tried.
	maxSkip = 63
	// maxFailures is how many are tried one after another before any goes as it is.
	maxFailures = 3
)

// A Density is what is known of whether the blocks of some content shrink.
type Density struct {
	mu       sync.Mutex
	failures int // so many did not shrink, one after another
	skip     int // so many blocks went as they are after the last one of these
	skipLeft int // of these, still to come
}

// MayShrink says whether the next block is to be tried.
func (d *Density) MayShrink() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.skipLeft > 0 {
		d.skipLeft--
		return false
	}
	return true
}

// Tried notes how long a block became, and tells whether it shrank enough.
func (d *Density) Tried(small, block int) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	shrank := small <= block-block/8
	if d.failures++; shrank {
		d.failures, d.skip = 0, 0
	} else if d.failures > maxFailures {
		d.skip = min(2*d.skip+1, maxSkip)
	}
	d.skipLeft = d.skip
	return shrank
}

// HeadSize is how many bytes tell whether a file is compressed.
const HeadSize = 4

// compressedMagics is how files begin that gzip, zstd, xz and bzip2 write.
var compressedMagics = [][]byte{{0x1f, 0x8b}, {0x28, 0xb5, 0x2f, 0xfd}, {0xfd, '7', 'z', 'X'}, []byte("BZh")}

// IsCompressed tells whether a file is compressed that begins so.
func IsCompressed(head []byte) bool {
	for _, magic := range compressedMagics {
		if bytes.HasPrefix(head, magic) {
			return true
		}
	}
	return false
}
