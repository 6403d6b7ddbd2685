package ledger

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
)

// ReportPredicate is the predicate type of an Attest that reports on how many days of a four-week period an image ran
// on the author's machines, and on how many it failed. The latest report for an image and period wins. Programs that
// do not know the type treat it as a generic attestation. The predicate names the release that was run:
//
//	{"of":"bafkrei…","repo":"nginx","release":12,"from":"2026-11-23T00:00:00Z","days":28,"bad":1}
//
// For an image from an upstream registry, it names the repository instead:
//
//	{"repository":"docker.io/library/postgres","from":"2026-11-23T00:00:00Z","days":28,"bad":1}
const ReportPredicate = "https://github.com/dockchains/dockchain/ran/v1"

// ReportDays is the length of a reporting period in days.
const ReportDays = 28

// Report summarizes how reliably an image ran on the reporter's machines during one four-week period.
type Report struct {
	Author  AuthorID // the image's author; "" for an upstream registry's image
	Repo    string   // repository; HOST/REPO if Author is empty, with docker.io for Docker Hub
	Release uint64   // index of the release in Author's log
	Digest  digest.Digest
	From    time.Time // start of the period, as returned by ReportFrom
	Days    int       // days on which the image ran
	Bad     int       // days on which the image ran and failed
}

// ReportFrom returns the start of the four-week reporting period that contains t. Periods start on a Monday and are
// the same on all nodes.
func ReportFrom(t time.Time) time.Time {
	const monday, length = 4 * 86400, ReportDays * 86400 // the first Monday of 1970
	s := t.Unix() - monday
	return time.Unix(s-((s%length)+length)%length+monday, 0).UTC()
}

// Attest encodes the report as a log statement.
func (s *Report) Attest() (*Attest, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	b := appendString([]byte(`{"repository":`), s.Repo)
	if s.Author != "" {
		b = appendString([]byte(`{"of":`), string(s.Author))
		b = appendMember(b, "repo", s.Repo)
		b = appendNumber(b, "release", s.Release)
	}
	b = appendMember(b, "from", s.From.UTC().Format(timeLayout))
	b = strconv.AppendInt(append(b, `,"days":`...), int64(s.Days), 10)
	b = strconv.AppendInt(append(b, `,"bad":`...), int64(s.Bad), 10)
	name := s.Repository()
	return &Attest{Name: name[max(len(name)-MaxTitle, 0):], Subject: s.Digest, PredicateType: ReportPredicate, Predicate: append(b, '}')}, nil
}

// Repository returns the image's repository as AUTHOR-ID/REPO or HOST/REPO.
func (s *Report) Repository() string {
	if s.Author == "" {
		return s.Repo
	}
	return string(s.Author) + "/" + s.Repo
}

// checkImage checks that s names either a release or a repository in an upstream registry.
func (s *Report) checkImage() error {
	if s.Author == "" {
		host, repo, _ := strings.Cut(s.Repo, "/")
		return checkField(isRegistry(host) && repo != "" && isRepository(s.Repo) && s.Release == 0, "reported image: use an author, or HOST/REPO")
	}
	if err := checkAuthor("author of the reported image", s.Author); err != nil {
		return err
	}
	return checkField(isRepo(s.Repo) && s.Release >= 1 && s.Release <= maxLogSize, "reported image: use a repository and an entry")
}

func (s *Report) check() error {
	for _, err := range []error{
		s.checkImage(),
		checkField(isDigest(s.Digest), "reported image: use a digest"),
		checkYear("from", s.From),
		checkField(s.From.Equal(ReportFrom(s.From)), "the four weeks of a report begin on %s, not %s",
			ReportFrom(s.From).Format(time.DateOnly), s.From.Format(timeLayout)),
		checkField(s.Days >= 1 && s.Days <= ReportDays && s.Bad >= 0 && s.Bad <= s.Days, "%d bad days of %d", s.Bad, s.Days),
	} {
		if err != nil {
			return err
		}
	}
	return nil
}

var errNoReport = errors.New("it reports on no image")

// ReportIn decodes the Report in a. It accepts only the exact encoding of [Report.Attest].
func ReportIn(a *Attest) (*Report, error) {
	if a.PredicateType != ReportPredicate || a.Content != nil {
		return nil, errNoReport
	}
	s := &Report{Digest: a.Subject}
	r := &jsonReader{all: a.Predicate, text: string(a.Predicate)}
	if r.opt(`{"repository":`) {
		s.Repo = r.str(MaxRepository)
	} else {
		r.lit(`{"of":`)
		s.Author = r.author()
		r.lit(`,"repo":`)
		s.Repo = r.str(MaxRepo)
		r.lit(`,"release":`)
		s.Release = r.num(maxLogSize)
	}
	r.lit(`,"from":`)
	s.From = r.time("from")
	r.lit(`,"days":`)
	s.Days = int(r.num(ReportDays))
	r.lit(`,"bad":`)
	s.Bad = int(r.num(ReportDays))
	r.lit("}")
	if r.end() != nil {
		return nil, errNoReport
	}
	if again, err := s.Attest(); err != nil || !again.isSame(a) {
		return nil, errNoReport
	}
	return s, nil
}
