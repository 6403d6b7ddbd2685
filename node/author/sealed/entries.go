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

// Predicate types of this package's attestations.
const (
	KeyPredicate        = "https://github.com/dockchains/dockchain/reader-key/v1"
	DocumentPredicate   = "https://github.com/dockchains/dockchain/sealed/v1"
	JournalPredicate    = "https://github.com/dockchains/dockchain/sealed-journal/v1"
	DisclosurePredicate = "https://github.com/dockchains/dockchain/disclosure/v1"
)

const (
	// MaxReaders limits the people to whom one document is encrypted, or to whom one log entry reveals a key.
	MaxReaders = 32
	// MaxDays limits how many daily keys of an encrypted journal one log entry can reveal.
	MaxDays = 366
)

// KeySubject returns the subject digest of the attestations in which author announces the public key that others use
// to encrypt documents for them.
func KeySubject(author ledger.AuthorID) digest.Digest {
	return digest.FromString("dockchain reader key " + string(author))
}

// JournalSubject returns the subject digest of the attestations that list who can decrypt copies of author's journal.
func JournalSubject(author ledger.AuthorID) digest.Digest {
	return digest.FromString("dockchain sealed journal " + string(author))
}

// SealSubject returns the subject digest of attestations that reveal the key to an encrypted document or journal.
// author and entry locate the [Seal] that describes the encrypted data.
func SealSubject(author ledger.AuthorID, entry uint64) digest.Digest {
	return digest.FromString(fmt.Sprintf("dockchain sealed %s/%d", author, entry))
}

func attest(name string, subject digest.Digest, kind string, predicate any) *ledger.Attest {
	b, _ := json.Marshal(predicate) // cannot fail for these types
	return &ledger.Attest{Name: name, Subject: subject, PredicateType: kind, Predicate: b}
}

type announcement struct {
	Recipient string `json:"recipient"`
}

// KeyAnnouncement returns the attestation that publishes recipient ("age1…") as the public key with which others
// encrypt documents for author.
func KeyAnnouncement(author ledger.AuthorID, recipient string) *ledger.Attest {
	return attest("reader key", KeySubject(author), KeyPredicate, announcement{recipient})
}

// ParseRecipient returns the public encryption key ("age1…") that attestation a announces, or "" if it announces none.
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

// Seal is the log entry that lists who can decrypt a document or the copies of a journal.
type Seal struct {
	At       time.Time         `json:"at"` // creation time claimed by the author
	Document digest.Digest     `json:"document,omitempty"`
	Size     int64             `json:"size,omitempty"`
	For      []ledger.AuthorID `json:"for,omitempty"`
	Own      []byte            `json:"own,omitempty"` // a journal's master secret, encrypted to its author
	Trustees []Trustee         `json:"trustees,omitempty"`
	Need     int               `json:"need,omitempty"`
	Lock     Lock              `json:"lock,omitzero"`
}

// Trustee is a person who holds one share of an encryption key. Box is that share, encrypted to the public key
// Recipient. For a journal, Box holds a seed from which each day's share is derived.
type Trustee struct {
	Author    ledger.AuthorID `json:"author"`
	Recipient string          `json:"recipient"`
	Box       []byte          `json:"box"`
}

// IsJournal reports whether s seals a journal rather than a document.
func (s Seal) IsJournal() bool { return s.Document == "" }

// Context returns a string that identifies author and the encrypted document. [NewLock] hashes it with each key share,
// so that a share is not valid for another document.
func (s Seal) Context(author ledger.AuthorID) string {
	return string(author) + " " + string(s.Document)
}

// TrusteeIndex returns the index of author in s.Trustees, or -1.
func (s Seal) TrusteeIndex(author ledger.AuthorID) int {
	return slices.IndexFunc(s.Trustees, func(t Trustee) bool { return t.Author == author })
}

// Attest encodes s as an attestation. name and subject are the name and digest of what it is about.
func (s Seal) Attest(name string, subject digest.Digest) *ledger.Attest {
	if s.IsJournal() {
		return attest(name, subject, JournalPredicate, s)
	}
	return attest(name, subject, DocumentPredicate, s)
}

// ParseSeal decodes a as a Seal. ok is false if it is not a valid seal.
func ParseSeal(a *ledger.Attest) (s Seal, ok bool) {
	isJournal := a.PredicateType == JournalPredicate
	if (!isJournal && a.PredicateType != DocumentPredicate) || json.Unmarshal(a.Predicate, &s) != nil || s.IsJournal() != isJournal {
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

// validAuthors reports whether all holds at most MaxReaders valid and distinct author ids.
func validAuthors(all []ledger.AuthorID) bool {
	for i, a := range all {
		if id, err := ledger.ParseAuthorID(string(a)); err != nil || id != a || i == MaxReaders || slices.Contains(all[:i], a) {
			return false
		}
	}
	return true
}

// Disclosure is a log entry that reveals the key to an encrypted document or journal, or one trustee's share of that
// key.
type Disclosure struct {
	Author ledger.AuthorID   `json:"author"` // Author and Entry locate the Seal whose key is revealed
	Entry  uint64            `json:"entry"`
	To     []ledger.AuthorID `json:"to,omitempty"` // the authors who receive the key; empty if it is revealed to everyone
	IsPart bool              `json:"part,omitempty"`
	// Day is the first day of a journal whose key is revealed, in days since 1970. Days is the number of such days.
	Day  uint32 `json:"day,omitempty"`
	Days uint32 `json:"days,omitempty"`
	// Secret is the 16-byte key or key share, one per day for a journal. Unless To is empty, it is encrypted with age.
	Secret []byte `json:"secret"`
}

// Attest encodes d as an attestation.
func (d Disclosure) Attest() *ledger.Attest {
	return attest("disclosure", SealSubject(d.Author, d.Entry), DisclosurePredicate, d)
}

// IsFor reports whether d is public or addressed to author.
func (d Disclosure) IsFor(author ledger.AuthorID) bool {
	return len(d.To) == 0 || slices.Contains(d.To, author)
}

// ParseDisclosure decodes a as a Disclosure. ok is false if it is not a valid disclosure.
func ParseDisclosure(a *ledger.Attest) (d Disclosure, ok bool) {
	if a.PredicateType != DisclosurePredicate || json.Unmarshal(a.Predicate, &d) != nil {
		return Disclosure{}, false
	}
	return d, a.Subject == SealSubject(d.Author, d.Entry) &&
		validAuthors(d.To) && validAuthors([]ledger.AuthorID{d.Author}) && d.Days <= MaxDays && d.Day < 1<<24
}

// Describe returns a one-line summary of a key announcement, seal or disclosure, and "" for other attestations.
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
