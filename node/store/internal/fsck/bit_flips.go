package fsck

const (
	// maxCorrected limits the bytes in which a flipped bit is sought. Data with other damage then passes its CRC-32 by
	// chance in at most one of 65,000 cases.
	maxCorrected = 8 << 10
	// maxSearches limits the searches of one salvage. One that fails can take half a second.
	maxSearches = 32
)

// A place is the start of a block or a log entry.
type place struct {
	path   string
	offset int64
}

// bitFlips has the results of searches for a flipped bit: its number, or -1.
type bitFlips map[place]int

// correct flips the one bit of data that makes isIntact true, if there is one.
func (known bitFlips) correct(at place, data []byte, isIntact func() bool) {
	flip := func(bit int) { data[bit/8] ^= 1 << (bit % 8) }
	if bit, wasSought := known[at]; wasSought {
		if bit >= 0 {
			flip(bit)
		}
		return
	}
	if len(known) >= maxSearches {
		return
	}
	known[at] = -1
	for bit := range 8 * min(len(data), maxCorrected) {
		flip(bit)
		if isIntact() {
			known[at] = bit
			return
		}
		flip(bit)
	}
}
