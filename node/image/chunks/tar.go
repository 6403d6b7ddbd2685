package chunks

import "strconv"

const (
	tarBlock = 512
	// largeFile is the size in bytes from which a file in a layer's tar gets chunk boundaries at its start and end.
	largeFile = 4 << 10
)

// tarScanner follows the headers of a streamed tar to find file boundaries. After an invalid header it scans for the
// next valid one.
type tarScanner struct {
	header     int64 // byte offset in the layer of the next tar header
	begin, end int64 // byte range in the tar of the latest file of 4 KiB or more
}

// nextBoundary returns the distance from offset at to the next start or end of a large file, or noBoundary. b holds
// the data at that offset: at least MaxChunk+tarBlock bytes, or the rest of the layer.
func (t *tarScanner) nextBoundary(at int64, b []byte) int64 {
	for {
		if t.begin > at {
			return t.begin - at
		}
		if t.end > at {
			return t.end - at
		}
		off := t.header - at
		if off < 0 || off >= MaxChunk || off+tarBlock > int64(len(b)) { // off < 0: truncated final header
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

// fileSize returns the size of the data after a ustar, pax or GNU tar header. It returns false if h is not a valid
// header.
func fileSize(h []byte) (int64, bool) {
	if string(h[257:262]) != "ustar" {
		return 0, false
	}
	sum := int64(8 * ' ') // the checksum field counts as spaces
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

// parseTarNumber parses an octal field, or GNU tar's base-256 encoding, which starts with 0x80.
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
