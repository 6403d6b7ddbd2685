package upstream

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

// Tags follows a registry's own pagination links.
func TestTags(t *testing.T) {
	t.Parallel()
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path != "/v2/org/app/tags/list":
			http.NotFound(w, r)
		case r.URL.Query().Get("n") != "2":
			w.WriteHeader(http.StatusForbidden)
		case r.URL.Query().Get("next_page") == "a/b+c=":
			_, _ = io.WriteString(w, `{"name":"org/app","tags":null}`)
		default:
			w.Header().Set("Link", `</v2/org/app/tags/list?n=2&next_page=a%2Fb%2Bc%3D>; rel="next"`)
			_, _ = io.WriteString(w, `{"name":"org/app","tags":["b","a"],"manifest":{}}`)
		}
	})
	c := newClient(t, Config{})
	tags, next, err := c.Tags(t.Context(), ref, url.Values{"n": {"2"}})
	if err != nil || !slices.Equal(tags, []string{"b", "a"}) || next.Get("next_page") != "a/b+c=" {
		t.Fatalf("first page: %v, %v, %v", tags, next, err)
	}
	if tags, next, err = c.Tags(t.Context(), ref, next); err != nil || len(tags) > 0 || len(next) > 0 {
		t.Errorf("last page: %v, %v, %v", tags, next, err)
	}
	if _, _, err = c.Tags(t.Context(), ref, nil); !errors.Is(err, api.ErrRegistryDenied) {
		t.Errorf("a list that is refused: %v", err)
	}
	ref.Repo = "org/typo"
	if _, _, err = c.Tags(t.Context(), ref, nil); !errors.Is(err, api.ErrRegistryNotFound) {
		t.Errorf("a repository that is not there: %v", err)
	}
}

func TestNextPage(t *testing.T) {
	t.Parallel()
	for link, want := range map[string]string{
		``: ``,
		`</v2/a/tags/list?last=x&n=5>; rel="next"`:                        `last=x&n=5`,
		`<https://r.example/v2/a/tags/list?last=x>;rel=next`:              `last=x`,
		`</v2/a/tags/list?last=x>; title="a, b"; rel="last next"`:         `last=x`,
		`</first?n=1>; rel="first", </v2/a/tags/list?last=x>; rel="next"`: `last=x`,
		`</v2/a/tags/list?last=x>; rel="next", </first?n=1>; rel="first"`: `last=x`,
		`</v2/a/tags/list?last=x>; rel="prev"`:                            ``,
		`</v2/a/tags/list?last=x`:                                         ``,
		`/v2/a/tags/list?last=x; rel="next"`:                              ``,
	} {
		if got := nextPage([]string{link}).Encode(); got != want {
			t.Errorf("%s: %q, want %q", link, got, want)
		}
	}
}

func FuzzNextPage(f *testing.F) {
	f.Add(`</first?n=1>; rel="first", </v2/a/tags/list?last=x>; rel="next"`)
	f.Fuzz(func(t *testing.T, link string) {
		next := nextPage([]string{link})
		if again := nextPage([]string{"</?" + next.Encode() + `>; rel="next"`}); again.Encode() != next.Encode() {
			t.Errorf("%q leads to %v, and that to %v", link, next, again)
		}
	})
}
