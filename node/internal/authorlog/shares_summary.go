package authorlog

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Shared is an image of another registry that people share, and what its tag was according to them.
type Shared struct {
	People int `json:"people"` // number of people who share it
	// Trusted are those among them whom you trust, by your names for them; "me" is you.
	Trusted []string `json:"trusted,omitempty"`
	// Since is the day from which the tag was the first of the digests, according to the people you
	// trust or, if none of them says anything, to everybody.
	Since    time.Time `json:"since,omitzero"`
	Disputed bool      `json:"disputed,omitempty"` // the people who count for this do not agree
	// Digests is what the tag was, according to them. The digest that counts comes first: the one from
	// people you trust, or else from most people and, of equal ones, the one given for longest. There
	// are at most 8; More counts the others.
	Digests   []SaidDigest `json:"digests"`
	More      int          `json:"more,omitempty"`
	LooksLike *Likeness    `json:"looks_like,omitempty"`
}

// MaxSharedDigests bounds the digests that are told of one name.
const MaxSharedDigests = 8

// SaidDigest is an image that a tag was, according to some people.
type SaidDigest struct {
	Digest  string    `json:"digest"`
	People  int       `json:"people"`            // number of people who say so
	Trusted []string  `json:"trusted,omitempty"` // those among them whom you trust, as in Shared
	First   time.Time `json:"first"`             // the first day on which one of them said so
	Last    time.Time `json:"last"`              // the day on which the last of them began to say so
	Magnet  string    `json:"magnet"`
}

// Likeness is a better known repository with a name that looks the same.
type Likeness struct {
	Ref     string   `json:"ref"` // HOST/REPO
	People  int      `json:"people"`
	Trusted []string `json:"trusted,omitempty"`
}

// Summary tells in a line who shares an image, and whether they say the same:
//
//	shared by 12 people, 2 of them yours; same digest since 3 December
func (s *Shared) Summary(now time.Time) string {
	text := "shared by " + formatPeople(s.People)
	switch yours := len(s.Trusted); {
	case yours == 0:
	case s.People == 1:
		text += ", " + s.Trusted[0]
	default:
		text += fmt.Sprintf(", %d of them yours", yours)
	}
	since := formatDay(s.Since, now)
	switch several := len(s.Digests)+s.More > 1; {
	case s.Disputed:
		text += fmt.Sprintf("; they disagree: %d digests", len(s.Digests)+s.More)
	case several:
		text += "; yours say the same since " + since + ", others do not"
	default:
		text += "; same digest since " + since
	}
	if s.LooksLike != nil {
		return s.LooksLike.String() + "; " + text
	}
	return text
}

// String tells it after the name of the other:
//
//	looks like docker.io/library/postgres, which 12 people share
func (l *Likeness) String() string {
	verb := " share"
	if l.People == 1 {
		verb = " shares"
	}
	return "looks like " + l.Ref + ", which " + formatPeople(l.People) + verb
}

// Summary tells who says it, and since when:
//
//	11 people, alice among them, since 3 December, the last since 9 December
func (d *SaidDigest) Summary(now time.Time) string {
	text := formatPeople(d.People)
	switch {
	case len(d.Trusted) == d.People:
		text = strings.Join(d.Trusted, ", ")
	case len(d.Trusted) > 0:
		text += ", " + strings.Join(d.Trusted, ", ") + " among them"
	}
	text += ", since " + formatDay(d.First, now)
	if !d.Last.Equal(d.First) {
		text += ", the last since " + formatDay(d.Last, now)
	}
	return text
}

func formatPeople(n int) string {
	if n == 1 {
		return "1 person"
	}
	return strconv.Itoa(n) + " people"
}

func formatDay(t, now time.Time) string {
	if t.Year() == now.UTC().Year() {
		return t.Format("2 January")
	}
	return t.Format("2 January 2006")
}
