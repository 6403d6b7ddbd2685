package registry

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// page is what a client wants of a list.
type page struct {
	n    int
	last string
}

// parsePage reads n and last. Whatever n says, an answer has no more than most
// entries (CVE-2023-2253).
func parsePage(q url.Values, most int) (page, error) {
	p := page{n: most, last: q.Get("last")}
	if len(p.last) > maxName {
		return p, newError(http.StatusBadRequest, "PAGINATION_NUMBER_INVALID", "last is not a name of the list")
	}
	text := q.Get("n")
	if text == "" {
		return p, nil
	}
	for _, c := range text {
		if c < '0' || c > '9' {
			return p, newError(http.StatusBadRequest, "PAGINATION_NUMBER_INVALID", "n is not a number")
		}
	}
	if n, err := strconv.Atoi(text); err == nil && n < most { // more digits than fit are more than most
		p.n = n
	}
	return p, nil
}

// Lists knows the names that were not pushed here. All of its lists are in ascending
// order of bytes, begin after a name ("": with the first), and have up to limit entries.
type Lists interface {
	// Tags are those of an author's repository, AUTHOR/REPO, under which there is
	// something to pull; ErrNotFound where there is no such repository.
	Tags(ctx context.Context, name, after string, limit int) ([]string, error)
	// TagsOf are those of an author's repository that stand for an image.
	TagsOf(ctx context.Context, name string, d digest.Digest) ([]string, error)
	// Repositories are those that this node's author released, as "me/app".
	Repositories(ctx context.Context, after string, limit int) ([]string, error)
	// UpstreamTags is a page of the tags of HOST/REPO as that registry gives it; the
	// query says which, and next is that of the next one.
	UpstreamTags(ctx context.Context, name string, query url.Values) (tags []string, next url.Values, err error)
	// Aliases are the names that this user gave authors.
	Aliases(ctx context.Context) ([]authorlog.Alias, error)
}

// tagList is the answer about tags. Its list is never null.
type tagList struct {
	Name string   `json:"name"`
	Tags []string `json:"tags"`
}

// listTags answers the tags of a repository in ascending order of bytes, those of another
// registry as it gives them.
func (r *Registry) listTags(x *requestState) error {
	if x.repo.owner == ownUpstream && r.lists != nil {
		return r.listUpstream(x)
	}
	p, err := parsePage(x.req.URL.Query(), r.Page)
	if err != nil {
		return err
	}
	tags, err := r.tagsOf(x, p)
	if errors.Is(err, errdefs.ErrNotFound) {
		return newError(http.StatusNotFound, "NAME_UNKNOWN", err.Error())
	}
	if err != nil {
		return err
	}
	tags, more := p.cut(tags)
	link(x, p, tags, more)
	return writeJSON(x, "application/json", tagList{x.repo.requested, tags})
}

// cut makes a page of a list that has one entry more if there is another page.
func (p page) cut(list []string) (entries []string, more bool) {
	if len(list) > p.n {
		return list[:p.n], true
	}
	return append([]string{}, list...), false
}

// tagsOf are the tags of a page and the one after.
func (r *Registry) tagsOf(x *requestState, p page) ([]string, error) {
	if !x.repo.writable() {
		if r.lists == nil {
			return nil, noRepo(x.repo.requested)
		}
		return r.lists.Tags(x.req.Context(), x.repo.name, p.last, p.n+1)
	}
	known, err := r.repositories.exists(x.repo.name)
	if err != nil {
		return nil, err
	}
	released := emptyLister
	if r.lists != nil && x.repo.owner == ownMine {
		released = func(after string, limit int) ([]string, error) {
			tags, err := r.lists.Tags(x.req.Context(), x.repo.name, after, limit)
			if known && errors.Is(err, errdefs.ErrNotFound) {
				return nil, nil
			}
			return tags, err
		}
	} else if !known {
		return nil, noRepo(x.repo.requested)
	}
	return union(p.last, p.n+1, r.repositories.listAfter(tagKey(x.repo.name, "")), released, r.repositories.listAfter(tombstoneKey(x.repo.name, tombstoneTag, "")))
}

