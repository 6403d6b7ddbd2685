package note

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	// MaxSize is the maximum size of a note in bytes, enough for 16 post-quantum signatures.
	MaxSize = 64 << 10
	// MaxSigs bounds the signature lines of a note.
	MaxSigs = 64

	dash = "— "
)

var strictBase64 = base64.StdEncoding.Strict()

// Sig is a signature line.
type Sig struct {
	Name string
	ID   uint32
	Raw  []byte // signature bytes after the key ID
}

// Note is a text with signatures, none of them verified.
type Note struct {
	Text string // the signed text, including its final newline
	Sigs []Sig
}

// IsName reports whether s can be the name of a key.
func IsName(s string) bool {
	return s != "" && utf8.ValidString(s) && !strings.ContainsRune(s, '+') &&
		strings.IndexFunc(s, func(r rune) bool { return unicode.IsSpace(r) || r < 0x20 }) < 0
}

// Encode returns the note in its wire format.
func (n Note) Encode() []byte {
	b := append([]byte(n.Text), '\n')
	return append(b, EncodeSigs(n.Sigs)...)
}

// EncodeSigs returns signature lines, each with its newline.
func EncodeSigs(sigs []Sig) []byte {
	var b []byte
	for _, s := range sigs {
		b = append(b, dash+s.Name+" "...)
		b = strictBase64.AppendEncode(b, append(binary.BigEndian.AppendUint32(nil, s.ID), s.Raw...))
		b = append(b, '\n')
	}
	return b
}

// Parse parses a signed note without verifying its signatures.
func Parse(b []byte) (Note, error) {
	if err := checkBytes(b); err != nil {
		return Note{}, err
	}
	split := bytes.LastIndex(b, []byte("\n\n"))
	if split < 0 {
		return Note{}, fmt.Errorf("%w: no empty line before the signatures", ErrMalformed)
	}
	sigs, err := parseSigs(b[split+2:])
	if err != nil {
		return Note{}, err
	}
	return Note{Text: string(b[:split+1]), Sigs: sigs}, nil
}

// ParseSigs parses one or more signature lines, such as a witness's response.
func ParseSigs(b []byte) ([]Sig, error) {
	if err := checkBytes(b); err != nil {
		return nil, err
	}
	return parseSigs(b)
}

func checkBytes(b []byte) error {
	if len(b) > MaxSize {
		return fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLarge, len(b), MaxSize)
	}
	if !utf8.Valid(b) || bytes.IndexFunc(b, func(r rune) bool { return r < 0x20 && r != '\n' }) >= 0 {
		return fmt.Errorf("%w: control characters or no UTF-8", ErrMalformed)
	}
	return nil
}

func parseSigs(b []byte) ([]Sig, error) {
	lines, ok := strings.CutSuffix(string(b), "\n")
	if !ok {
		return nil, fmt.Errorf("%w: no signatures, or the last line is not closed", ErrMalformed)
	}
	var sigs []Sig
	for line := range strings.SplitSeq(lines, "\n") {
		sig, ok := parseSig(line)
		if !ok || len(sigs) == MaxSigs {
			return nil, fmt.Errorf("%w: malformed signature line, or more than %d", ErrMalformed, MaxSigs)
		}
		sigs = append(sigs, sig)
	}
	return sigs, nil
}

func parseSig(line string) (Sig, bool) {
	line, ok := strings.CutPrefix(line, dash)
	if !ok {
		return Sig{}, false
	}
	name, b64, ok := strings.Cut(line, " ")
	raw, err := strictBase64.DecodeString(b64)
	if !ok || err != nil || !IsName(name) || len(raw) < 5 {
		return Sig{}, false
	}
	return Sig{Name: name, ID: binary.BigEndian.Uint32(raw), Raw: raw[4:]}, true
}

// With returns a copy of n with sigs added. A signature replaces an existing one with the same name and key ID. With
// returns ErrTooLarge if the result would exceed MaxSigs or MaxSize.
func (n Note) With(sigs ...Sig) (Note, error) {
	out := Note{Text: n.Text, Sigs: slices.Clone(n.Sigs)}
	for _, s := range sigs {
		same := func(t Sig) bool { return t.Name == s.Name && t.ID == s.ID }
		if i := slices.IndexFunc(out.Sigs, same); i >= 0 {
			out.Sigs[i] = s
			continue
		}
		out.Sigs = append(out.Sigs, s)
	}
	if len(out.Sigs) > MaxSigs || len(out.Encode()) > MaxSize {
		return Note{}, fmt.Errorf("%w: with %d signatures", ErrTooLarge, len(out.Sigs))
	}
	return out, nil
}

// Adopt returns a copy of n with those untrusted sigs that verify under one of keys, and reports whether anything
// changed. It keeps each key's newest signature, and removes invalid ones attributed to keys. If the note would be too
// large, Adopt drops the signatures by anyone other than keys and the log itself (named in the text's first line).
// A cosignature over an hour ahead of the system clock gives way to a current one.
func (n Note) Adopt(sigs []Sig, keys ...Key) (Note, bool, error) {
	var fresh []Sig
	now := time.Now().Unix()
	clean := Note{Text: n.Text, Sigs: slices.Clone(n.Sigs)}
	for _, k := range keys {
		clean.Sigs = slices.DeleteFunc(clean.Sigs, func(s Sig) bool { return k.Made(s) && !k.Verify(n.Text, s) })
		best, known, err := clean.Find(k)
		if err != nil {
			return Note{}, false, err
		}
		better := false
		for _, s := range sigs {
			if k.Verify(n.Text, s) && (!known || supersedes(s, best, now)) {
				best, known, better = s, true, true
			}
		}
		if better {
			fresh = append(fresh, best)
		}
	}
	changed := len(fresh) > 0 || len(clean.Sigs) < len(n.Sigs)
	out, err := clean.With(fresh...)
	if errors.Is(err, ErrTooLarge) {
		out, err = clean.known(keys).With(fresh...)
	}
	return out, changed, err
}

// known returns a copy of the checkpoint n with only the signatures attributed to the log that issued it or to one of
// keys.
func (n Note) known(keys []Key) Note {
	origin, _, _ := strings.Cut(n.Text, "\n")
	out := Note{Text: n.Text}
	for _, s := range n.Sigs {
		if s.Name == origin || slices.ContainsFunc(keys, func(k Key) bool { return k.Made(s) }) {
			out.Sigs = append(out.Sigs, s)
		}
	}
	return out
}

// maxAhead is how many seconds a witness's clock may be ahead of the local one, as in package policy.
const maxAhead = 60 * 60

// supersedes reports whether the cosignature a replaces b. The later one wins, unless it alone is in the future. Then
// either clock may be wrong, and the one closer to now wins.
func supersedes(a, b Sig, now int64) bool {
	at, timed := Time(a)
	bt, _ := Time(b)
	if early, late := min(at, bt), max(at, bt); early <= now+maxAhead && late > now+maxAhead && late-now > now-early {
		return timed && at < bt
	}
	return timed && at > bt
}
