package upstream

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// If HEAD is refused or has no digest, Head returns neither a digest nor an error.
func TestHeadIsRefused(t *testing.T) {
	t.Parallel()
	for _, code := range []int{200, 400, 403, 404, 405, 501} {
		ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodHead {
				w.WriteHeader(code)
				return
			}
			giveManifest(w)
		})
		c := newClient(t, Config{})
		if d, err := c.Head(t.Context(), ref); d != "" || err != nil {
			t.Errorf("%d: %s, %v", code, d, err)
		}
		if d, _, err := c.Manifest(t.Context(), ref); d.Digest != digest.FromString(manifest) || err != nil {
			t.Errorf("%d: %v, %v", code, d, err)
		}
	}
}

// The client copes with unusual responses from registries and their proxies.
func TestOddAnswers(t *testing.T) {
	t.Parallel()
	typed := func(mediaType string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", mediaType)
			_, _ = io.WriteString(w, manifest)
		}
	}
	const oci = "application/vnd.oci.image.manifest.v1+json"
	var stumbled atomic.Int32
	for name, h := range map[string]http.HandlerFunc{
		"charset":      typed(oci + "; charset=utf-8"),
		"capitals":     typed("Application/vnd.OCI.image.manifest.v1+JSON ;charset=UTF-8"),
		"json":         typed("application/json"),
		"octet-stream": typed("application/octet-stream"),
		"text":         typed("text/plain; charset=utf-8"),
		"without type": func(w http.ResponseWriter, _ *http.Request) {
			w.Header()["Content-Type"] = nil
			_, _ = io.WriteString(w, manifest)
		},
		"without length": func(w http.ResponseWriter, _ *http.Request) {
			for _, b := range []byte(manifest) {
				_, _ = w.Write([]byte{b})
				w.(http.Flusher).Flush()
			}
		},
		"stumbles": func(w http.ResponseWriter, _ *http.Request) {
			if stumbled.Add(1) < 3 {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			giveManifest(w)
		},
		"relative redirect": func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/elsewhere/1.0" {
				giveManifest(w)
				return
			}
			w.Header().Set("Location", "../../../../elsewhere/1.0")
			w.WriteHeader(http.StatusTemporaryRedirect)
		},
	} {
		if d, b, err := newClient(t, Config{}).Manifest(t.Context(), serve(t, h)); err != nil || string(b) != manifest || d.MediaType != oci {
			t.Errorf("%s: %v, %v", name, d, err)
		}
	}
	for _, mediaType := range []string{"text/html", "text/html; charset=utf-8"} {
		ref := serve(t, typed(mediaType))
		if _, _, err := newClient(t, Config{}).Manifest(t.Context(), ref); !errors.Is(err, api.ErrRegistryUnreachable) || !strings.Contains(err.Error(), "web page") {
			t.Errorf("a web page: %v", err)
		}
		if _, err := newClient(t, Config{}).Blob(t.Context(), ref, digest.FromString("x"), 0, 1); err == nil || !strings.Contains(err.Error(), "web page") {
			t.Errorf("a web page for a layer: %v", err)
		}
	}
}

// Layers can come from storage backends that reject credentials, lack TLS, or do not support ranges.
func TestStorage(t *testing.T) {
	t.Parallel()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write([]byte("a layer"))
	_ = z.Close()
	content := packed.Bytes()
	for _, refuses := range []int{0, http.StatusBadRequest, http.StatusRequestedRangeNotSatisfiable, http.StatusNotImplemented} {
		storage := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" {
				t.Error("storage was shown something")
			}
			if refuses != 0 && r.Header.Get("Range") != "" {
				w.WriteHeader(refuses)
				return
			}
			_, _ = w.Write(content)
		})
		for name, serve := range map[string]func(*testing.T, http.HandlerFunc) Ref{"http": serve, "https": serveTLS} {
			ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
				if _, password, _ := r.BasicAuth(); password != "a" {
					w.Header().Set("WWW-Authenticate", "Basic")
					w.WriteHeader(http.StatusUnauthorized)
					return
				}
				w.Header().Set("Location", "http://"+storage.Host+"/x?signature="+strings.Repeat("x", 3000))
				w.WriteHeader(http.StatusFound)
			})
			c := newClient(t, Config{Credentials: func(host string) (string, string) { return "alice", map[string]string{ref.Host: "a"}[host] }})
			for _, from := range []int64{0, 5} {
				body, err := c.Blob(t.Context(), ref, digest.FromBytes(content), from, int64(len(content)))
				if err != nil {
					t.Errorf("%s, %d, from %d: %v", name, refuses, from, err)
					continue
				}
				if b, err := io.ReadAll(body); err != nil || !bytes.Equal(b, content[from:]) {
					t.Errorf("%s, %d, from %d: %d bytes, %v", name, refuses, from, len(b), err)
				}
				_ = body.Close()
			}
			// A tag means what the registry says, and not who is on the way.
			if _, _, err := c.Manifest(t.Context(), ref); name == "https" && !errors.Is(err, api.ErrRegistryDenied) {
				t.Errorf("a tag was asked for in the clear: %v", err)
			}
		}
	}
}

