package ledger

import (
	"bytes"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"
)

// JudgementPredicate is the predicate type of an Attest that declares trust in another author's judgement of images
// until a given time. Users who trust the signer then give that author some weight too. Unlike a [Vouch], it grants no
// log quota. The latest statement about an author wins, and an expired one withdraws the trust. Programs that do not
// know the type treat it as a generic attestation. The predicate is
//
//	{"trusts":"bafkrei…","until":"2027-12-21T00:00:00Z"}
const JudgementPredicate = "https://github.com/dockchains/dockchain/judgement/v1"

// Judgement declares that the signer trusts the author Of to assess images, until the time Until.
type Judgement struct {
	Of    AuthorID
	Until time.Time // when the trust expires, in UTC and whole seconds
}

// Attest encodes j as a log statement. Its subject is the first entry of the trusted author.
func (j *Judgement) Attest() (*Attest, error) {
	if err := errors.Join(checkAuthor("trusted author", j.Of), checkYear("until", j.Until)); err != nil {
		return nil, err
	}
	b := appendString([]byte(`{"trusts":`), string(j.Of))
	b = append(appendMember(b, "until", j.Until.UTC().Format(timeLayout)), '}')
	return &Attest{Name: string(j.Of), Subject: j.Of.Inception(), PredicateType: JudgementPredicate, Predicate: b}, nil
}

// Inception returns the digest of the author's first entry, from which the ID is derived.
func (id AuthorID) Inception() digest.Digest { return digest.Digest("sha256:" + id.inceptionHash()) }

var errNoJudgement = errors.New("it trusts nobody's judgement")

// JudgementIn decodes the Judgement in a. It accepts only the exact encoding of [Judgement.Attest].
func JudgementIn(a *Attest) (*Judgement, error) {
	if a.PredicateType != JudgementPredicate || a.Content != nil {
		return nil, errNoJudgement
	}
	j := &Judgement{}
	r := &jsonReader{all: a.Predicate, text: string(a.Predicate)}
	r.lit(`{"trusts":`)
	j.Of = r.author()
	r.lit(`,"until":`)
	j.Until = r.time("until")
	r.lit("}")
	if r.end() != nil {
		return nil, errNoJudgement
	}
	if again, err := j.Attest(); err != nil || !again.isSame(a) {
		return nil, errNoJudgement
	}
	return j, nil
}

// isSame reports whether two attestations with inline predicates are equal.
func (s *Attest) isSame(other *Attest) bool {
	return s.Name == other.Name && s.Subject == other.Subject && s.PredicateType == other.PredicateType && bytes.Equal(s.Predicate, other.Predicate)
}
