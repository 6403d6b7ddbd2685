package authorlog

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/author/authortest"
)

const postgres = "docker.io/library/postgres:17"

// shares has an author share the n-th image as that tag, on a day.
func shares(t testing.TB, a *authortest.Author, n, day int) {
	t.Helper()
	s := &ledger.Share{Registry: "docker.io", Release: ledgertest.Release("library/postgres", "17", n)}
	s.Created = time.Date(2026, 12, day, 0, 0, 0, 0, time.UTC)
	say(t, a, s)
}

func say(t testing.TB, a *authortest.Author, s *ledger.Share) {
	t.Helper()
	st, err := s.Attest()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := a.Ledger.Append(t.Context(), a.ID, []ledger.Key{a.Key}, st); err != nil {
		t.Fatal(err)
	}
}

// keep takes over what an author has said.
func keep(t testing.TB, x *Catalog, a *authortest.Author) {
	t.Helper()
	authortest.ImportLog(t, x.deps.Ledger, a)
	head, err := x.deps.Ledger.Head(a.ID)
	if err == nil {
		_, err = x.IndexLog(t.Context(), a.ID, 0, head.Size)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Trusted sharers come first, each with their latest share, however many untrusted ones there are.
func TestSharesOf(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 0)
	friend := authortest.NewAuthor(t)
	shares(t, friend, 1, 3)
	shares(t, friend, 2, 9)
	shares(t, friend, 3, 12)
	wrong := ledgertest.Release("library/postgres", "17", 3).Image.Digest
	if _, err := friend.Ledger.Append(t.Context(), friend.ID, []ledger.Key{friend.Key}, &ledger.Revoke{Digest: wrong}); err != nil {
		t.Fatal(err)
	}
	for i := range maxUntrustedSharers + 2 {
		a := authortest.NewAuthor(t)
		shares(t, a, 5, 20-i%10)
		keep(t, x, a)
	}
	keep(t, x, friend)
	x.SetTrustedAuthors([]ledger.AuthorID{friend.ID})
	all, more, err := x.Shares.Of(postgres)
	if err != nil || len(all) != maxUntrustedSharers+1 || more != 2 {
		t.Fatalf("%d sharers and %d more, %v", len(all), more, err)
	}
	first := all[0]
	if first.Author != friend.ID || !first.Trusted || first.Entry != 2 || first.Created.Day() != 9 || first.Root().Digest != ledgertest.Release("library/postgres", "17", 2).Image.Digest {
		t.Errorf("the first is %+v, %v", first, first.Share)
	}
	for i, s := range all[1:] {
		if s.Trusted || s.Called != string(s.Author) || i > 0 && s.Created.Before(all[i].Created) {
			t.Errorf("stranger %d: %+v since %v", i, s, s.Created)
		}
	}
	for image, n := range map[string]int{
		string(ledgertest.Release("library/postgres", "17", 1).Image.Digest): 1, ledgertest.Release("library/postgres", "17", 2).Infohash: 1,
		string(wrong): 0, "docker.io/library/postgres:18": 0,
	} {
		if all, _, err := x.Shares.Of(image); err != nil || len(all) != n {
			t.Errorf("%s: %d sharers, %v", image, len(all), err)
		}
	}
}

// Names that are not local are parsed with Docker's defaults.
func TestParseUpstreamRef(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 0)
	x.deps.IsRegistry = func(host string) bool { return host == "localhost:5000" }
	if err := x.deps.Store.SetAlias("bitnami", authortest.NewAuthor(t).ID); err != nil {
		t.Fatal(err)
	}
	d := ledgertest.Release("library/postgres", "17", 1).Image.Digest
	got := map[string]string{}
	want := map[string]string{
		"postgres":                         "docker.io/library/postgres:latest",
		" Postgres:17 ":                    postgres,
		"library/postgres:17":              postgres,
		"docker.io/postgres:17":            postgres,
		"docker pull postgres:17":          postgres,
		"index.docker.io/library/postgres": "docker.io/library/postgres:latest",
		"grafana/loki:3":                   "docker.io/grafana/loki:3",
		"quay.io/org/app":                  "quay.io/org/app:latest",
		"postgres@" + string(d):            "docker.io/library/postgres@" + string(d),
		"bitnami/redis":                    "none",
		"me/app":                           "none",
		"localhost:5000/postgres:17":       "none",
		"magnet:?xt=urn:btih:" + authortest.FakeInfohash: "none",
		string(x.deps.Me.ID) + "/app:1.0":                "none",
	}
	for text := range want {
		ref, ok, err := x.Shares.ParseUpstreamRef(text)
		if got[text] = ref.String(); err != nil {
			got[text] = fmt.Sprint(err)
		} else if !ok {
			got[text] = "none"
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// Torrents returns only the unrevoked shares in the given repository, not those of the same digest in another.
func TestTorrents(t *testing.T) {
	t.Parallel()
	x := ofMany(t, 0)
	friend, stranger := authortest.NewAuthor(t), authortest.NewAuthor(t)
	r := ledgertest.Release("library/postgres", "17", 1)
	shares(t, friend, 1, 3)
	shares(t, stranger, 1, 2)
	whole := &ledger.Share{Registry: "docker.io", Index: &r.Image, Release: ledgertest.Release("library/postgres", "17", 2)}
	whole.Created = time.Date(2026, 12, 4, 0, 0, 0, 0, time.UTC)
	say(t, stranger, whole)
	keep(t, x, friend)
	keep(t, x, stranger)
	x.SetTrustedAuthors([]ledger.AuthorID{friend.ID})
	for repo, want := range map[string][]string{
		"docker.io/library/postgres": {r.Infohash, whole.Infohash}, "docker.io/1ibrary/postgres": nil, "library/postgres": nil,
	} {
		got, err := x.Shares.Torrents(repo, r.Image.Digest, 4)
		if d := cmp.Diff(want, got); err != nil || d != "" {
			t.Errorf("%s: %v (-want +got):\n%s", repo, err, d)
		}
	}
	if one, err := x.Shares.Torrents("docker.io/library/postgres", r.Image.Digest, 1); err != nil || len(one) != 1 || one[0] != r.Infohash {
		t.Errorf("the first is %v, %v", one, err)
	}
	for _, a := range []*authortest.Author{friend, stranger} {
		if _, err := a.Ledger.Append(t.Context(), a.ID, []ledger.Key{a.Key}, &ledger.Revoke{Digest: r.Image.Digest}); err != nil {
			t.Fatal(err)
		}
		keep(t, x, a)
	}
	if left, err := x.Shares.Torrents("docker.io/library/postgres", r.Image.Digest, 4); err != nil || len(left) > 0 {
		t.Errorf("taken back, it has %v, %v", left, err)
	}
}
