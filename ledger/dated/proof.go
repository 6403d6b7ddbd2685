package dated

import (
	"encoding/base64"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// Proof dates the beginning of a log whose later checkpoint somebody has.
//
// Its bytes are the origin (with one byte of length), the size (8 bytes), the root, the hashes (with two bytes of length)
// and the stamp.
type Proof struct {
	Checkpoint ledger.Checkpoint // that the stamp is about
	Growth     []tlog.Hash       // the proof that the later one is consistent with it
	Stamp      Stamp             // with its certificates
}

const proofPrefix = "dated:"

// MaxProofs bounds those in a file.
const MaxProofs = 1024

// Line is its text, with a line end.
func (p Proof) Line() string {
	var b cryptobyte.Builder
	b.AddUint8LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes([]byte(p.Checkpoint.Origin)) })
	b.AddUint64(p.Checkpoint.Size)
	b.AddBytes(p.Checkpoint.Root[:])
	b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) {
		for _, h := range p.Growth {
			b.AddBytes(h[:])
		}
	})
	b.AddBytes(p.Stamp.Encode())
	encoded, _ := b.Bytes() // an origin that is too long gives a line that does not read
	return proofPrefix + " " + base64.StdEncoding.EncodeToString(encoded) + ".\n"
}

// ParseProofs reads up to MaxProofs of the lines in a text, also after a mail program has broken or quoted them. It counts
// those that do not read.
func ParseProofs(text string) (all []Proof, broken int) {
	for _, line := range strings.SplitN(text, proofPrefix, MaxProofs+1)[1:] {
		line, _, _ = strings.Cut(line, ".")
		b, err := base64.StdEncoding.DecodeString(strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) || r == '>' {
				return -1
			}
			return r
		}, line))
		var p Proof
		var origin, hashes cryptobyte.String
		in := cryptobyte.String(b)
		ok := err == nil && in.ReadUint8LengthPrefixed(&origin) && in.ReadUint64(&p.Checkpoint.Size) && in.CopyBytes(p.Checkpoint.Root[:]) &&
			in.ReadUint16LengthPrefixed(&hashes) && len(hashes)%tlog.HashSize == 0
		if p.Stamp, err = DecodeStamp(in); !ok || err != nil {
			broken++
			continue
		}
		for h := range slices.Chunk(hashes, tlog.HashSize) {
			p.Growth = append(p.Growth, tlog.Hash(h))
		}
		p.Checkpoint.Origin = string(origin)
		all = append(all, p)
	}
	return all, broken
}

// Check verifies that a later checkpoint, which the caller has verified, begins with the dated one.
func (p Proof) Check(later ledger.Checkpoint, c Checker) (before time.Time, by string, err error) {
	if p.Checkpoint.Origin != later.Origin || p.Checkpoint.Size == 0 || ledger.CheckConsistency(p.Growth, p.Checkpoint, later) != nil {
		return before, "", notDated("the stamp is about another log")
	}
	return c.Check(p.Stamp, p.Checkpoint.Text())
}
