// Package registrytest provides a small upstream registry for unit tests.
package registrytest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// A Registry serves manifests, blobs and referrers from memory.
type Registry struct {
	Host string

	mu        sync.Mutex
	manifests map[string][]byte // by tag and by digest
	Blobs     map[string][]byte
	Referrers []image.Descriptor // nil: it has no such list
	Page      int                // how many of them it gives at once
	silent    chan struct{}      // not nil: it says nothing until this is closed
	asked     map[string]int     // by path
}

// New starts an empty Registry on loopback, until the test ends.
func New(t *testing.T) *Registry {
	r := &Registry{manifests: map[string][]byte{}, Blobs: map[string][]byte{}, asked: map[string]int{}, Page: 100}
	s := httptest.NewServer(r)
	t.Cleanup(s.Close)
	r.Host = strings.TrimPrefix(s.URL, "http://")
	return r
}

func (r *Registry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.asked[req.URL.Path]++
	if silent := r.silent; silent != nil {
		r.mu.Unlock()
		select {
		case <-silent:
		case <-req.Context().Done():
		}
		r.mu.Lock()
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	kind, what, _ := strings.Cut(strings.TrimPrefix(req.URL.Path, "/v2/org/app/"), "/")
	b, ok := map[string]map[string][]byte{"manifests": r.manifests, "blobs": r.Blobs}[kind][what]
	switch {
	case kind == "referrers" && r.Referrers != nil:
		from, _ := strconv.Atoi(req.URL.Query().Get("from"))
		to := min(from+r.Page, len(r.Referrers))
		if to < len(r.Referrers) {
			w.Header().Set("Link", fmt.Sprintf(`<%s?from=%d>; rel="next"`, req.URL.Path, to))
		}
		w.Header().Set("Content-Type", ocispec.MediaTypeImageIndex)
		_ = json.NewEncoder(w).Encode(ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex, Manifests: r.Referrers[from:to]})
	case !ok:
		http.NotFound(w, req)
	default:
		if kind == "manifests" {
			doc, _ := image.Parse("", b)
			w.Header().Set("Content-Type", doc.MediaType)
			w.Header().Set("Docker-Content-Digest", digest.FromBytes(b).String())
		}
		_, _ = w.Write(b)
	}
}

// Put stores a document, and under a tag if there is one.
func (r *Registry) Put(tag string, doc any) image.Descriptor {
	b, _ := json.Marshal(doc)
	d := digest.FromBytes(b)
	parsed, _ := image.Parse("", b)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.manifests[d.String()] = b
	if tag != "" {
		r.manifests[tag] = b
	}
	return image.Descriptor{MediaType: parsed.MediaType, Digest: d, Size: int64(len(b)), ArtifactType: parsed.ArtifactType, Annotations: parsed.Annotations}
}

// Blob stores b.
func (r *Registry) Blob(mediaType string, b []byte, annotations map[string]string) image.Descriptor {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := digest.FromBytes(b)
	r.Blobs[d.String()] = b
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(b)), Annotations: annotations}
}

// Manifest returns a manifest with these layers.
func (r *Registry) Manifest(artifactType string, subject *image.Descriptor, layers ...image.Descriptor) ocispec.Manifest {
	return ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest, ArtifactType: artifactType, Subject: subject,
		Config: r.Blob(ocispec.MediaTypeEmptyJSON, []byte("{}"), nil), Layers: layers,
	}
}

// Times returns the number of requests whose paths have this end.
func (r *Registry) Times(end string) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for path, times := range r.asked {
		if strings.HasSuffix(path, end) {
			n += times
		}
	}
	return n
}

// SetSilent makes requests wait until silent is closed.
func (r *Registry) SetSilent(silent chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.silent = silent
}
