package guests

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// This file implements the read-only endpoints of the OCI distribution specification.

func (d *Server) handlePing(q *request) error {
	return q.send(http.StatusOK, "application/json", []byte("{}"))
}

// find resolves the tag or digest in a request to a visible image and the digest of the requested blob.
func (d *Server) find(q *request) (img Image, file digest.Digest, err error) {
	repo, err := d.repository(q)
	if err != nil {
		return img, "", err
	}
	if tagRegexp().MatchString(q.lastSegment) {
		img, err = repo.ByTag(q.Context(), q.lastSegment)
		return img, img.Root.Digest, err
	}
	if file = digest.Digest(q.lastSegment); image.CheckDigest(file) != nil {
		return img, "", errHidden
	}
	img, err = repo.ByBlob(q.Context(), file)
	return img, file, err
}

// missingBlobError turns a not-found error for a visible image's blob into a 404 with an explanation. It returns other
// errors unchanged.
func missingBlobError(q *request, img Image, err error) error {
	if !api.IsNotFound(err) {
		return err
	}
	text := "this part of the image is not on this node: it has only other platforms, or a file was removed. Its owner can fetch the image again"
	return &httpError{status: http.StatusNotFound, code: unknownCode(q.URL.Path), text: text + alternativeHint(img)}
}

func (d *Server) handleManifest(q *request) error {
	img, file, err := d.find(q)
	if err != nil {
		return err
	}
	d.images.AwaitRecheck(q.Context(), img, file, access.ReadManifest)
	doc, b, err := loadDocument(blobsOf(q.Context(), d.images, img), file)
	if err != nil {
		return missingBlobError(q, img, err)
	}
	if !d.traffic.hasBudget(int64(len(b))) {
		return d.overBudget(img)
	}
	if !image.IsBesideTag(img.Tag) {
		if err := d.countPull(q, img, file); err != nil {
			return err
		}
	}
	q.w.Header().Set("Docker-Content-Digest", file.String())
	q.w.Header().Set("ETag", strconv.Quote(file.String()))
	return q.send(http.StatusOK, doc.MediaType, b)
}

// countPull counts q, a request for the manifest with the digest file, against the guest's hourly pull limit. It
// returns an error if the limit is reached. The requests for a tag, its index and a platform's manifest count as one
// pull.
func (d *Server) countPull(q *request, img Image, file digest.Digest) error {
	tag := q.lastSegment
	if file.String() == tag {
		tag = ""
	}
	counts, tag, wait := q.from.allowPull(pullKey{img.Root.Digest, tag}, file == img.Root.Digest, q.Method == http.MethodHead)
	if wait > 0 {
		return tooManyRequests(wait, "this node allows each address %d pulls an hour; try again in %s%s", d.Pulls, formatWait(wait), alternativeHint(img))
	}
	if counts {
		d.traffic.countPull()
		d.observe(q, img, views.RegistryEvent{Tag: tag, MediaType: img.Root.MediaType, Digest: img.Root.Digest, Size: img.Root.Size})
	}
	return nil
}

// observe reports a pull event for the statistics. The event has no identifying data from the guest.
func (d *Server) observe(q *request, img Image, e views.RegistryEvent) {
	e.Action, e.Repository, e.Actor, e.Method, e.Addr, e.Time = views.ActionPull, img.Local, "guests", http.MethodGet, q.from.alias, d.now()
	e.URL = d.url("v2/" + img.Name + "/" + strings.TrimSuffix(strings.TrimPrefix(q.URL.Path, "/v2/"+q.name+"/"), q.lastSegment) + e.Digest.String())
	d.Observe(q.Context(), e)
}

func (d *Server) handleBlob(q *request) error {
	if !strings.Contains(q.lastSegment, ":") {
		return errHidden
	}
	img, file, err := d.find(q)
	if err != nil {
		return err
	}
	d.images.AwaitRecheck(q.Context(), img, file, access.ReadBlob)
	f, err := d.images.Open(q.Context(), img, file)
	if err != nil {
		return missingBlobError(q, img, err)
	}
	defer f.Close()
	if _, paused := d.Rate(); paused {
		return &httpError{status: http.StatusServiceUnavailable, code: "UNAVAILABLE", text: "the owner has paused this node's traffic" + alternativeHint(img)}
	}
	if strings.Contains(q.Header.Get("Range"), ",") {
		return &httpError{status: http.StatusRequestedRangeNotSatisfiable, code: "UNSUPPORTED", text: "ask for one range at a time"}
	}
	h := q.w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Docker-Content-Digest", file.String())
	h.Set("ETag", strconv.Quote(file.String()))
	q.w.mayStart = func(size int64) bool { return q.Method == http.MethodHead || d.traffic.hasBudget(size+headerBytes) }
	q.w.mayContinue = func() bool { _, _, err := d.find(q); return err == nil }
	http.ServeContent(q.w, q.Request, "", time.Time{}, f)
	if q.w.status == 0 {
		return d.overBudget(img)
	}
	if q.w.sent > 0 && q.w.status < http.StatusBadRequest {
		d.observe(q, img, views.RegistryEvent{MediaType: "application/octet-stream", Digest: file, Size: q.w.sent})
	}
	return nil
}

