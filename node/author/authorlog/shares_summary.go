package authorlog

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Shared describes who shares an image from another registry, and which digests they report for its tag.
type Shared struct {
	People int `json:"people"` // number of people who share it
	// Trusted lists the sharers whom you trust, by your names for them; "me" is you.
	Trusted []string `json:"trusted,omitempty"`
	// Since is the day on which someone you trust first reported the tag's top-ranked digest. If nobody you trust
	// shares the tag, it is the day of anyone's first report.
	Since    time.Time `json:"since,omitzero"`
	Disputed bool      `json:"disputed,omitempty"` // sharers disagree on the digest; only trusted ones count, if any
	// Digests are the digests reported for the tag, best first: by trusted sharers, then number of sharers, then age.
	// There are at most 8; More counts the others.
	Digests   []SaidDigest `json:"digests"`
	More      int          `json:"more,omitempty"`
	LooksLike *Likeness    `json:"looks_like,omitempty"`
}

// MaxSharedDigests limits the digests that are listed for one shared tag.
const MaxSharedDigests = 8

// SaidDigest is a digest that a tag in another registry pointed to, according to people who share that image.
type SaidDigest struct {
	Digest  string    `json:"digest"`
	People  int       `json:"people"`            // number of sharers who report this digest
	Trusted []string  `json:"trusted,omitempty"` // names of the sharers whom you trust
	First   time.Time `json:"first"`             // day of the earliest report
	Last    time.Time `json:"last"`              // day on which the newest sharer first reported it
	Magnet  string    `json:"magnet"`
}

// Likeness is a better known repository with a name that looks the same.
type Likeness struct {
	Ref     string   `json:"ref"` // the better known repository, as HOST/REPO
	People  int      `json:"people"`
	Trusted []string `json:"trusted,omitempty"`
}

// Summary returns one line on who shares the image and whether they agree on its digest:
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

// String returns the warning to print after the name of the lesser-known repository:
//
//	looks like docker.io/library/postgres, which 12 people share
func (l *Likeness) String() string {
	verb := " share"
	if l.People == 1 {
		verb = " shares"
	}
	return "looks like " + l.Ref + ", which " + formatPeople(l.People) + verb
}

// Summary returns one line on who reports the digest, and since when:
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
