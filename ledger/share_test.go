package ledger_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

// shared is the n-th image under a tag of Docker Hub.
func shared(n int) *ledger.Share {
	s := &ledger.Share{Registry: "docker.io", Release: ledgertest.Release("library/postgres", "17", n)}
	s.Created = s.Created.Truncate(24 * time.Hour)
	return s
}

func TestShare(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*ledger.Share){
		"plain":     func(*ledger.Share) {},
		"of a port": func(s *ledger.Share) { s.Registry = "[::1]:5000" },
		"localhost": func(s *ledger.Share) { s.Registry = "localhost" },
		"of one platform": func(s *ledger.Share) {
			s.Index = &ledger.Descriptor{MediaType: "application/vnd.oci.image.index.v1+json", Digest: s.Torrents.Digest, Size: 9000}
		},
		"with all that it may say": func(s *ledger.Share) {
			s.Title, s.Description = `"<b>" \ über`, strings.Repeat("<", ledger.MaxDescription)
			s.Labels = map[string]string{"a": `"`, "b": "é"}
		},
		"of a long name": func(s *ledger.Share) {
			s.Repo, s.Tag = strings.Repeat("a", ledger.MaxRepo), strings.Repeat("t", ledger.MaxTag)
		},
	} {
		s := shared(1)
		change(s)
		a, err := s.Attest()
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if err := a.Check(); err != nil {
			t.Errorf("%s: no log takes it: %v", name, err)
		}
		got, err := ledger.ShareIn(a)
		if err != nil || cmp.Diff(s, got) != "" {
			t.Errorf("%s: read again: %v, %s", name, err, cmp.Diff(s, got))
		}
	}
}

func TestShareWrong(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*ledger.Share){
		"no registry":           func(s *ledger.Share) { s.Registry = "" },
		"an author's":           func(s *ledger.Share) { s.Registry = "alice" },
		"capitals":              func(s *ledger.Share) { s.Registry = "Docker.io" },
		"a path":                func(s *ledger.Share) { s.Registry = "docker.io/library" },
		"no tag":                func(s *ledger.Share) { s.Tag = "" },
		"a time beside the day": func(s *ledger.Share) { s.Created = s.Created.Add(time.Hour) },
	} {
		s := shared(1)
		change(s)
		if _, err := s.Attest(); !errors.Is(err, ledger.ErrBadEntry) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A Share round-trips through a log and is recognized on decoding.
func TestShareInLog(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledger.NewMem(), "test")
	k := ledgertest.Key(1)
	author := ledgertest.Author(t, l, k)
	a, err := shared(1).Attest()
	if err != nil {
		t.Fatal(err)
	}
	p, err := l.Append(t.Context(), author, []ledger.Key{k}, a)
	if err != nil {
		t.Fatal(err)
	}
	e, _, err := p.Verify()
	if err != nil || e.Release != nil || cmp.Diff(shared(1), e.Share) != "" {
		t.Errorf("got %v, release %v, %s", err, e.Release, cmp.Diff(shared(1), e.Share))
	}
}

// Accepted predicates re-encode to the same bytes.
func FuzzShareIn(f *testing.F) {
	a, err := shared(1).Attest()
	if err != nil {
		f.Fatal(err)
	}
	whole := string(a.Predicate)
	for _, predicate := range []string{whole, strings.Replace(whole, "docker.io", "alice", 1), strings.Replace(whole, "T00:", "T01:", 1), `{"registry":"docker.io"}`, `null`, whole + " "} {
		f.Add(a.Name, predicate)
	}
	f.Fuzz(func(t *testing.T, name, predicate string) {
		a := &ledger.Attest{Name: name, Subject: a.Subject, PredicateType: ledger.SharePredicate, Predicate: []byte(predicate)}
		s, err := ledger.ShareIn(a)
		if err != nil {
			return
		}
		again, err := s.Attest()
		if err != nil || cmp.Diff(a, again) != "" {
			t.Errorf("written again: %v, %s", err, cmp.Diff(a, again))
		}
	})
}

// A share gets a verdict like a release, but its texts never call it a release.
func TestShareVerdict(t *testing.T) {
	t.Parallel()
	l := ledger.New(ledger.NewMem(), "test")
	k := ledgertest.Key(1)
	author := ledgertest.Author(t, l, k)
	add := func(s ledger.Statement) *ledger.Proved {
		t.Helper()
		p, err := l.Append(t.Context(), author, []ledger.Key{k}, s)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	one := shared(1)
	one.Index = &ledger.Descriptor{MediaType: "application/vnd.oci.image.index.v1+json", Digest: shared(9).Image.Digest, Size: 9000}
	a, err := one.Attest()
	if err != nil {
		t.Fatal(err)
	}
	p := add(a)
	other := shared(2)
	whole := &ledger.Content{Digest: one.Image.Digest, Infohash: one.Infohash}
	judge := func(name string, c ledger.Claim, failed, says string) {
		t.Helper()
		c.Proved = p
		v := l.Verdict(t.Context(), c)
		wantVerdict(t, name, v, failed, says)
		for _, r := range v.Reasons {
			if strings.Contains(r.Text, "release") {
				t.Errorf("%s: %s", name, r.Text)
			}
		}
	}
	judge("before the download", ledger.Claim{Tagged: true}, "", "shares docker.io/library/postgres:17 as of")
	judge("all of it", ledger.Claim{Infohash: one.Infohash, Digest: one.Image.Digest, Content: whole}, "", "as the author shares it")
	judge("by what the tag was", ledger.Claim{Digest: one.Index.Digest, Content: whole}, "", "as the author shares it")
	judge("another link", ledger.Claim{Infohash: other.Infohash}, "content", "was requested")
	judge("another digest", ledger.Claim{Digest: other.Image.Digest}, "content", "was requested")
	judge("other bytes", ledger.Claim{Content: &ledger.Content{Digest: other.Image.Digest}}, "content", "the author shares "+string(one.Image.Digest))
	a, err = other.Attest()
	if err != nil {
		t.Fatal(err)
	}
	add(a)
	judge("the tag moved", ledger.Claim{Tagged: true}, "", "Only the registry knows")
	add(&ledger.Revoke{Digest: one.Index.Digest, Reason: "by mistake"})
	judge("taken back", ledger.Claim{}, "unrevoked", `share is no longer valid: entry 3 revokes it, saying "by mistake"`)
	p.Entry = nil
	if v := l.Verdict(t.Context(), ledger.Claim{Proved: p}); v.Accepted {
		t.Error("an empty entry is accepted")
	}
}
