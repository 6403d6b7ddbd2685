package mirror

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

// otherRegistry is one that this node's user pulls from.
type otherRegistry struct {
	host string

	mu        sync.Mutex
	manifests map[string][]byte // by tag and by digest
	blobs     map[string][]byte
	referrers []image.Descriptor // nil: it has no such list
	page      int                // how many of them it gives at once
	silent    chan struct{}      // not nil: it says nothing until this is closed
	asked     map[string]int     // by path
}

func newRegistry(t *testing.T) *otherRegistry {
	r := &otherRegistry{manifests: map[string][]byte{}, blobs: map[string][]byte{}, asked: map[string]int{}, page: 100}
	s := httptest.NewServer(r)
	t.Cleanup(s.Close)
	r.host = strings.TrimPrefix(s.URL, "http://")
	return r
}

func (r *otherRegistry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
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
	b, ok := map[string]map[string][]byte{"manifests": r.manifests, "blobs": r.blobs}[kind][what]
	switch {
	case kind == "referrers" && r.referrers != nil:
		from, _ := strconv.Atoi(req.URL.Query().Get("from"))
		to := min(from+r.page, len(r.referrers))
		if to < len(r.referrers) {
			w.Header().Set("Link", fmt.Sprintf(`<%s?from=%d>; rel="next"`, req.URL.Path, to))
		}
		w.Header().Set("Content-Type", ocispec.MediaTypeImageIndex)
		_ = json.NewEncoder(w).Encode(ocispec.Index{Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageIndex, Manifests: r.referrers[from:to]})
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

// put stores a document, and under a tag if there is one.
func (r *otherRegistry) put(tag string, doc any) image.Descriptor {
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

func (r *otherRegistry) blob(mediaType string, b []byte, annotations map[string]string) image.Descriptor {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := digest.FromBytes(b)
	r.blobs[d.String()] = b
	return image.Descriptor{MediaType: mediaType, Digest: d, Size: int64(len(b)), Annotations: annotations}
}

func (r *otherRegistry) manifest(artifactType string, subject *image.Descriptor, layers ...image.Descriptor) ocispec.Manifest {
	return ocispec.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: ocispec.MediaTypeImageManifest, ArtifactType: artifactType, Subject: subject,
		Config: r.blob(ocispec.MediaTypeEmptyJSON, []byte("{}"), nil), Layers: layers,
	}
}

// times is how often paths that end so were asked for.
func (r *otherRegistry) times(end string) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for path, times := range r.asked {
		if strings.HasSuffix(path, end) {
			n += times
		}
	}
	return n
}

func (r *otherRegistry) setSilent(silent chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.silent = silent
}
