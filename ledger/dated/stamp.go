package dated

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/crypto/cryptobyte"
)

// MaxStamp bounds an encoded stamp, in bytes.
const MaxStamp = 16 << 10

// ErrNotDated says that a stamp proves nothing. The rest of the message says why.
var ErrNotDated = errors.New("not dated")

func notDated(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrNotDated, fmt.Sprintf(format, args...))
}

// Kind is who gives a date.
type Kind uint8

// The kinds.
const (
	Authority Kind = 1
	Bitcoin   Kind = 2
)

// Stamp is what a service gave for a checkpoint.
type Stamp struct {
	Kind         Kind
	Token        []byte   // a TimeStampToken in DER, or a timestamp of OpenTimestamps without the header of its file
	Headers      []byte   // of Bitcoin's blocks, 80 bytes each
	Certificates [][]byte // in DER: the authority's own, and those between it and a root
}

// Encode gives the form of the package comment, or nil if that would be longer than MaxStamp.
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

// Checker verifies that a stamp is about the text of a checkpoint. It gives the time before which that text existed, and
// who says so. Its errors are ErrNotDated.
type Checker interface {
	Check(s Stamp, text string) (before time.Time, by string, err error)
}

// Trust is a Checker for both kinds. Its zero value has the defaults.
type Trust struct {
	Authorities Authorities
	Chain       Chain
}

// Check implements Checker.
func (t Trust) Check(s Stamp, text string) (before time.Time, by string, err error) {
	switch s.Kind {
	case Authority:
		return t.Authorities.Check(s, text)
	case Bitcoin:
		return t.Chain.Check(s, text)
	}
	return before, "", notDated("the stamp is of a kind that this program does not know")
}

// CheckClock refuses a date that has not come by some clock, beyond what clocks differ by. It is apart from Check, whose
// answers can be kept.
func CheckClock(kind Kind, before, now time.Time) error {
	room := 5 * time.Minute
	if kind == Bitcoin {
		room += 2 * maxBlockTimeSkew
	}
	if before.Sub(now) > room {
		return notDated("its time, %s, is ahead of this machine's clock", before.UTC().Format(time.DateTime))
	}
	return nil
}
