package gzipchunks

import (
	"cmp"
	"io"
	"slices"
)

// A File receives the rebuilt bytes.
type File interface {
	io.ReaderAt
	io.WriterAt
}

// Most writes follow each other, but a chunk that repeats goes to all its places at once.
const pageSize, cachedPages = 16 << 10, 512

// A pageCache writes bits to a File, and leaves the bits around them as they are.
type pageCache struct {
	file  File
	size  int64
	pages [cachedPages]page
	err   error
}

type page struct {
	offset int64
	data   []byte
}

// write stores the bits from start to end. They are in data, whose first byte is the one with start.
func (c *pageCache) write(data []byte, start, end int64) {
	if start == end {
		return
	}
	first, last := start/8, (end-1)/8
	before, after := c.from(first)[0], c.from(last)[0]
	for at := first; at <= last; {
		at += int64(copy(c.from(at), data[at-first:last+1-first]))
	}
	keep := func(at int64, old, mask byte) {
		b := &c.from(at)[0]
		*b = *b&^mask | old&mask
	}
	keep(first, before, 1<<(start%8)-1)
	keep(last, after, 0xfe<<((end-1)%8))
}

// from returns the bytes from offset to the end of their page.
func (c *pageCache) from(offset int64) []byte {
	p, start := &c.pages[offset/pageSize%cachedPages], offset-offset%pageSize
	if len(p.data) == 0 || p.offset != start {
		c.evict(p)
		p.offset, p.data = start, slices.Grow(p.data, pageSize)[:min(pageSize, c.size-start)]
		n, err := c.file.ReadAt(p.data, start)
		if clear(p.data[n:]); err != io.EOF {
			c.err = cmp.Or(c.err, err)
		}
	}
	return p.data[offset-start:]
}

func (c *pageCache) evict(p *page) {
	if len(p.data) > 0 && c.err == nil {
		_, c.err = c.file.WriteAt(p.data, p.offset)
	}
	p.data = p.data[:0]
}

func (c *pageCache) flush() error {
	for i := range c.pages {
		c.evict(&c.pages[i])
	}
	return c.err
}
