package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/dockchains/dockchain/node/api"
)

// Searcher searches the image catalogue for docker search.
type Searcher interface {
	SearchPage(ctx context.Context, req api.SearchRequest) (api.SearchPage, error)
}

// Bounds of a search.
const (
	maxTerm        = 256 // maximum length of a search term, in bytes
	maxDescription = 160 // maximum length of a result's description, in characters
	defaultResults = 25
	maxResults     = 100
)

// SearchHandler serves the search endpoints of Docker's v1 registry API, the only API that docker search uses:
//
//	docker search localhost:5000/debian
//
//	GET /v1/_ping                    {"standalone":true}
//	GET /v1/search?q=debian&n=25     {"query":"debian","num_results":1,"results":[
//	                                   {"name":"alice/debian","description":"…","star_count":2,
//	                                    "is_official":false,"is_automated":false}]}
//
// Each result is an author's repository, named by alias or id, or an upstream repository that can be pulled through
// this node, such as docker.io/library/debian. Control characters are removed, because the client prints results
// verbatim. stars returns a repository's star count, and may be nil.
func SearchHandler(x Searcher, stars func(ctx context.Context, name string) int, log *slog.Logger) http.Handler {
	if stars == nil {
		stars = func(context.Context, string) int { return 0 }
	}
	s := &search{x: x, stars: stars, log: log.With("component", "registry")}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/_ping", s.ping)
	mux.HandleFunc("GET /v1/search", s.search)
	return mux
}

type search struct {
	x     Searcher
	stars func(context.Context, string) int
	log   *slog.Logger
}

func (s *search) ping(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("X-Docker-Registry-Standalone", "true")
	writeSearchResponse(w, http.StatusOK, map[string]bool{"standalone": true})
}

type searchResult struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Stars       int    `json:"star_count"`
	IsOfficial  bool   `json:"is_official"`
	IsAutomated bool   `json:"is_automated"`
}

func (s *search) search(w http.ResponseWriter, req *http.Request) {
	q := req.URL.Query()
	term, n := q.Get("q"), defaultResults
	if text := q.Get("n"); text != "" {
		var err error
		if n, err = strconv.Atoi(text); err != nil || n < 1 || n > maxResults {
			writeSearchResponse(w, http.StatusBadRequest, map[string]string{"error": "n must be a number from 1 to 100"})
			return
		}
	}
	if len(term) > maxTerm {
		writeSearchResponse(w, http.StatusBadRequest, map[string]string{"error": "the term is too long"})
		return
	}
	page, err := s.x.SearchPage(req.Context(), api.SearchRequest{Query: term, Limit: maxResults, Group: true})
	switch {
	case errors.Is(err, api.ErrNoAlias), errors.Is(err, api.ErrNotFound):
		page.Results = nil
	case errors.Is(err, api.ErrBadRequest):
		writeSearchResponse(w, http.StatusBadRequest, map[string]string{"error": sanitizeLine(err.Error())})
		return
	case err != nil:
		s.log.Error("search failed", "err", err)
		writeSearchResponse(w, http.StatusInternalServerError, map[string]string{"error": "the node could not answer; its log says why"})
		return
	case page.CatchingUp: // an empty list has no place for that warning
		writeSearchResponse(w, http.StatusServiceUnavailable, map[string]string{"error": "the node is still catching up with the network; search again in a moment"})
		return
	}
	results := s.repositories(req.Context(), page.Results, n)
	writeSearchResponse(w, http.StatusOK, map[string]any{"query": sanitizeLine(term), "num_results": len(results), "results": results})
}

// repositories returns up to n distinct repositories of the found images, best match first.
func (s *search) repositories(ctx context.Context, found []api.Found, n int) []searchResult {
	results := []searchResult{}
	seen := map[string]bool{}
	for _, f := range found {
		name := repositoryIn(f.Ref)
		if seen[name] || len(results) == n {
			continue
		}
		seen[name] = true
		results = append(results, searchResult{Name: sanitizeLine(name), Description: describeResult(f), Stars: s.stars(ctx, name)})
	}
	return results
}

// describeResult returns the only text that docker search shows. The node's words come first, and the author's are
// quoted.
func describeResult(f api.Found) string {
	text := sanitizeLine(cmp.Or(f.Description, f.Title))
	switch {
	case f.LooksLike != "": // replaces the description, which may imitate too
		text = sanitizeLine("looks like " + f.LooksLike)
	case f.Shared != nil:
		text = sanitizeLine(f.Shared.Summary(time.Now()))
	case text != "":
		text = strconv.Quote(text)
	}
	if f.NoHolder {
		return strings.TrimSpace("[no holder answered] " + text)
	}
	return text
}

// repositoryIn returns the image reference ref without its tag and digest.
func repositoryIn(ref string) string {
	ref, _, _ = strings.Cut(ref, "@")
	if i := strings.LastIndexByte(ref, ':'); i > strings.LastIndexByte(ref, '/') {
		ref = ref[:i]
	}
	return ref
}

// sanitizeLine truncates s to one line, and removes control characters, bidirectional marks and invalid UTF-8.
func sanitizeLine(s string) string {
	var b strings.Builder
	n, space := 0, false
	for _, r := range s {
		if r == unicode.ReplacementChar || !unicode.IsPrint(r) || r == ' ' {
			space = b.Len() > 0
			continue
		}
		if space {
			b.WriteByte(' ')
			n++
		}
		if n >= maxDescription {
			b.WriteRune('…')
			break
		}
		b.WriteRune(r)
		n, space = n+1, false
	}
	return b.String()
}

func writeSearchResponse(w http.ResponseWriter, status int, v any) {
	body, _ := json.Marshal(v) // texts and numbers always encode
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}
