package ledger

import (
	"bytes"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"
)

// JudgementPredicate is the type of the Attest by which an author says that somebody else judges
// images well, until a time. Whoever trusts the one heeds the other a little. Unlike a [Vouch] it
// gives a log no room. The last word on an author counts; one that has ended takes it back.
// Whoever does not know the type takes it for another predicate:
//
//	{"trusts":"bafkrei…","until":"2027-12-21T00:00:00Z"}
const JudgementPredicate = "https://github.com/dockchains/dockchain/judgement/v1"

// Judgement says that an author judges images well.
type Judgement struct {
	Of    AuthorID
	Until time.Time // to the second, in UTC
}

// Attest is the statement that says so in a log. Its subject is the author's first entry.
func (j *Judgement) Attest() (*Attest, error) {
	if err := errors.Join(checkAuthor("whose judgement is trusted", j.Of), checkYear("until", j.Until)); err != nil {
		return nil, err
	}
	b := appendString([]byte(`{"trusts":`), string(j.Of))
	b = append(appendMember(b, "until", j.Until.UTC().Format(timeLayout)), '}')
	return &Attest{Name: string(j.Of), Subject: j.Of.Inception(), PredicateType: JudgementPredicate, Predicate: b}, nil
}

// Inception is the digest of an author's first entry, which the id is made of.
func (id AuthorID) Inception() digest.Digest { return digest.Digest("sha256:" + id.inceptionHash()) }

var errNoJudgement = errors.New("it trusts nobody's judgement")

// JudgementIn reads what Attest wrote, and nothing that can be read in another way.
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

// isSame compares statements that have their predicates in them.
func (s *Attest) isSame(other *Attest) bool {
	return s.Name == other.Name && s.Subject == other.Subject && s.PredicateType == other.PredicateType && bytes.Equal(s.Predicate, other.Predicate)
}
