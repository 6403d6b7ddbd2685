package ledger_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

func reported(change ...func(*ledger.Report)) *ledger.Report {
	s := &ledger.Report{
		Author: ledger.AuthorIDOf([]byte("bob")), Repo: "web/nginx", Release: 12, Digest: digest.FromString("image"),
		From: ledger.ReportFrom(time.Date(2026, 12, 21, 15, 0, 0, 0, time.UTC)), Days: 28, Bad: 1,
	}
	for _, c := range change {
		c(s)
	}
	return s
}

// elsewhere makes it one on an image of another registry.
func elsewhere(repo string) func(*ledger.Report) {
	return func(s *ledger.Report) { s.Author, s.Release, s.Repo = "", 0, repo }
}

func TestReport(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]*ledger.Report{
		"plain":   reported(),
		"one day": reported(func(s *ledger.Report) { s.Days, s.Bad = 1, 0 }),
		"long":    reported(func(s *ledger.Report) { s.Repo = strings.Repeat("a", ledger.MaxRepo) }),
		"shared":  reported(elsewhere("docker.io/library/postgres")),
		"by port": reported(elsewhere("[::1]:5000/app")),
	} {
		a, err := s.Attest()
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if err := a.Check(); err != nil {
			t.Errorf("%s: no log takes it: %v", name, err)
		}
		if got, err := ledger.ReportIn(a); err != nil || cmp.Diff(s, got) != "" {
			t.Errorf("%s: read again: %v, %s", name, err, cmp.Diff(s, got))
		}
	}
	for name, change := range map[string]func(*ledger.Report){
		"nobody's":             func(s *ledger.Report) { s.Author = "" },
		"in no registry":       elsewhere("library/postgres"),
		"a registry alone":     elsewhere("docker.io/"),
		"too long a name":      elsewhere("docker.io/" + strings.Repeat("a", ledger.MaxRepository)),
		"an entry of nobody":   func(s *ledger.Report) { elsewhere("docker.io/a")(s); s.Release = 1 },
		"no repository":        func(s *ledger.Report) { s.Repo = "" },
		"no digest":            func(s *ledger.Report) { s.Digest = "" },
		"an inception":         func(s *ledger.Report) { s.Release = 0 },
		"other weeks":          func(s *ledger.Report) { s.From = s.From.AddDate(0, 0, 7) },
		"a time":               func(s *ledger.Report) { s.From = s.From.Add(time.Second) },
		"no day":               func(s *ledger.Report) { s.Days, s.Bad = 0, 0 },
		"more than four weeks": func(s *ledger.Report) { s.Days = 29 },
		"more bad than all":    func(s *ledger.Report) { s.Days, s.Bad = 3, 4 },
		"fewer than none":      func(s *ledger.Report) { s.Bad = -1 },
	} {
		if _, err := reported(change).Attest(); !errors.Is(err, ledger.ErrBadEntry) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestReportFrom(t *testing.T) {
	t.Parallel()
	for when, want := range map[string]string{
		"1970-01-05T00:00:00Z": "1970-01-05", "1970-01-04T23:59:59Z": "1969-12-08", "1970-02-01T23:59:59Z": "1970-01-05", "1970-02-02T00:00:00Z": "1970-02-02",
	} {
		at, err := time.Parse(time.RFC3339, when)
		if err != nil {
			t.Fatal(err)
		}
		if got := ledger.ReportFrom(at); got.Format(time.DateOnly) != want || got.Weekday() != time.Monday {
			t.Errorf("%s is in the four weeks from %s, want %s", when, got, want)
		}
	}
}

// Accepted predicates re-encode to the same bytes.
func FuzzReportIn(f *testing.F) {
	a, err := reported().Attest()
	if err != nil {
		f.Fatal(err)
	}
	whole := string(a.Predicate)
	shared, err := reported(elsewhere("docker.io/library/postgres")).Attest()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(shared.Name, string(shared.Predicate))
	for _, predicate := range []string{whole, strings.Replace(whole, `"days":28`, `"days":29`, 1), strings.Replace(whole, `"bad":1`, `"bad":01`, 1), strings.Replace(whole, "T00:", "T01:", 1), `{"of":""}`, `null`, whole + " "} {
		f.Add(a.Name, predicate)
	}
	f.Fuzz(func(t *testing.T, name, predicate string) {
		a := &ledger.Attest{Name: name, Subject: a.Subject, PredicateType: ledger.ReportPredicate, Predicate: []byte(predicate)}
		s, err := ledger.ReportIn(a)
		if err != nil {
			return
		}
		if again, err := s.Attest(); err != nil || cmp.Diff(a, again) != "" {
			t.Errorf("written again: %v, %s", err, cmp.Diff(a, again))
		}
	})
}
