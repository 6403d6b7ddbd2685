package ledger

import (
	"encoding/json"
	"errors"

	"github.com/opencontainers/go-digest"
)

// WithdrawalPredicate is the type of an Attest by which the founder of a private network revokes releases of a former
// member. Its subject is [MembersSubject].
//
//	{"author":"AUTHOR-ID","repo":"app","tag":"1.0","through":7,"reason":"leaks a token"}
//	{"author":"AUTHOR-ID","digest":"sha256:…","through":7}
const WithdrawalPredicate = "https://github.com/dockchains/dockchain/withdrawal/v1"

// ReasonWithdrawn is the prefix of the explanation given for a withdrawn release.
const ReasonWithdrawn = "the network's founder withdrew it"

// A Withdrawal revokes another author's releases of a tag or a digest, as a [Revoke] in that author's log would.
type Withdrawal struct {
	Author    AuthorID      `json:"author"`
	Digest    digest.Digest `json:"digest,omitempty"`
	Repo      string        `json:"repo,omitempty"`
	Tag       string        `json:"tag,omitempty"`
	LastValid uint64        `json:"last_valid,omitempty"` // releases up to this index in Author's log stay valid
	Through   uint64        `json:"through"`              // releases of Tag after this log index stay valid
	Reason    string        `json:"reason,omitempty"`
}

// String returns the withdrawn tag or digest.
func (w Withdrawal) String() string { return w.revoke().String() }

func (w Withdrawal) revoke() *Revoke {
	return &Revoke{Digest: w.Digest, Repo: w.Repo, Tag: w.Tag, LastValid: w.LastValid, Reason: w.Reason}
}

// Covers reports whether e is a release that w withdraws.
func (w Withdrawal) Covers(e *Entry) bool {
	r := e.Release
	if r == nil || e.Author != w.Author || e.Index <= w.LastValid {
		return false
	}
	return r.Image.Digest == w.Digest || (r.Repo == w.Repo && r.Tag == w.Tag && e.Index <= w.Through)
}

// Attest encodes w as a statement for the log of founder, the author who created the private network.
func (w Withdrawal) Attest(founder AuthorID) (*Attest, error) {
	return membersAttest(founder, WithdrawalPredicate, w, errors.Join(
		checkAuthor("the founder", founder),
		checkAuthor("the author", w.Author),
		checkField(w.Author != founder, "a withdrawal is about another author"),
		w.revoke().Check(),
	))
}

// WithdrawalIn returns the withdrawal in e. It accepts only the encoding that Withdrawal.Attest writes.
func WithdrawalIn(e *Entry) (w Withdrawal, ok bool) {
	a, ok := e.Statement.(*Attest)
	if !ok || a.PredicateType != WithdrawalPredicate || json.Unmarshal(a.Predicate, &w) != nil {
		return Withdrawal{}, false
	}
	again, err := w.Attest(e.Author)
	return w, err == nil && a.Content == nil && again.isSame(a)
}

// ApplyWithdrawals makes the ledger treat a release as revoked whenever reason returns a non-empty explanation for it.
func (l *Ledger) ApplyWithdrawals(reason func(release *Entry) string) { l.withdrawn.Store(&reason) }

func (l *Ledger) withdrawnReason(e *Entry) string {
	if reason := l.withdrawn.Load(); reason != nil {
		return (*reason)(e)
	}
	return ""
}
