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

// Proof proves the age of a prefix of a log to someone who has a later checkpoint.
//
// It is encoded as the origin (one-byte length prefix), the size (8 bytes), the root, the hashes (two-byte length
// prefix) and the stamp.
type Proof struct {
	Checkpoint ledger.Checkpoint // the timestamped checkpoint
	Growth     []tlog.Hash       // consistency proof from Checkpoint to the one passed to Check
	Stamp      Stamp             // the checkpoint's timestamp, including its certificates
}

const proofPrefix = "dated:"

// MaxProofs is the maximum number of timestamp proofs read from one file.
const MaxProofs = 1024

// Line encodes p as a newline-terminated "dated:" line.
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
	encoded, _ := b.Bytes() // an overlong origin yields an unparsable line
	return proofPrefix + " " + base64.StdEncoding.EncodeToString(encoded) + ".\n"
}

// ParseProofs parses up to MaxProofs "dated:" lines in text, even if a mail program has wrapped or quoted them. broken
// is the number of malformed lines.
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

// Check verifies that the checkpoint later extends p.Checkpoint, then verifies p's timestamp with c. It returns a time
// before which p.Checkpoint existed, and the name of the timestamp's issuer. The caller must have verified later.
func (p Proof) Check(later ledger.Checkpoint, c Checker) (before time.Time, by string, err error) {
	if p.Checkpoint.Origin != later.Origin || p.Checkpoint.Size == 0 || ledger.CheckConsistency(p.Growth, p.Checkpoint, later) != nil {
		return before, "", notDated("the stamp is about another log")
	}
	return c.Check(p.Stamp, p.Checkpoint.Text())
}
