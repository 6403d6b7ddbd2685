package registry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// page holds the pagination parameters of a list request.
type page struct {
	n    int
	last string
}

// parsePage parses the n and last parameters. It caps n at the given maximum (CVE-2023-2253).
func parsePage(q url.Values, limit int) (page, error) {
	p := page{n: limit, last: q.Get("last")}
	if len(p.last) > maxName {
		return p, newError(http.StatusBadRequest, "PAGINATION_NUMBER_INVALID", "the last parameter is too long")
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
	if n, err := strconv.Atoi(text); err == nil && n < limit { // on overflow, keep the maximum
		p.n = n
	}
	return p, nil
}

// Lists enumerates released content, as opposed to pushed content. Paged results are in byte order, start
// after the given name ("" for the beginning), and have at most limit entries.
type Lists interface {
	// Tags returns the pullable tags of an author's repository (AUTHOR/REPO), or ErrNotFound if the repository does
	// not exist.
	Tags(ctx context.Context, name, after string, limit int) ([]string, error)
	// TagsOf returns the tags of an author's repository that point to image d.
	TagsOf(ctx context.Context, name string, d digest.Digest) ([]string, error)
	// Repositories returns the repositories that this node's author released, named like "me/app".
	Repositories(ctx context.Context, after string, limit int) ([]string, error)
	// Aliases returns the user's local names for authors.
	Aliases(ctx context.Context) ([]api.Alias, error)
}

// tagList is the response body of tags/list. Tags is never null.
type tagList struct {
	Name string   `json:"name"`
	Tags []string `json:"tags"`
}

// listTags handles tags/list. Tags are in byte order, except that an upstream registry's order is kept.
func (r *Registry) listTags(x *requestState) error {
	if x.repo.owner == ownUpstream {
		return r.listUpstream(x)
	}
	p, err := parsePage(x.req.URL.Query(), r.Page)
	if err != nil {
		return err
	}
	tags, err := r.tagsOf(x, p)
	if errors.Is(err, api.ErrNotFound) {
		return newError(http.StatusNotFound, "NAME_UNKNOWN", err.Error())
	}
	if err != nil {
		return err
	}
	if r.TagsWarning != nil {
		if text := r.TagsWarning(x.repo.name); text != "" {
			x.w.Header().Set("Warning", fmt.Sprintf("299 - %q", text))
		}
	}
	tags, more := p.cut(tags)
	link(x, p, tags, more)
	return writeJSON(x, "application/json", tagList{x.repo.requested, tags})
}

// cut returns the first p.n entries of list, and reports whether there are more.
func (p page) cut(list []string) (entries []string, more bool) {
	if len(list) > p.n {
		return list[:p.n], true
	}
	return append([]string{}, list...), false
}

// tagsOf returns the tags for page p, and one extra tag if another page follows.
func (r *Registry) tagsOf(x *requestState, p page) ([]string, error) {
	if !x.repo.writable() {
		return r.Lists.Tags(x.req.Context(), x.repo.name, p.last, p.n+1)
	}
	known, err := r.repositories.exists(x.repo.name)
	if err != nil {
		return nil, err
	}
	released := emptyLister
	if x.repo.owner == ownMine {
		released = func(after string, limit int) ([]string, error) {
			tags, err := r.Lists.Tags(x.req.Context(), x.repo.name, after, limit)
			if known && errors.Is(err, api.ErrNotFound) {
				return nil, nil
			}
			return tags, err
		}
	} else if !known {
		return nil, noRepo(x.repo.requested)
	}
	pushed := r.repositories.listAfter(tagKey(x.repo.name, ""))
	if x.repo.owner == ownMine {
		pushed = r.withoutRevoked(x.req.Context(), x.repo.name, pushed)
	}
	return union(p.last, p.n+1, pushed, released, r.repositories.listAfter(tombstoneKey(x.repo.name, tombstoneTag, "")))
}

// listUpstream proxies a tags/list request to the upstream registry.
func (r *Registry) listUpstream(x *requestState) error {
	query := x.req.URL.Query()
	ns := query.Get("ns")
	query.Del("ns")
	tags, next, err := r.Requesters.ListTags(x.req.Context(), x.who, x.repo.name, query)
	if errors.Is(err, api.ErrNotFound) {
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

// listRepositories handles /v2/_catalog. It lists pushed repositories and those that this node's author released.
func (r *Registry) listRepositories(x *requestState) error {
	p, err := parsePage(x.req.URL.Query(), r.Page)
	if err != nil {
		return err
	}
	released := func(after string, limit int) ([]string, error) {
		return r.Lists.Repositories(x.req.Context(), after, limit)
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

// withoutHidden removes the pushed repositories whose first component is now shadowed by an author's alias.
func (r *Registry) withoutHidden(x *requestState, names []string) ([]string, error) {
	aliases, err := r.Lists.Aliases(x.req.Context())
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

// A sortedLister returns up to limit entries that follow after, in byte order. Fewer entries mean the end of the list.
type sortedLister func(after string, limit int) ([]string, error)

func emptyLister(string, int) ([]string, error) { return nil, nil }

// union merges the sorted lists pushed and released into one page of at most limit names, all greater than after. A
// name from released is omitted if it is also in gone, the list of deleted names.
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
		upTo := "" // the lists are complete only up to this name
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

// link sets the Link header (RFC 8288) to the URL of the next page, if more is true. list holds the current page's
// entries.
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
