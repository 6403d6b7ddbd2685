package registry

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// listing is a fake service that knows names.
type listing struct {
	*fakeServices
	tags    map[string][]string // by repository, in order
	aliases []api.Alias
	asked   []string // queries to quay.io
}

func (l *listing) Tags(_ context.Context, name, after string, limit int) ([]string, error) {
	tags, ok := l.tags[name]
	if !ok {
		return nil, fmt.Errorf("%w: %s", api.ErrNotFound, name)
	}
	return listOf(tags)(after, limit)
}

func (l *listing) TagsOf(_ context.Context, name string, d digest.Digest) (tags []string, err error) {
	for ref, of := range l.released {
		if tag, ok := strings.CutPrefix(ref, name+":"); ok && of.Digest == d {
			tags = append(tags, tag)
		}
	}
	return tags, nil
}

func (l *listing) Repositories(_ context.Context, after string, limit int) ([]string, error) {
	mine := slices.Sorted(maps.Keys(l.tags))
	return listOf(slices.DeleteFunc(mine, func(n string) bool { return !strings.HasPrefix(n, "me/") }))(after, limit)
}

func (l *listing) UpstreamTags(_ context.Context, name string, query url.Values) ([]string, url.Values, error) {
	l.asked = append(l.asked, name+"?"+query.Encode())
	switch {
	case name == "quay.io/org/closed":
		return nil, nil, api.ErrUpstreamDenied
	case name != "quay.io/org/app":
		return nil, nil, api.ErrNotFound
	case query.Has("next_page"):
		return nil, nil, nil
	}
	return []string{"b", "a"}, url.Values{"next_page": {"x=/+"}, "n": {"2"}}, nil
}

func (l *listing) Aliases(context.Context) ([]api.Alias, error) { return l.aliases, nil }

func listOf(all []string) sortedLister {
	return func(after string, limit int) ([]string, error) {
		i, found := slices.BinarySearch(all, after)
		if found {
			i++
		}
		return slices.Clone(all[i:min(i+limit, len(all))]), nil
	}
}

func newListing(t *testing.T, tags map[string][]string) (*fixture, *listing) {
	l := &listing{fakeServices: newFakeServices(), tags: tags}
	return newFixture(t, withServices(l)), l
}

// pages follows the links from a path, and gives what all pages list.
func (f *fixture) pages(path string) (all []string) {
	f.t.Helper()
	for path != "" {
		a := f.want(f.do("GET", path, nil), 200)
		var got struct{ Tags, Repositories []string }
		if err := json.Unmarshal(a.body, &got); err != nil {
			f.t.Fatal(err)
		}
		all = append(append(all, got.Tags...), got.Repositories...)
		path, _, _ = strings.Cut(strings.TrimPrefix(a.header.Get("Link"), "<"), ">")
	}
	return all
}

// Listings have pushed images, undeleted releases and other authors' images, each once.
func TestListsWhatCanBePulled(t *testing.T) {
	t.Parallel()
	f, l := newListing(t, map[string][]string{"me/app": {"1", "2", "V", "b"}, "me/only": {"1"}, "me/none": {}, "alice/app": {"1", "2", "3"}})
	img := makeImage(t, "layer")
	l.release(img, "me/app:1", "me/app:2", "me/app:V", "me/app:b", "me/only:1")
	f.push("me/app", "b", img)
	f.push("me/app", "a", img)
	f.push("team/app", "1", img)
	f.want(f.do("DELETE", "/v2/me/app/manifests/2", nil), 202)
	for path, want := range map[string][]string{
		"/v2/me/app/tags/list":              {"1", "V", "a", "b"},
		"/v2/" + myID + "/app/tags/list":    {"1", "V", "a", "b"},
		"/v2/me/app/tags/list?n=1":          {"1", "V", "a", "b"},
		"/v2/me/app/tags/list?n=3&last=1":   {"V", "a", "b"},
		"/v2/me/only/tags/list":             {"1"},
		"/v2/me/none/tags/list":             nil,
		"/v2/alice/app/tags/list?n=2":       {"1", "2", "3"},
		"/v2/team/app/tags/list":            {"1"},
		"/v2/quay.io/org/app/tags/list?n=2": {"b", "a"},
		"/v2/org/app/tags/list?ns=quay.io":  {"b", "a"},
		"/v2/_catalog":                      {"me/app", "me/none", "me/only", "team/app"},
		"/v2/_catalog?n=1":                  {"me/app", "me/none", "me/only", "team/app"},
	} {
		if diff := cmp.Diff(want, f.pages(path)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", path, diff)
		}
	}
	slices.Sort(l.asked)
	if diff := cmp.Diff([]string{"quay.io/org/app?", "quay.io/org/app?n=2", "quay.io/org/app?n=2&next_page=x%3D%2F%2B", "quay.io/org/app?n=2&next_page=x%3D%2F%2B"}, l.asked); diff != "" {
		t.Errorf("questions to the registry (-want +got):\n%s", diff)
	}
	for path, want := range map[string]int{
		"/v2/me/typo/tags/list": 404, "/v2/alice/typo/tags/list": 404, "/v2/typo/app/tags/list": 404,
		"/v2/quay.io/org/typo/tags/list": 404, "/v2/quay.io/org/closed/tags/list": 403,
	} {
		f.want(f.do("GET", path, nil), want)
	}
}

// Deleting a release by digest also hides its tags, until it is released again.
func TestDeletedByDigest(t *testing.T) {
	t.Parallel()
	f, l := newListing(t, map[string][]string{"me/app": {"1", "2", "3"}})
	old, other := makeImage(t, "old"), makeImage(t, "other")
	l.release(old, "me/app:1", "me/app:2", "me/app:3")
	f.push("me/app", "3", other)
	f.want(f.do("DELETE", "/v2/me/app/manifests/"+old.digest.String(), nil), 202)
	f.want(f.do("GET", "/v2/me/app/manifests/1", nil), 404)
	if got := f.pages("/v2/me/app/tags/list"); !slices.Equal(got, []string{"3"}) {
		t.Errorf("listed: %v, want what was pushed since", got)
	}
	if err := f.registry.Released("app:2", old.digest); err != nil {
		t.Fatal(err)
	}
	f.want(f.do("GET", "/v2/me/app/manifests/2", nil), 200)
	if got := f.pages("/v2/me/app/tags/list"); !slices.Equal(got, []string{"2", "3"}) {
		t.Errorf("listed after another release: %v", got)
	}
}

// TestUnion checks the paged union of three lists against a set-based model.
func TestUnion(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	some := func() []string {
		var out []string
		for i := range 40 {
			if rng.IntN(3) == 0 {
				out = append(out, fmt.Sprintf("%02d", i))
			}
		}
		return out
	}
	for range 2000 {
		pushed, released, gone := some(), some(), some()
		want := slices.Clone(pushed)
		for _, name := range released {
			if !slices.Contains(gone, name) && !slices.Contains(pushed, name) {
				want = append(want, name)
			}
		}
		slices.Sort(want)
		after, limit := fmt.Sprintf("%02d", rng.IntN(40)), 1+rng.IntN(45)
		want = slices.DeleteFunc(want, func(name string) bool { return name <= after })
		want = want[:min(len(want), limit)]
		got, err := union(after, limit, listOf(pushed), listOf(released), listOf(gone))
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%d after %s of %v, and %v without %v: %v, %v, want %v", limit, after, pushed, released, gone, got, err, want)
		}
	}
}