// handleReferrers serves the OCI referrers API from the referrers index that was published with the image. Upstream
// images have no such index, so clients fall back to the OCI referrers tag schema.
func (d *Server) handleReferrers(q *request) error {
	subject := digest.Digest(q.lastSegment)
	repo, err := d.repository(q)
	if err != nil {
		return err
	}
	if image.CheckDigest(subject) != nil {
		return errHidden
	}
	list := []image.Descriptor{}
	img, err := repo.ByTag(q.Context(), image.ReferrersTag(subject))
	if err == nil {
		doc, _, err := loadDocument(blobsOf(q.Context(), d.images, img), img.Root.Digest)
		if err != nil {
			return missingBlobError(q, img, err)
		}
		list = append(list, doc.Manifests...)
	} else if !errors.Is(err, errHidden) {
		return err
	} else if _, err := repo.Newest(q.Context(), 1); err != nil {
		return err
	}
	if wanted := q.URL.Query().Get("artifactType"); wanted != "" {
		list = slices.DeleteFunc(list, func(d image.Descriptor) bool { return d.ArtifactType != wanted })
		q.w.Header().Set("OCI-Filters-Applied", "artifactType")
	}
	return q.sendJSON(http.StatusOK, ocispec.MediaTypeImageIndex, map[string]any{
		"schemaVersion": 2,
		"mediaType":     ocispec.MediaTypeImageIndex,
		"manifests":     list,
	})
}

// maxList limits the entries in one page of a list response, even if the client asks for more.
const maxList = 200

func (q *request) pageSize(defaultSize int) int {
	n, err := strconv.Atoi(q.URL.Query().Get("n"))
	if err != nil || n < 0 {
		return defaultSize
	}
	return min(n, maxList)
}

// paginate returns the first n entries of list. If there are more, it sets the Link header for the next page.
func (q *request) paginate(list []string, n int) []string {
	if len(list) > n && n > 0 {
		q.w.Header().Set("Link", "<"+q.URL.Path+"?"+url.Values{"n": {strconv.Itoa(n)}, "last": {list[n-1]}}.Encode()+`>; rel="next"`)
	}
	return append([]string{}, list[:min(n, len(list))]...)
}

func (d *Server) handleTags(q *request) error {
	repo, err := d.repository(q)
	if err == nil {
		_, err = repo.Newest(q.Context(), 1)
	}
	if err != nil {
		return err
	}
	n := q.pageSize(maxList)
	return q.sendJSON(http.StatusOK, "application/json", map[string]any{
		"name": q.name,
		"tags": q.paginate(repo.Tags(q.Context(), q.URL.Query().Get("last"), n+1), n),
	})
}

func (d *Server) handleCatalog(q *request) error {
	n := q.pageSize(maxList)
	all, err := d.images.List(q.Context(), nil, q.URL.Query().Get("last"), n+1)
	if err != nil {
		return err
	}
	var names []string
	for _, img := range all {
		names = append(names, img.Name)
	}
	return q.sendJSON(http.StatusOK, "application/json", map[string]any{"repositories": q.paginate(names, n)})
}

// handleSearchPing answers the /v1/_ping request that docker search sends before it searches.
func (d *Server) handleSearchPing(q *request) error {
	q.w.Header().Set("X-Docker-Registry-Standalone", "true")
	return q.send(http.StatusOK, "application/json", []byte(`{"standalone":true}`))
}

func (d *Server) handleSearch(q *request) error {
	words := q.searchTerms()
	all, err := d.images.List(q.Context(), words, "", q.pageSize(25))
	if err != nil {
		return err
	}
	results := []map[string]any{}
	for _, img := range all {
		results = append(results, map[string]any{
			"name":         img.Name,
			"description":  oneLine(img.About, 160),
			"star_count":   0,
			"is_official":  false,
			"is_automated": false,
		})
	}
	return q.sendJSON(http.StatusOK, "application/json", map[string]any{
		"query":       oneLine(strings.Join(words, " "), 160),
		"num_results": len(results),
		"results":     results,
	})
}

// searchTerms returns up to eight lower-case words from the q parameter.
func (q *request) searchTerms() []string {
	words := strings.Fields(strings.ToLower(q.URL.Query().Get("q")))
	return words[:min(len(words), 8)]
}

func (q *request) sendJSON(status int, mediaType string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return q.send(status, mediaType, b)
}

func (q *request) send(status int, mediaType string, b []byte) error {
	q.w.Header().Set("Content-Type", mediaType)
	q.w.Header().Set("Content-Length", strconv.Itoa(len(b)))
	q.w.WriteHeader(status)
	if q.Method != http.MethodHead {
		_, _ = q.w.Write(b) // ignore guests that disconnected
	}
	return nil
}