// A configured mirror may have a path, in each of the common layouts.
func TestInstead(t *testing.T) {
	t.Parallel()
	var asked atomic.Value
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		asked.Store(r.URL.Path)
		giveManifest(w)
	})
	for value, paths := range map[string][2]string{
		"%s":                              {"/v2/library/nginx/manifests/1", "/v2/org/app/manifests/1"},
		"%s/hub":                          {"/v2/hub/library/nginx/manifests/1", "/v2/hub/org/app/manifests/1"},
		"http://%s/hub/":                  {"/v2/hub/library/nginx/manifests/1", "/v2/hub/org/app/manifests/1"},
		"%s/v2/hub":                       {"/v2/hub/library/nginx/manifests/1", "/v2/hub/org/app/manifests/1"},
		"HTTP://%s/v2/":                   {"/v2/library/nginx/manifests/1", "/v2/org/app/manifests/1"},
		"%s/a/b":                          {"/v2/a/b/library/nginx/manifests/1", "/v2/a/b/org/app/manifests/1"},
		"%s/artifactory/api/docker/Hub":   {"/artifactory/api/docker/Hub/v2/library/nginx/manifests/1", "/artifactory/api/docker/Hub/v2/org/app/manifests/1"},
		"%s/artifactory/api/docker/x/v2/": {"/artifactory/api/docker/x/v2/library/nginx/manifests/1", "/artifactory/api/docker/x/v2/org/app/manifests/1"},
	} {
		for _, hub := range []string{"docker.io", "https://index.docker.io/v1/", "registry-1.docker.io"} {
			cfg := Config{Instead: map[string]string{hub: fmt.Sprintf(value, ref.Host), "Quay.io/": fmt.Sprintf(value, ref.Host)}}
			if err := cfg.Validate("127.0.0.1:1"); err != nil {
				t.Errorf("%s: %v", value, err)
			}
			c := newClient(t, cfg)
			for i, name := range []string{"docker.io/nginx:1", "quay.io/org/app:1", "docker.io/library/nginx:1"} {
				r, err := ParseRef(name)
				if err != nil {
					t.Fatal(err)
				}
				if _, _, err := c.Manifest(t.Context(), r); err != nil || asked.Load() != paths[i%2] {
					t.Errorf("%s for %s: %v, %v", value, name, asked.Load(), err)
				}
			}
		}
	}
}

// A mirror may have Docker Hub's own images without library/.
func TestInsteadWithoutLibrary(t *testing.T) {
	t.Parallel()
	ref := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v2/hub/nginx/manifests/1":
			giveManifest(w)
		case "/v2/hub/nginx/blobs/" + digest.FromString("x").String():
			fmt.Fprint(w, "x")
		default:
			http.NotFound(w, r)
		}
	})
	c := newClient(t, Config{Instead: map[string]string{"docker.io": ref.Host + "/hub"}})
	for _, repo := range []string{"nginx", "library/nginx"} {
		ref := Ref{Host: "docker.io", Repo: repo, Tag: "1"}
		if _, _, err := c.Manifest(t.Context(), ref); err != nil {
			t.Errorf("%s: %v", repo, err)
		}
		body, err := c.Blob(t.Context(), ref, digest.FromString("x"), 0, 1)
		if err != nil {
			t.Errorf("%s: %v", repo, err)
			continue
		}
		_ = body.Close()
	}
	if _, _, err := c.Manifest(t.Context(), Ref{Host: "docker.io", Repo: "other", Tag: "1"}); !errors.Is(err, api.ErrRegistryNotFound) {
		t.Errorf("what it does not have: %v", err)
	}
}

func TestInvalidConfigIsRejected(t *testing.T) {
	t.Parallel()
	for value, why := range map[string]string{
		"": "HOST", "ftp://hub.example": "https://", "alice:pw@hub.example": "docker login", "https://a@hub.example/x": "docker login",
		"hub.example/Upper": "lower-case", "hub.example/a?b=c": "lower-case", "hub example": "HOST", "hub.example/../x": "lower-case",
		"127.0.0.1:5000": "itself", "localhost:5000/quay.io": "itself", "http://[::1]:5001/": "itself",
	} {
		err := Config{Instead: map[string]string{"docker.io": value}}.Validate("127.0.0.1:5000", "127.0.0.1:5001")
		if err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: %v", value, err)
		}
	}
	for _, cfg := range []Config{{Instead: map[string]string{"quay.io/org": "hub.example"}}, {Instead: map[string]string{"alice": "hub.example"}}, {Insecure: []string{"a b"}}} {
		if cfg.Validate() == nil {
			t.Errorf("%+v may be", cfg)
		}
	}
	if err := (Config{Instead: map[string]string{"docker.io": "localhost:5000/me/hub"}}).Validate("127.0.0.1:5000"); err != nil {
		t.Errorf("one's own copies: %v", err)
	}
}