// listUpstream answers what another registry does.
func (r *Registry) listUpstream(x *requestState) error {
	query := x.req.URL.Query()
	ns := query.Get("ns")
	query.Del("ns")
	tags, next, err := r.lists.UpstreamTags(x.req.Context(), x.repo.name, query)
	if errors.Is(err, errdefs.ErrNotFound) {
		return newError(http.StatusNotFound, "NAME_UNKNOWN", err.Error())
	}
	if err != nil {
		return err
	}
	if len(next) > 0 {
		if ns != "" {
			next.Set("ns", ns)
		}
		linkTo(x, next)
	}
	return writeJSON(x, "application/json", tagList{x.repo.requested, append([]string{}, tags...)})
}

// listRepositories answers the repositories of this node that can be pulled: what was
// pushed here, and what its author released.
func (r *Registry) listRepositories(x *requestState) error {
	p, err := parsePage(x.req.URL.Query(), r.Page)
	if err != nil {
		return err
	}
	released := emptyLister
	if r.lists != nil {
		released = func(after string, limit int) ([]string, error) {
			return r.lists.Repositories(x.req.Context(), after, limit)
		}
	}
	names, err := union(p.last, p.n+1, r.repositories.listAfter(repoKey("")), released, emptyLister)
	if err != nil {
		return err
	}
	names, more := p.cut(names)
	link(x, p, names, more)
	if names, err = r.withoutHidden(x, names); err != nil {
		return err
	}
	return writeJSON(x, "application/json", map[string][]string{"repositories": names})
}

// withoutHidden leaves out what was pushed under a word that means an author now.
func (r *Registry) withoutHidden(x *requestState, names []string) ([]string, error) {
	if r.lists == nil {
		return names, nil
	}
	aliases, err := r.lists.Aliases(x.req.Context())
	if err != nil || len(aliases) == 0 {
		return names, err
	}
	authors := make(map[string]bool, len(aliases))
	for _, a := range aliases {
		authors[a.Name] = true
	}
	return slices.DeleteFunc(names, func(name string) bool {
		first, _, several := strings.Cut(name, "/")
		return several && authors[first]
	}), nil
}

// sortedLister gives up to limit entries of a list after the given one, in ascending order of
// bytes; fewer are the last ones.
type sortedLister func(after string, limit int) ([]string, error)

func emptyLister(string, int) ([]string, error) { return nil, nil }

// union is what one list has, or another one that lacks what is gone.
func union(after string, limit int, pushed, released, gone sortedLister) ([]string, error) {
	var out []string
	for len(out) < limit {
		want := limit - len(out)
		also, err := released(after, want)
		if err != nil {
			return nil, err
		}
		all, err := pushed(after, want)
		if err != nil || len(also) == 0 {
			return append(out, all...), err
		}
		lacks, err := gone(after, want)
		if err != nil {
			return nil, err
		}
		upTo := "" // beyond it some list may have more
		for _, list := range [][]string{also, all, lacks} {
			if last := len(list) - 1; len(list) == want && (upTo == "" || list[last] < upTo) {
				upTo = list[last]
			}
		}
		for _, name := range also {
			if _, is := slices.BinarySearch(lacks, name); !is {
				all = append(all, name)
			}
		}
		slices.Sort(all)
		for _, name := range slices.Compact(all) {
			if upTo == "" || name <= upTo {
				out = append(out, name)
			}
		}
		if after = upTo; after == "" {
			break
		}
	}
	return out[:min(len(out), limit)], nil
}

// link names the next page, if there is one (RFC 8288).
func link(x *requestState, p page, list []string, more bool) {
	if !more || len(list) == 0 {
		return
	}
	q := x.req.URL.Query()
	q.Set("n", strconv.Itoa(p.n))
	q.Set("last", list[len(list)-1])
	linkTo(x, q)
}

func linkTo(x *requestState, next url.Values) {
	x.w.Header().Set("Link", "<"+x.req.URL.EscapedPath()+"?"+next.Encode()+`>; rel="next"`)
}

func writeJSON(x *requestState, mediaType string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	h := x.w.Header()
	h.Set("Content-Type", mediaType)
	h.Set("Content-Length", strconv.Itoa(len(b)))
	x.w.WriteHeader(http.StatusOK)
	if x.req.Method != http.MethodHead {
		_, _ = x.w.Write(b)
	}
	return nil
}
