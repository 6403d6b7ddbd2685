package registrykeeper

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/authorretry"
)

const namespace = "hub.example/alice"

// These statuses of a fault stand for no response.
const silent, cut = -1, -2

// A fault returns the status for a request such as "GET manifests", or 0 to let it through.
type fault func(request string) int

// A registry is a transport that keeps one repository in memory.
type registry struct {
	manifests map[string][]byte
	blobs     map[string][]byte
	tags      http.HandlerFunc

	mu       sync.Mutex
	fault    fault
	requests []string
}

func newRegistry(f fault, images ...api.KeptImage) (*registry, Client) {
	r := &registry{manifests: map[string][]byte{}, blobs: map[string][]byte{}, fault: f}
	for _, img := range images {
		r.manifests[img.Tag] = img.Manifest
		for _, b := range img.Blobs {
			r.blobs[b.Digest.String()] = b.Data
		}
	}
	return r, Client{Registries: upstream.New(upstream.Config{Transport: r, CertDirs: []string{}})}
}

func (r *registry) RoundTrip(req *http.Request) (*http.Response, error) {
	kind, name, _ := strings.Cut(strings.TrimPrefix(req.URL.Path, "/v2/alice/dockchain/"), "/")
	r.mu.Lock()
	r.requests = append(r.requests, req.Method+" "+kind)
	status := r.fault(req.Method + " " + kind)
	r.mu.Unlock()
	w := httptest.NewRecorder()
	switch {
	case status == silent:
		<-req.Context().Done()
		return nil, req.Context().Err()
	case status == cut:
		return nil, fmt.Errorf("reading the response: %w", io.ErrUnexpectedEOF)
	case status != 0:
		w.WriteHeader(status)
	case kind == "tags":
		r.tags(w, req)
	case kind == "manifests" && r.manifests[name] != nil:
		w.Header().Set("Content-Type", ocispec.MediaTypeImageManifest)
		w.Header().Set("Docker-Content-Digest", digest.FromBytes(r.manifests[name]).String())
		_, _ = w.Write(r.manifests[name])
	case kind == "blobs" && r.blobs[name] != nil:
		_, _ = w.Write(r.blobs[name])
	default:
		w.WriteHeader(http.StatusNotFound)
	}
	res := w.Result()
	res.Request = req
	return res, nil
}

func healthy(string) int { return 0 }

// failing answers so many requests that begin with prefix with status.
func failing(prefix string, status, times int) fault {
	return func(request string) int {
		if !strings.HasPrefix(request, prefix) || times == 0 {
			return 0
		}
		times--
		return status
	}
}

func spent() fault { return failing("GET manifests", http.StatusTooManyRequests, -1) }

func oneEachSecond() fault {
	limit := rate.NewLimiter(1, 1)
	return func(request string) int {
		if strings.HasSuffix(request, "manifests") && !limit.Allow() {
			return http.StatusTooManyRequests
		}
		return 0
	}
}

// forBoth runs test in virtual time, as a reader and as the author.
func forBoth(t *testing.T, name string, test func(t *testing.T, as func(Client) Client)) {
	for role, as := range map[string]func(Client) Client{
		"reader": func(c Client) Client { return c },
		"author": Client.ForAuthor,
	} {
		t.Run(name+"/"+role, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, as) }) })
	}
}

func TestRequestsForLog(t *testing.T) {
	t.Parallel()
	log, _ := newAuthor(t).push(3, nil, nil)
	current, older := digest.FromBytes(log.Manifest), digest.FromString("older")
	both, noCopy := []api.KeptImage{ManifestCopy(log), log}, []api.KeptImage{log}
	const head, get, blob = "HEAD manifests", "GET manifests", "GET blobs"
	for _, c := range []struct {
		name    string
		fault   func() fault
		images  []api.KeptImage
		known   digest.Digest
		want    []string
		wantErr error
	}{
		{"first contact", nil, both, "", []string{get, blob}, nil},
		{"unchanged", nil, both, current, []string{head}, nil},
		{"changed", nil, both, older, []string{head, get, blob}, nil},
		{"changed, no copy", nil, noCopy, older, []string{head, get, blob}, nil},
		{"spent, first contact", spent, both, "", []string{get, head, blob, blob}, nil},
		{"spent, changed", spent, both, older, []string{head, get, blob, blob}, nil},
		{"spent, no log", spent, nil, "", []string{get, head}, api.ErrRegistryNotFound},
		{"spent, deleted log", spent, nil, older, []string{head, get}, api.ErrRegistryNotFound},
		{"spent, no copy", spent, noCopy, older, nil, api.ErrRegistryRateLimited},
		{"each second", oneEachSecond, both, older, []string{head, get, blob, blob}, nil},
		{"each second, no copy", oneEachSecond, noCopy, older, nil, nil},
	} {
		forBoth(t, c.name, func(t *testing.T, as func(Client) Client) {
			f := fault(healthy)
			if c.fault != nil {
				f = c.fault()
			}
			r, client := newRegistry(f, c.images...)
			_, d, err := as(client).OpenLog(t.Context(), namespace, c.known)
			if !errors.Is(err, c.wantErr) || (err == nil && d != current) {
				t.Errorf("OpenLog() = %s, %v; want %s, %v", d, err, current, c.wantErr)
			}
			if diff := cmp.Diff(c.want, r.requests); c.want != nil && diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
		})
	}
}

