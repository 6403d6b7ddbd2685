package chunks

import "strconv"

const (
	tarBlock = 512
	// largeFile is from how many bytes on a file has chunks of its own.
	largeFile = 4 << 10
)

// tarScanner follows the headers of a tar, of which one after another comes into view. Where none
// is when it should be, the next one is looked for.
type tarScanner struct {
	header     int64 // where the next one is
	begin, end int64 // the last large file
}

// nextBoundary is how many bytes after at the next large file begins or ends. b is what the layer has
// there: MaxChunk and a block, or all the rest.
func (t *tarScanner) nextBoundary(at int64, b []byte) int64 {
	for {
		if t.begin > at {
			return t.begin - at
		}
		if t.end > at {
			return t.end - at
		}
		off := t.header - at
		if off < 0 || off >= MaxChunk || off+tarBlock > int64(len(b)) { // < 0: the end cut it short
			return noBoundary
		}
		size, ok := fileSize(b[off : off+tarBlock])
		t.header += tarBlock
		if !ok {
			continue
		}
		if size >= largeFile {
			t.begin = t.header
		}
		t.header += (size + tarBlock - 1) / tarBlock * tarBlock
		if size >= largeFile {
			t.end = t.header
		}
	}
}

// fileSize is how many bytes follow a header of POSIX ustar, pax or GNU tar; false: it is none.
func fileSize(h []byte) (int64, bool) {
	if string(h[257:262]) != "ustar" {
		return 0, false
	}
	sum := int64(8 * ' ') // in the place of the sum itself
	for i, c := range h {
		if i < 148 || i >= 156 {
			sum += int64(c)
		}
	}
	if want, ok := parseTarNumber(h[148:156]); !ok || want != sum {
		return 0, false
	}
	if kind := h[156]; kind >= '1' && kind <= '6' {
		return 0, true // links, devices, directories
	}
	size, ok := parseTarNumber(h[124:136])
	return size, ok && size < 1<<60
}

// parseTarNumber reads octal digits, or binary after a byte 0x80 as GNU tar writes what is larger.
func parseTarNumber(b []byte) (int64, bool) {
	if b[0] == 0x80 {
		n := int64(0)
		for _, c := range b[1:] {
			if n >= 1<<52 {
				return 0, false
			}
			n = n<<8 | int64(c)
		}
		return n, true
	}
	from, to := 0, len(b)
	for from < to && b[from] == ' ' {
		from++
	}
	for to > from && (b[to-1] == ' ' || b[to-1] == 0) {
		to--
	}
	if from == to {
		return 0, true
	}
	n, err := strconv.ParseUint(string(b[from:to]), 8, 62)
	return int64(n), err == nil
}
