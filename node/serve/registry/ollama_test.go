package registry

import (
	"crypto/tls"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
)

const ollamaAgent = "ollama/0.40.4 (amd64 linux) Go/go1.26.0"

func TestOllamaNames(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.exchange.release(makeImage(t, "weights"), "registry.ollama.ai/library/llama3.2:1b")
	for name, want := range map[string]int{
		"_library/llama3.2":   200,
		"library/llama3.2":    404,
		"_other/llama3.2":     404,
		"_library":            400,
		"_/llama3.2":          400,
		"__library/llama3.2":  400,
		"_library/llama3.2/x": 400,
	} {
		if a := f.do("GET", "/v2/"+name+"/manifests/1b", nil); a.status != want {
			t.Errorf("%s: got %d %s, want %d", name, a.status, a.body, want)
		}
	}
	a := f.want(f.do("POST", "/v2/_library/llama3.2/blobs/uploads/", nil), 403)
	if !strings.Contains(string(a.body), "registry.ollama.ai is another registry") {
		t.Errorf("a push is refused with %s", a.body)
	}
}

func TestOllamaBlobLocation(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.exchange.release(makeImage(t, "weights"))
	d := f.pushBlob("team/model", []byte("weights"))
	for _, name := range []string{"team/model", "_library/model"} {
		path := "/v2/" + name + "/blobs/" + d.String()
		for agent, want := range map[string]string{ollamaAgent: path + "?client=ollama", "containerd/2.1.0": ""} {
			if got := f.want(f.do("GET", path, nil, "User-Agent", agent), 200).location(); got != want {
				t.Errorf("%s: Location = %q, want %q", agent, got, want)
			}
		}
	}
}

func TestPullAgent(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ agent, query, want string }{
		{ollamaAgent, "", "ollama"},
		{"ollama-transfer/1.0", "", "ollama"},
		{"Go-http-client/1.1", "client=ollama", "ollama"},
		{"Go-http-client/1.1", "", "Go-http-client/1.1"},
	} {
		req := httptest.NewRequest("GET", "/?"+tt.query, nil)
		req.Header.Set("User-Agent", tt.agent)
		if got := pullAgent(req); got != tt.want {
			t.Errorf("%+v: pullAgent = %q", tt, got)
		}
	}
}

func TestUploadLocation(t *testing.T) {
	t.Parallel()
	const path = "/v2/team/model/blobs/uploads/"
	h := newFixture(t).registry.Handler()
	for _, tt := range []struct {
		agent, proxyScheme string
		tls                *tls.ConnectionState
		want               string
	}{
		{ollamaAgent, "", nil, "http://node.example:5000"},
		{ollamaAgent, "", &tls.ConnectionState{}, "https://node.example:5000"},
		{ollamaAgent, "https", nil, "https://node.example:5000"},
		{"docker/29.0.0", "", nil, ""},
	} {
		w, req := httptest.NewRecorder(), httptest.NewRequest("POST", path, nil)
		req.Host, req.URL.Scheme, req.TLS = "node.example:5000", tt.proxyScheme, tt.tls
		req.Header.Set("User-Agent", tt.agent)
		h.ServeHTTP(w, req)
		if got := w.Header().Get("Location"); !strings.HasPrefix(got, tt.want+path) {
			t.Errorf("%s: Location = %q, want it below %s", tt.agent, got, tt.want+path)
		}
	}
}

func TestOllamaMountFromInvalidName(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	path := "/v2/team/model/blobs/uploads/?from=someone/Llama-GGUF&mount=" + digest.FromString("weights").String()
	f.want(f.do("POST", path, nil, "User-Agent", ollamaAgent), 202)
	f.want(f.do("POST", path, nil), 400)
}
