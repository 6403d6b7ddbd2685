package dated

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/crypto/cryptobyte"
)

// MaxStamp bounds an encoded stamp, in bytes.
const MaxStamp = 16 << 10

// ErrNotDated means that a timestamp failed verification. The rest of the message says why.
var ErrNotDated = errors.New("not dated")

func notDated(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrNotDated, fmt.Sprintf(format, args...))
}

// Kind identifies the type of service that issued a timestamp.
type Kind uint8

// Timestamp kinds: RFC 3161 and OpenTimestamps.
const (
	Authority Kind = 1
	Bitcoin   Kind = 2
)

// Stamp is a timestamp that an external service issued for a checkpoint.
type Stamp struct {
	Kind         Kind
	Token        []byte   // a DER TimeStampToken, or an OpenTimestamps proof without its file header
	Headers      []byte   // Bitcoin block headers, 80 bytes each
	Certificates [][]byte // the authority's certificate and intermediates, in DER
}

// Encode returns the binary form described in the package comment, or nil if it would exceed MaxStamp.
func (s Stamp) Encode() []byte {
	var b cryptobyte.Builder
	add := func(b *cryptobyte.Builder, part []byte) {
		b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(part) })
	}
	b.AddUint8(uint8(s.Kind))
	add(&b, s.Token)
	add(&b, s.Headers)
	b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) {
		for _, c := range s.Certificates {
			add(b, c)
		}
	})
	encoded, err := b.Bytes()
	if err != nil || len(encoded) > MaxStamp {
		return nil
	}
	return encoded
}

// DecodeStamp reads what Encode wrote, and verifies nothing.
func DecodeStamp(b []byte) (s Stamp, err error) {
	var token, headers, all, one cryptobyte.String
	in := cryptobyte.String(b)
	ok := len(b) <= MaxStamp && in.ReadUint8((*uint8)(&s.Kind)) && in.ReadUint16LengthPrefixed(&token) && in.ReadUint16LengthPrefixed(&headers) &&
		in.ReadUint16LengthPrefixed(&all) && in.Empty()
	for ok && !all.Empty() {
		ok = all.ReadUint16LengthPrefixed(&one)
		s.Certificates = append(s.Certificates, one)
	}
	if !ok {
		return Stamp{}, notDated("the stamp is broken, or has more than %d bytes", MaxStamp)
	}
	s.Token, s.Headers = token, headers
	return s, nil
}

// Checker verifies that a stamp covers a checkpoint's text. Check returns a time before which the text existed, and
// the issuer's name. Its errors wrap ErrNotDated.
type Checker interface {
	Check(s Stamp, text string) (before time.Time, by string, err error)
}

// Trust is a Checker for both RFC 3161 and Bitcoin stamps. The zero value uses the defaults.
type Trust struct {
	Authorities Authorities
	Chain       Chain
}

// Check verifies that s is a valid RFC 3161 or Bitcoin timestamp of text. It returns a time before which text existed,
// and the issuer's name. It implements [Checker].
func (t Trust) Check(s Stamp, text string) (before time.Time, by string, err error) {
	switch s.Kind {
	case Authority:
		return t.Authorities.Check(s, text)
	case Bitcoin:
		return t.Chain.Check(s, text)
	}
	return before, "", notDated("the stamp is of a kind that this program does not know")
}

// CheckClock returns an error if a stamp's time, before, is further ahead of now than clock skew can explain. It is
// separate from Check so that Check's results can be cached.
func CheckClock(kind Kind, before, now time.Time) error {
	tolerance := 5 * time.Minute
	if kind == Bitcoin {
		tolerance += 2 * maxBlockTimeSkew
	}
	if before.Sub(now) > tolerance {
		return notDated("its time, %s, is ahead of this machine's clock", before.UTC().Format(time.DateTime))
	}
	return nil
}
