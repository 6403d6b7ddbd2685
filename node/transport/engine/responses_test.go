package engine

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// pretended is an Engine with containerd's store that answers as Docker 29 does.
type pretended struct {
	said     string            // after a load
	unpacked int64             // what it says that an image takes
	names    map[string]string // of images, with their ids
	mu       sync.Mutex
	loads    int
	has      map[string]bool
}

func (p *pretended) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w.Header().Set("Api-Version", "1.52")
	answer := func(v any) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v)
	}
	path := r.URL.Path[strings.Index(r.URL.Path[1:]+"/", "/")+1:]
	name, ofImage := strings.CutSuffix(strings.TrimPrefix(path, "/images/"), "/json")
	switch id := p.names[name]; {
	case strings.HasSuffix(r.URL.Path, "/_ping"):
	case path == "/version":
		answer(map[string]string{"Os": "linux", "Arch": "amd64", "ApiVersion": "1.52"})
	case path == "/images/load":
		_, _ = io.Copy(io.Discard, r.Body)
		p.loads++
		_, _ = io.WriteString(w, p.said)
	case ofImage && (id != "" || p.has[name]):
		if id == "" {
			id = name
		}
		answer(map[string]any{"Id": id, "Manifests": []any{map[string]any{
			"ID": id, "Kind": "image", "Available": true, "Size": map[string]int64{"Content": 5 << 20},
			"ImageData": map[string]any{"Size": map[string]int64{"Unpacked": p.unpacked}},
		}}})
	default:
		http.Error(w, `{"message":"No such image"}`, http.StatusNotFound)
	}
}

func (p *pretended) open(t *testing.T) *Engine {
	t.Helper()
	s := httptest.NewServer(p)
	t.Cleanup(s.Close)
	settings(t)
	t.Setenv("DOCKER_HOST", "tcp://"+s.Listener.Addr().String())
	e, err := Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

// Load succeeds only if the Engine reports success, has the image, and unpacked its layers.
func TestLoadDetectsFailures(t *testing.T) {
	m := newMaker(t)
	root := m.image("amd64", m.file(ocispec.MediaTypeImageLayerGzip, "main", []byte("x")))
	const good = `{"stream":"Loaded image: app:1.0\n"}` + "\r\n"
	for name, c := range map[string]struct {
		said     string
		unpacked int64
		has      bool
		want     error
	}{
		"loaded":                  {good, 1, true, nil},
		"not unpacked, and told":  {good + `{"stream":"Error unpacking image app:1.0: apply layer error: no space left on device\n"}`, 1, true, ErrRefused},
		"not unpacked, not told":  {good, 0, true, ErrRefused},
		"another kind of error":   {`{"errorDetail":{"message":"no space left"},"error":"no space left"}`, 1, true, ErrRefused},
		"said, and not there":     {good, 1, false, ErrRefused},
		"an older one makes room": {`{"stream":"The image app:1.0 already exists, renaming the old one with ID sha256:00 to empty string\n"}` + good, 1, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			p := &pretended{said: c.said, unpacked: c.unpacked, has: map[string]bool{root.Digest.String(): c.has}}
			id, err := p.open(t).Load(t.Context(), root, "app:1.0", m.s, nil, nil)
			if !errors.Is(err, c.want) || err == nil && id != root.Digest.String() {
				t.Errorf("%q, %v, want %v", id, err, c.want)
			}
		})
	}
}

// Loading does not take a name from another image unless Yields allows it.
func TestNameThatIsTaken(t *testing.T) {
	m := newMaker(t)
	root := m.image("amd64", m.file(ocispec.MediaTypeImageLayerGzip, "main", []byte("y")))
	other := digest.FromString("somebody's own image").String()
	for name, c := range map[string]struct {
		has    string
		yields bool
		want   error
	}{
		"free":                {"", false, nil},
		"the same image":      {root.Digest.String(), false, nil},
		"an earlier release":  {other, true, nil},
		"somebody else's own": {other, false, ErrNameTaken},
	} {
		t.Run(name, func(t *testing.T) {
			p := &pretended{unpacked: 1, names: map[string]string{"app:1.0": c.has}, has: map[string]bool{root.Digest.String(): true}}
			e := p.open(t)
			asked := false
			_, err := e.LoadAs(t.Context(), root, m.s, Loading{Name: "docker.io/library/app:1.0", Yields: func(d []digest.Digest) bool {
				asked = slices.Contains(d, digest.Digest(other))
				return c.yields
			}})
			if !errors.Is(err, c.want) || asked != (c.has == other) {
				t.Errorf("%v, want %v; asked: %v", err, c.want, asked)
			}
			if loads := p.loads; (loads == 0) != (c.want != nil) {
				t.Errorf("%d loads", loads)
			}
		})
	}
	p := &pretended{unpacked: 1, names: map[string]string{"app:1.0": other}, has: map[string]bool{root.Digest.String(): true}}
	if _, err := p.open(t).Load(t.Context(), root, "app:1.0", m.s, nil, nil); err != nil {
		t.Errorf("a name that was chosen: %v", err)
	}
}

// An Engine works through a custom dialer.
func TestOverCustomDialer(t *testing.T) {
	p := &pretended{}
	near := p.open(t)
	dials := 0
	far, err := Over(t.Context(), func(ctx context.Context) (net.Conn, error) {
		dials++
		return near.Dial(ctx)
	})
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	if _, err := far.Version(t.Context()); err != nil || dials == 0 {
		t.Errorf("%d connections, %v", dials, err)
	}
}

// Certificates from a docker context and DOCKER_CERT_PATH are used, also for proxied connections.
func TestEngineWithTLS(t *testing.T) {
	s := httptest.NewTLSServer(&pretended{})
	defer s.Close()
	dir := settings(t)
	host := "tcp://" + s.Listener.Addr().String()
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	newContext(t, dir, "secure", host)
	certs := filepath.Join(dir, "contexts", "tls", digest.FromString("secure").Encoded(), "docker")
	for _, in := range []string{certs, dir} {
		if err := errors.Join(os.MkdirAll(in, 0o700), os.WriteFile(filepath.Join(in, "ca.pem"), ca, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for name, env := range map[string]map[string]string{
		"context":             {"DOCKER_CONTEXT": "secure"},
		"DOCKER_CERT_PATH":    {"DOCKER_HOST": host, "DOCKER_TLS_VERIFY": "1", "DOCKER_CERT_PATH": certs},
		"beside the settings": {"DOCKER_HOST": host, "DOCKER_TLS_VERIFY": "1"},
	} {
		t.Run(name, func(t *testing.T) {
			for k, v := range env {
				t.Setenv(k, v)
			}
			near, err := Open(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer near.Close()
			far, err := Over(t.Context(), near.Dial)
			if err != nil {
				t.Fatal(err)
			}
			defer far.Close()
			if _, err := far.Version(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	t.Setenv("DOCKER_HOST", host)
	if _, err := Open(t.Context()); !errors.Is(err, ErrNoEngine) {
		t.Errorf("in the clear: %v", err)
	}
}
