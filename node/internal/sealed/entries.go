package sealed

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"filippo.io/age"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// The types of the attestations.
const (
	KeyPredicate        = "https://github.com/dockchains/dockchain/reader-key/v1"
	DocumentPredicate   = "https://github.com/dockchains/dockchain/sealed/v1"
	JournalPredicate    = "https://github.com/dockchains/dockchain/sealed-journal/v1"
	DisclosurePredicate = "https://github.com/dockchains/dockchain/disclosure/v1"
)

const (
	// MaxReaders bounds those of a document, and of a disclosure.
	MaxReaders = 32
	// MaxDays bounds those of one disclosure.
	MaxDays = 366
)

// KeySubject is what the announcement of a reader's key is about.
func KeySubject(author ledger.AuthorID) digest.Digest {
	return digest.FromString("dockchain reader key " + string(author))
}

// JournalSubject is what the seals of an author's journals are about.
func JournalSubject(author ledger.AuthorID) digest.Digest {
	return digest.FromString("dockchain sealed journal " + string(author))
}

// SealSubject is what the disclosures of a seal are about.
func SealSubject(author ledger.AuthorID, entry uint64) digest.Digest {
	return digest.FromString(fmt.Sprintf("dockchain sealed %s/%d", author, entry))
}

func attest(name string, subject digest.Digest, kind string, predicate any) *ledger.Attest {
	b, _ := json.Marshal(predicate) // of plain values
	return &ledger.Attest{Name: name, Subject: subject, PredicateType: kind, Predicate: b}
}

type announcement struct {
	Recipient string `json:"recipient"`
}

// KeyAnnouncement says under which key an author reads.
func KeyAnnouncement(author ledger.AuthorID, recipient string) *ledger.Attest {
	return attest("reader key", KeySubject(author), KeyPredicate, announcement{recipient})
}

// ParseRecipient is the key that an attestation announces, or "".
func ParseRecipient(a *ledger.Attest) string {
	var k announcement
	if a.PredicateType != KeyPredicate || json.Unmarshal(a.Predicate, &k) != nil {
		return ""
	}
	if _, err := age.ParseX25519Recipient(k.Recipient); err != nil {
		return ""
	}
	return k.Recipient
}

// Seal says who can open a document, or the copies of a journal.
type Seal struct {
	At       time.Time         `json:"at"` // as its author claims
	Document digest.Digest     `json:"document,omitempty"`
	Size     int64             `json:"size,omitempty"`
	For      []ledger.AuthorID `json:"for,omitempty"`
	Own      []byte            `json:"own,omitempty"` // of a journal: the secret that all keys come from, for its author
	Trustees []Trustee         `json:"trustees,omitempty"`
	Need     int               `json:"need,omitempty"`
	Lock     Lock              `json:"lock,omitzero"`
}

// Trustee has a part, or of a journal a seed.
type Trustee struct {
	Author    ledger.AuthorID `json:"author"`
	Recipient string          `json:"recipient"`
	Box       []byte          `json:"box"`
}

// IsJournal tells the two kinds apart.
func (s Seal) IsJournal() bool { return s.Document == "" }

// Context is that of its lock.
func (s Seal) Context(author ledger.AuthorID) string {
	return string(author) + " " + string(s.Document)
}

// TrusteeIndex is an author's place among the trustees, or -1.
func (s Seal) TrusteeIndex(author ledger.AuthorID) int {
	return slices.IndexFunc(s.Trustees, func(t Trustee) bool { return t.Author == author })
}

// Attest is its entry.
func (s Seal) Attest(name string, subject digest.Digest) *ledger.Attest {
	if s.IsJournal() {
		return attest(name, subject, JournalPredicate, s)
	}
	return attest(name, subject, DocumentPredicate, s)
}

