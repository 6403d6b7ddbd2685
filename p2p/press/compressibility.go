package press

import (
	"bytes"
	"sync"
)

const (
	// maxSkip is the maximum number of blocks sent uncompressed between two compression attempts.
	maxSkip = 63
	// maxFailures is the number of consecutive incompressible blocks tolerated before compression is paused.
	maxFailures = 3
)

// A Density tracks whether some content is compressible, and backs off from compressing it if not.
type Density struct {
	mu       sync.Mutex
	failures int // consecutive blocks that did not shrink
	skip     int // length of the current pause in compression, in blocks
	skipLeft int // blocks to send uncompressed before the next attempt to compress
}

// MayShrink reports whether to try compressing the next block.
func (d *Density) MayShrink() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.skipLeft > 0 {
		d.skipLeft--
		return false
	}
	return true
}

// Tried records a compression attempt: block is the original size and small the compressed size, in bytes. It reports
// whether compression saved at least an eighth.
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

// HeadSize is the number of leading bytes that IsCompressed needs.
const HeadSize = 4

// compressedMagics are the magic numbers of gzip, zstd, xz and bzip2.
var compressedMagics = [][]byte{{0x1f, 0x8b}, {0x28, 0xb5, 0x2f, 0xfd}, {0xfd, '7', 'z', 'X'}, []byte("BZh")}

// IsCompressed reports whether head starts with the magic number of gzip, zstd, xz or bzip2.
func IsCompressed(head []byte) bool {
	for _, magic := range compressedMagics {
		if bytes.HasPrefix(head, magic) {
			return true
		}
	}
	return false
}
