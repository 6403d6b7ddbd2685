package dated

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"math/big"
	"slices"
	"time"
)

const (
	// HeaderSize is the size of a Bitcoin block header in bytes. Blocks is the number of consecutive block headers
	// that a Bitcoin timestamp must contain.
	HeaderSize, Blocks = 80, 6
	// MinDifficulty is the default minimum proof-of-work difficulty of a Bitcoin block header in a timestamp.
	// Bitcoin's real difficulty has exceeded 1.2e14 since 2025, and this is a quarter of that. A timestamp needs six
	// headers, so forging one costs as much work as mining 6/4 = 1.5 real blocks.
	MinDifficulty = 3e13
	// maxBlockTimeSkew is how far the time in a header may be off.
	maxBlockTimeSkew = 2 * time.Hour
)

// Chain verifies timestamps that are anchored in the Bitcoin blockchain.
type Chain struct {
	// MinDifficulty is the difficulty required of each block header. Zero means the constant MinDifficulty.
	MinDifficulty float64
	// Has reports whether a header is in the user's own copy of the chain; height is a hint. If it is set, it takes the
	// place of MinDifficulty.
	Has func(header []byte, height uint64) (bool, error)
}

// Check verifies that s is an OpenTimestamps proof that anchors text in a Bitcoin block. It returns a time before
// which text existed, and a name for the timestamp's source. It implements [Checker].
func (c Chain) Check(s Stamp, text string) (before time.Time, by string, err error) {
	sum := sha256.Sum256([]byte(text))
	paths, err := ParsePaths(s.Token, sum[:])
	if err != nil {
		return before, "", err
	}
	if len(s.Headers) != Blocks*HeaderSize {
		return before, "", notDated("the stamp must have the headers of %d blocks", Blocks)
	}
	header := s.Headers[:HeaderSize]
	i := slices.IndexFunc(paths, func(p Path) bool { return !p.IsPending && bytes.Equal(p.Message, header[36:68]) })
	if i < 0 {
		return before, "", notDated("the stamp is about something else, or of another block")
	}
	if err := c.checkWork(s.Headers); err != nil {
		return before, "", err
	}
	if c.Has != nil {
		if has, err := c.Has(header, paths[i].Height); err != nil {
			return before, "", notDated("cannot read your headers of Bitcoin: %v", err)
		} else if !has {
			return before, "", notDated("the block %s is not among your headers of Bitcoin", BlockID(header))
		}
	}
	mined := time.Unix(int64(binary.LittleEndian.Uint32(header[68:])), 0)
	return mined.Add(maxBlockTimeSkew + time.Hour - 1).Truncate(time.Hour).UTC(), "Bitcoin's block " + BlockID(header), nil
}

func (c Chain) checkWork(headers []byte) error {
	easiest := new(big.Float).SetInt(new(big.Int).Lsh(big.NewInt(0xffff), 208)) // the target of difficulty 1
	floor, _ := easiest.Quo(easiest, big.NewFloat(cmp.Or(c.MinDifficulty, MinDifficulty))).Int(nil)
	var last []byte
	for header := range slices.Chunk(headers, HeaderSize) {
		target := targetOf(binary.LittleEndian.Uint32(header[72:]))
		switch {
		case last != nil && !bytes.Equal(header[4:36], last):
			return notDated("its blocks do not follow each other")
		case new(big.Int).SetBytes(reversed(hashOf(header))).Cmp(target) > 0:
			return notDated("a block lacks the work that it claims")
		case c.Has == nil && target.Cmp(floor) > 0:
			return notDated("its blocks have too little work to be Bitcoin's")
		}
		last = hashOf(header)
	}
	return nil
}

// targetOf decodes Bitcoin's compact proof-of-work target: a length byte and a three-byte mantissa with a sign bit.
func targetOf(bits uint32) *big.Int {
	if bits&0x800000 != 0 {
		return new(big.Int)
	}
	n := big.NewInt(int64(bits & 0x7fffff))
	return n.Rsh(n.Lsh(n, 8*uint(bits>>24)), 24)
}

func hashOf(header []byte) []byte {
	sum := sha256.Sum256(header)
	sum = sha256.Sum256(sum[:])
	return sum[:]
}

func reversed(b []byte) []byte {
	slices.Reverse(b)
	return b
}

// BlockID returns the block's hash in the conventional byte-reversed hex form.
func BlockID(header []byte) string { return hex.EncodeToString(reversed(hashOf(header))) }