func TestReadsInARowPassLimits(t *testing.T) {
	t.Parallel()
	a := newAuthor(t)
	log, _ := a.push(3, nil, nil)
	proof := nameproof.NewImage(a.id)
	proofImage := api.KeptImage{Tag: nameproof.Tag, Manifest: proof.Manifest}
	for name, limit := range map[string]func() fault{"spent": spent, "each second": oneEachSecond} {
		forBoth(t, name, func(t *testing.T, as func(Client) Client) {
			_, c := newRegistry(limit(), ManifestCopy(log), log, proofImage)
			c = as(c)
			for range 10 {
				if got, _, err := c.OpenLog(t.Context(), namespace); err != nil || got.Author != a.id {
					t.Fatalf("OpenLog() = %+v, %v; want her log", got, err)
				}
				if got, err := c.ProofDigest(t.Context(), namespace, ""); err != nil || got != proof.Digest() {
					t.Fatalf("ProofDigest() = %s, %v; want %s", got, err, proof.Digest())
				}
				for tag, want := range map[string]bool{LogTag: true, "other": false} {
					if got, err := c.HasTag(t.Context(), namespace, tag); err != nil || got != want {
						t.Fatalf("HasTag(%q) = %v, %v; want %v", tag, got, err, want)
					}
				}
			}
		})
	}
}

func TestAuthorRetriesAllButSilence(t *testing.T) {
	t.Parallel()
	log, _ := newAuthor(t).push(3, nil, nil)
	read := func(t *testing.T, f fault) error {
		r, c := newRegistry(f, log)
		r.tags = listing([]string{LogTag}, tagsPerPage, true)
		if _, _, err := c.ForAuthor().OpenLog(t.Context(), namespace, digest.FromString("older")); err != nil {
			return err
		}
		_, err := c.ForAuthor().Tags(t.Context(), namespace)
		return err
	}
	for request, name := range map[string]string{
		"HEAD manifests": "HEAD of the tag log",
		"GET manifests":  "GET of the tag log",
		"GET blobs":      "GET of the blob sha256:",
		"GET tags":       "GET of page 1",
	} {
		synctest.Test(t, func(t *testing.T) {
			for _, status := range []int{http.StatusTooManyRequests, http.StatusBadGateway, cut} {
				if err := read(t, failing(request, status, 5)); err != nil {
					t.Errorf("%s gets %d five times: %v", request, status, err)
				}
			}
			began := time.Now()
			err := read(t, failing(request, silent, -1))
			got, took := fmt.Sprint(err), time.Since(began)
			isExplained := strings.Contains(got, name) && strings.HasSuffix(got, "it sent nothing for 25s")
			if !isExplained || took != authorretry.AnswerTimeout {
				t.Errorf("%s is silent: got %v after %v, want an error with %q", request, err, took, name)
			}
		})
	}
}

// listing serves tags in pages of at most limit. If that is 0, it ignores the query.
func listing(tags []string, limit int, sendsLinks bool) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		page := tags
		if limit > 0 {
			n, _ := strconv.Atoi(req.FormValue("n"))
			rest := tags[slices.Index(tags, req.FormValue("last"))+1:]
			page = rest[:min(n, limit, len(rest))]
			if sendsLinks && len(page) < len(rest) {
				w.Header().Set("Link", fmt.Sprintf(`<?n=%d&last=%s>; rel="next"`, n, page[len(page)-1]))
			}
		}
		_ = json.NewEncoder(w).Encode(map[string][]string{"tags": page})
	}
}

func TestTagsAreWholeOrFail(t *testing.T) {
	t.Parallel()
	var tags []string
	for i := range 3000 {
		tags = append(tags, fmt.Sprintf("r-%04d", i))
	}
	link := func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Link", `<?last=x>; rel="next"`)
		listing(tags[:1], 0, false)(w, req)
	}
	lostPage := func(w http.ResponseWriter, req *http.Request) {
		if req.FormValue("last") != "" {
			http.NotFound(w, req)
			return
		}
		link(w, req)
	}
	for _, c := range []struct {
		name     string
		serve    http.HandlerFunc
		want     []string
		requests int
		wantErr  error
	}{
		{"large pages", listing(tags, 5000, true), tags, 4, nil},
		{"small pages", listing(tags, 100, true), tags, 30, nil},
		{"no links", listing(tags[:2500], 5000, false), tags[:2500], 3, nil},
		{"no pages", listing(tags, 0, false), tags, 1, nil},
		{"no pages, but as many as fill one", listing(tags[:1000], 0, false), tags[:1000], 2, nil},
		{"no repository", http.NotFound, nil, 1, api.ErrRegistryNotFound},
		{"a lost page", lostPage, nil, 2, api.ErrRegistryUnreachable},
		{"no end", link, nil, maxTagPages, api.ErrRegistryUnreachable},
	} {
		r, client := newRegistry(healthy)
		r.tags = c.serve
		got, err := client.ForAuthor().Tags(t.Context(), namespace)
		if !errors.Is(err, c.wantErr) || !slices.Equal(got, c.want) || len(r.requests) != c.requests {
			t.Errorf("%s: got %d tags in %d requests, %v; want %d in %d, %v",
				c.name, len(got), len(r.requests), err, len(c.want), c.requests, c.wantErr)
		}
	}
}