// ParseSeal reads one, and reports whether an attestation is one.
func ParseSeal(a *ledger.Attest) (s Seal, ok bool) {
	isJournal := a.PredicateType == JournalPredicate
	if !isJournal && a.PredicateType != DocumentPredicate || json.Unmarshal(a.Predicate, &s) != nil || s.IsJournal() != isJournal {
		return Seal{}, false
	}
	if !isJournal && (s.Document.Validate() != nil || s.Document.Algorithm() != digest.SHA256 || s.Size < 1 || s.Size > MaxDocument) {
		return Seal{}, false
	}
	var trustees []ledger.AuthorID
	for _, t := range s.Trustees {
		trustees = append(trustees, t.Author)
	}
	n := len(trustees)
	return s, n <= MaxTrustees && s.Need <= n && s.Need >= min(n, 1) && validAuthors(trustees) && validAuthors(s.For)
}

// validAuthors wants few, and none twice.
func validAuthors(all []ledger.AuthorID) bool {
	for i, a := range all {
		if id, err := ledger.ParseAuthorID(string(a)); err != nil || id != a || i == MaxReaders || slices.Contains(all[:i], a) {
			return false
		}
	}
	return true
}

// Disclosure hands over the key of a seal, or a trustee's part of it.
type Disclosure struct {
	Author ledger.AuthorID   `json:"author"` // of the seal
	Entry  uint64            `json:"entry"`
	To     []ledger.AuthorID `json:"to,omitempty"` // none: everybody
	IsPart bool              `json:"part,omitempty"`
	// Of a journal: the first day, counted from 1970, and how many.
	Day  uint32 `json:"day,omitempty"`
	Days uint32 `json:"days,omitempty"`
	// Secret has 16 bytes, or so many for each day. Unless it is for everybody, they are in an age file.
	Secret []byte `json:"secret"`
}

// Attest is its entry.
func (d Disclosure) Attest() *ledger.Attest {
	return attest("disclosure", SealSubject(d.Author, d.Entry), DisclosurePredicate, d)
}

// IsFor reports whether an author gets the secret.
func (d Disclosure) IsFor(author ledger.AuthorID) bool {
	return len(d.To) == 0 || slices.Contains(d.To, author)
}

// ParseDisclosure reads one, and reports whether an attestation is one.
func ParseDisclosure(a *ledger.Attest) (d Disclosure, ok bool) {
	if a.PredicateType != DisclosurePredicate || json.Unmarshal(a.Predicate, &d) != nil {
		return Disclosure{}, false
	}
	return d, a.Subject == SealSubject(d.Author, d.Entry) && validAuthors(d.To) && validAuthors([]ledger.AuthorID{d.Author}) && d.Days <= MaxDays && d.Day < 1<<24
}

// Describe tells people what an attestation of these types says, or is "".
func Describe(a *ledger.Attest) string {
	if key := ParseRecipient(a); key != "" {
		return "reads sealed documents with " + key
	}
	if s, ok := ParseSeal(a); ok && s.IsJournal() {
		return fmt.Sprintf("seals copies of the journal; %d of %d trustees can open them", s.Need, len(s.Trustees))
	} else if ok {
		return "a sealed document about " + string(a.Subject)
	}
	d, ok := ParseDisclosure(a)
	if !ok {
		return ""
	}
	what, whom := fmt.Sprintf("entry %d of %s", d.Entry, d.Author), "everybody"
	if d.Days > 0 {
		what = fmt.Sprintf("%s to %s of the journal of %s", formatDay(d.Day), formatDay(d.Day+d.Days-1), d.Author)
	}
	if d.IsPart {
		what = "a trustee's part of " + what
	}
	if len(d.To) > 0 {
		whom = string(d.To[0])
	}
	if len(d.To) > 1 {
		whom += fmt.Sprintf(" and %d more", len(d.To)-1)
	}
	return "discloses " + what + " to " + whom
}

func formatDay(day uint32) string { return time.Unix(int64(day)*86400, 0).UTC().Format(time.DateOnly) }
