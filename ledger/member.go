package ledger

import (
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
)

// Predicate types that define the members of a private network. Both have the subject [MembersSubject]. Keys and
// signatures are in base64.
//
// MemberPredicate, in the founder's log, adds or removes a member's key. The first such entry adds the founder.
//
//	{"name":"ci","key":"…","read_only":true,"until":"2027-03-25T00:00:00Z"}
//	{"name":"bob","key":"…","removed":true,"logs":{"AUTHOR-ID":7}}
//
// MembershipPredicate, in a member's log, binds that log to the member's key. The key signs four lines: "dockchain
// membership", the founder's ID, the author's ID and the time.
//
//	{"founder":"AUTHOR-ID","key":"…","since":"2026-12-25T10:00:00Z","signature":"…"}
const (
	MemberPredicate     = "https://github.com/dockchains/dockchain/member/v1"
	MembershipPredicate = "https://github.com/dockchains/dockchain/membership/v1"
)

// MembersSubject is the fixed subject digest of all log entries about membership in a private network. It is the
// SHA-256 of "dockchain members".
const MembersSubject digest.Digest = "sha256:d446c554358d3d55ae7b0329b6e2dcecb8e04b39707e75248eeee7fc9e1076aa"

const (
	// MaxMemberName bounds the name of a member, in bytes.
	MaxMemberName = 32
	// MaxRemovedLogs is the maximum length of [Member.Logs], the author logs listed in an entry that removes a member
	// from a private network.
	MaxRemovedLogs = 256
)

// Member is the founder's statement that adds a key to a private network, or removes it permanently.
type Member struct {
	Name     string            `json:"name"`
	Key      ed25519.PublicKey `json:"key"`
	ReadOnly bool              `json:"read_only,omitempty"` // the member cannot publish
	Until    time.Time         `json:"until,omitzero"`
	Removed  bool              `json:"removed,omitempty"`
	// Logs lists, for each log of a removed member, how many entries remain valid.
	Logs map[AuthorID]uint64 `json:"logs,omitempty"`
}

// Attest encodes m as a statement for the founder's log.
func (m Member) Attest(founder AuthorID) (*Attest, error) {
	errs := []error{
		checkAuthor("the founder", founder), CheckMemberName(m.Name),
		checkField(len(m.Key) == ed25519.PublicKeySize, "the key of a member has %d bytes", ed25519.PublicKeySize),
		checkField(m.Removed || len(m.Logs) == 0, "only a removal lists logs"),
		checkField(len(m.Logs) <= MaxRemovedLogs, "a removal lists at most %d logs", MaxRemovedLogs),
	}
	for author := range m.Logs {
		errs = append(errs, checkAuthor("an author of the member", author))
	}
	m.Until = m.Until.UTC().Truncate(time.Second)
	return membersAttest(founder, MemberPredicate, m, errors.Join(errs...))
}

// MemberIn decodes the Member statement in e. It accepts only the exact encoding of [Member.Attest].
func MemberIn(e *Entry) (m Member, ok bool) {
	a, ok := e.Statement.(*Attest)
	if !ok || a.PredicateType != MemberPredicate || json.Unmarshal(a.Predicate, &m) != nil {
		return Member{}, false
	}
	again, err := m.Attest(e.Author)
	return m, err == nil && a.Content == nil && again.isSame(a)
}

// Membership binds an author's log to the private-network member who owns Key.
type Membership struct {
	Founder   AuthorID          `json:"founder"`
	Key       ed25519.PublicKey `json:"key"`
	Since     time.Time         `json:"since"`
	Signature []byte            `json:"signature"`
}

// NewMembership returns a Membership for author, signed with the member's key.
func NewMembership(founder, author AuthorID, key ed25519.PrivateKey, now time.Time) Membership {
	m := Membership{Founder: founder, Key: ed25519.PublicKey(key[ed25519.SeedSize:]), Since: now.UTC().Truncate(time.Second)}
	m.Signature = ed25519.Sign(key, m.signed(author))
	return m
}

func (m Membership) signed(author AuthorID) []byte {
	return fmt.Appendf(nil, "dockchain membership\n%s\n%s\n%s\n", m.Founder, author, m.Since.Format(time.RFC3339))
}

// Attest verifies m's signature and encodes m as a statement for the author's log.
func (m Membership) Attest(author AuthorID) (*Attest, error) {
	m.Since = m.Since.UTC().Truncate(time.Second)
	signed := len(m.Key) == ed25519.PublicKeySize && ed25519.Verify(m.Key, m.signed(author), m.Signature)
	err := errors.Join(
		checkAuthor("the founder", m.Founder),
		checkAuthor("the author", author),
		checkField(signed, "the member's key did not sign for this author"),
	)
	return membersAttest(author, MembershipPredicate, m, err)
}

// MembershipIn reads what Membership.Attest wrote for the entry's author, and verifies its signature.
func MembershipIn(e *Entry) (m Membership, ok bool) {
	a, ok := e.Statement.(*Attest)
	if !ok || a.PredicateType != MembershipPredicate || json.Unmarshal(a.Predicate, &m) != nil {
		return Membership{}, false
	}
	again, err := m.Attest(e.Author)
	return m, err == nil && a.Content == nil && again.isSame(a)
}

func membersAttest(by AuthorID, predicateType string, predicate any, err error) (*Attest, error) {
	if err != nil {
		return nil, err
	}
	b, err := json.Marshal(predicate)
	if err != nil {
		return nil, checkField(false, "%v", err)
	}
	return &Attest{Name: string(by), Subject: MembersSubject, PredicateType: predicateType, Predicate: b}, nil
}

// CheckMemberName returns an error if name is not a valid member name. The name can replace the author ID in image
// references, where a dot would make it a registry host.
func CheckMemberName(name string) error {
	return errors.Join(
		checkField(len(name) <= MaxMemberName && isRepo(name) && !strings.ContainsAny(name, "./"),
			"%q: a name is at most %d lower-case letters and digits, with - or _ between them", clip(name), MaxMemberName),
		checkField(name != "me" && name != "localhost", "%q means something else on every node", clip(name)),
	)
}
