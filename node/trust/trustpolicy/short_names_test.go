package trustpolicy

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
)

// alike makes two authors whose ids have the same first eight characters, and not those of me.
func alike(t *testing.T, me ledger.AuthorID) (one, other *authortest.Author) {
	t.Helper()
	seen := map[string]*authortest.Author{}
	for {
		a := authortest.NewAuthor(t)
		if a.ID[:8] == me[:8] {
			continue
		}
		if one := seen[string(a.ID[:8])]; one != nil {
			return one, a
		}
		seen[string(a.ID[:8])] = a
	}
}

func (w *standingWorld) means(name string, want ...string) {
	w.t.Helper()
	found, err := w.FullImages(w.t.Context(), name, false)
	if err != nil {
		w.t.Errorf("%s: %v", name, err)
	}
	var got []string
	for _, f := range found {
		got = append(got, f.Name)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		w.t.Errorf("%s may be %q, want %q", name, got, want)
	}
}

// An id that abbreviates like another is listed next to it, and never replaces it.
func TestThreatAlikeIDs(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	one, other := alike(t, w.deps.Me.ID)
	w.releases(one, "hello", "1", 1)
	short, id, made := string(one.ID[:8])+"…", string(one.ID), string(other.ID)
	w.means(short+id[55:]+"/hello:1", id+"/hello:1")
	w.hears(other) // which has no such image
	w.means(short+"/hello:1", id+"/hello:1", made+"/hello:1")
	w.means(short[:8]+"/hello:1", id+"/hello:1", made+"/hello:1")
	w.means(id[:40]+"/hello:1", id+"/hello:1")
	found, err := w.FullAuthors(t.Context(), short)
	if err != nil || len(found) != 2 {
		t.Errorf("%s may be %+v, %v", short, found, err)
	}
	if err := w.deps.Syncer.SetAlias(t.Context(), api.Alias{Name: id[:8], Author: made}); err != nil {
		t.Fatal(err)
	}
	w.means(id[:8] + "/hello:1") // which is a name of the user's own now
}

// Neither many namesakes nor a shared Docker Hub image hide the user's own release.
func TestFullImagesListsOwnReleaseFirst(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	me := w.deps.Me
	if _, err := ledgertest.AppendRelease(t.Context(), w.deps.Ledger, me.ID, me.Key, ledgertest.Release("postgres", "17", 1)); err != nil {
		t.Fatal(err)
	}
	strangers := authors(t, maxFullNames+1)
	for _, a := range strangers {
		w.releases(a, "postgres", "17", 2)
	}
	found, err := w.FullImages(t.Context(), "postgres:17", false)
	if err != nil || len(found) < maxFullNames || found[0].Name != "me/postgres:17" {
		t.Errorf("got %+v, %v, want me/postgres:17 and then the others", found, err)
	}
	w.says(strangers[0], shares(postgres, 3))
	w.means("postgres:17", "me/postgres:17")
}

func TestFullImages(t *testing.T) {
	t.Parallel()
	w := newStandingWorld(t)
	a := authors(t, 3)
	one, two, sharer := a[0], a[1], a[2]
	w.releases(one, "hello", "1", 1)
	w.releases(one, "tools/hello", "1", 2)
	w.releases(two, "postgres", "17", 3)
	full := string(one.ID) + "/hello"
	w.means("hello:1", full+":1")
	w.means(" docker pull Hello:1 ", full+":1")
	for _, name := range []string{"hello", "hello:2", "tools/hello:1", full + ":1", "me/hello:1", "docker.io/library/hello:1", "", "a b", "magnet:?xt=urn:btih:" + authortest.FakeInfohash} {
		w.means(name)
	}
	w.releases(two, "hello", "1", 4)
	w.means("hello:1", full+":1", string(two.ID)+"/hello:1")
	w.says(two, &ledger.Revoke{Repo: "hello", Tag: "1"})
	w.means("hello:1", full+":1")

	w.means("postgres:17", string(two.ID)+"/postgres:17")
	w.says(sharer, shares(postgres, 5))
	w.means("postgres:17") // is Docker Hub's, as for docker

	if _, err := w.FullImages(t.Context(), "bafkreiaa…"+strings.Repeat("a", 20)+"/hello:1", false); !errors.Is(err, api.ErrNoAlias) {
		t.Errorf("an id that nobody here has: %v", err)
	}
}
