package trustpolicy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/openpgp"
	"github.com/dockchains/dockchain/node/author/people"
)

const (
	// maxStatements limits the ratings of images and people that are used from each author's log.
	maxStatements = 4096
	// maxRatingReads limits the ratings from which those are chosen: over three years of fifty a day.
	maxRatingReads = 16 * maxStatements
	// maxVouched limits how many people's ratings can count because one author vouches for them. The author's newest
	// vouches are used.
	maxVouched = 100
)

// statements holds the valid log entries of one author that affect image scores: reports of running an image,
// endorsements, and statements of trust in other people's ratings.
type statements struct {
	ran      []*ledger.Report
	endorsed []endorsement
	vouches  []*ledger.Judgement
}

type endorsement struct {
	repo  index.Repo
	image digest.Digest
	by    string // the OpenPGP key that signed, if one did: "openpgp:" and its fingerprint
}

// statementsOf returns author's ratings of images and people, from the cache if they have not changed.
func (rt *Rater) statementsOf(author ledger.AuthorID) (*statements, error) {
	if stale := rt.followed.begin(author); !stale && rt.byAuthor[author] != nil {
		return rt.byAuthor[author], nil
	}
	s := &statements{}
	rt.byAuthor[author] = s
	if rt.deps.Validator.IsFrozen(author) { // a forked log does not count
		return s, nil
	}
	if _, err := rt.deps.Ledger.Head(author); err != nil {
		for _, e := range rt.unrevokedRemote(author) {
			s.add(e.Statement)
		}
		s.keepLatest()
		return s, nil
	}
	ratings, err := rt.ratingsBy(author)
	if err != nil {
		delete(rt.byAuthor, author)
		return nil, err
	}
	for _, r := range ratings {
		s.ran = append(s.ran, r.decoded.ran...)
		s.endorsed = append(s.endorsed, r.decoded.endorsed...)
		s.vouches = append(s.vouches, r.decoded.vouches...)
	}
	s.keepLatest()
	return s, nil
}

// add records the log statement st if it affects images' reputation scores. Call it in log order.
func (s *statements) add(st ledger.Statement) {
	switch st := st.(type) {
	case *ledger.Endorse:
		s.endorsed = append(s.endorsed, endorsement{repo: index.Repo{Author: st.Author, Name: st.Repo}, image: st.Digest})
	case *ledger.Attest:
		if r, err := ledger.ReportIn(st); err == nil {
			s.ran = append(s.ran, r)
		} else if j, err := ledger.JudgementIn(st); err == nil {
			s.vouches = append(s.vouches, j)
		} else if signed, err := ledger.SignatureIn(st); err == nil {
			s.addSignature(signed)
		}
	}
}

// addSignature records an image signature, possibly by an OpenPGP key, as an endorsement.
func (s *statements) addSignature(signed ledger.ImageSignature) {
	e := endorsement{repo: index.Repo{Name: signed.Repository}, image: signed.Digest} // upstream, unless the name starts with an author id
	author, repo, _ := strings.Cut(signed.Repository, "/")
	if id, err := ledger.ParseAuthorID(author); err == nil {
		e.repo = index.Repo{Author: id, Name: repo}
	}
	if len(signed.OpenPGP) > 0 {
		found, err := openpgp.ReadSignatures(signed.OpenPGP)
		if err != nil || len(found) != 1 {
			return
		}
		e.by = "openpgp:" + found[0].Signer()
	}
	s.endorsed = append(s.endorsed, e)
}

// keepLatest keeps only the newest run report for each image and period, and the newest statement of trust in each
// person.
func (s *statements) keepLatest() {
	s.ran = lastByKey(s.ran, func(r *ledger.Report) string {
		return fmt.Sprint(r.Repository(), "@", r.Digest, " ", r.From.Unix())
	})
	s.vouches = lastByKey(s.vouches, func(j *ledger.Judgement) string { return string(j.Of) })
}

// lastByKey returns the last element of all for each key, in reverse order.
func lastByKey[T any](all []T, key func(T) string) []T {
	seen := map[string]bool{}
	out := make([]T, 0, len(all))
	for _, one := range slices.Backward(all) {
		if k := key(one); !seen[k] {
			seen[k] = true
			out = append(out, one)
		}
	}
	return out // the newest first
}

// vouched returns the authors whose image ratings the author of s has declared to trust, as of now.
func (s *statements) vouched(now time.Time) (all []ledger.AuthorID) {
	for _, j := range s.vouches {
		if j.Until.After(now) && len(all) < maxVouched {
			all = append(all, j.Of)
		}
	}
	return all
}

// trustCircle is the set of people whose ratings count. The user and trusted people are keyed by name, and the authors
// they vouch for by id.
type trustCircle struct {
	named   []string
	authors map[string][]ledger.AuthorID // each person's author ids
	owner   map[ledger.AuthorID]string
	vouches map[string][]string
	weights map[string]map[string]float64 // cached weight of each person's ratings, by the image's publisher
}

func (rt *Rater) buildCircle(trusted *people.Trust) (*trustCircle, error) {
	c := &trustCircle{
		authors: map[string][]ledger.AuthorID{},
		owner:   map[ledger.AuthorID]string{},
		vouches: map[string][]string{},
		weights: map[string]map[string]float64{},
	}
	add := func(who string, authors ...ledger.AuthorID) {
		for _, a := range authors {
			if _, taken := c.owner[a]; !taken {
				c.owner[a] = who
				c.authors[who] = append(c.authors[who], a)
			}
		}
	}
	add(selfName, rt.deps.Me.ID)
	for _, p := range trusted.People {
		who := p.Name
		if slices.Contains(p.Authors(), rt.deps.Me.ID) {
			who = selfName // the file names this user too
		}
		add(who, p.Authors()...)
	}
	for who := range c.authors {
		c.named = append(c.named, who)
	}
	slices.Sort(c.named)
	for _, who := range c.named {
		for _, a := range c.authors[who] {
			s, err := rt.statementsOf(a)
			if err != nil {
				return nil, err
			}
			for _, other := range s.vouched(rt.deps.Clock.Now()) {
				c.vouches[who] = append(c.vouches[who], cmp.Or(c.owner[other], string(other)))
			}
		}
	}
	for _, vouched := range c.vouches {
		for _, who := range vouched {
			if id, err := ledger.ParseAuthorID(who); err == nil {
				add(who, id)
			}
		}
	}
	return c, nil
}
