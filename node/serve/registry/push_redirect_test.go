package registry

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api/pushredirect"
)

func TestPushRedirects(t *testing.T) {
	t.Parallel()
	const node, other = "http://node.example", "https://one.example"
	r := newFixture(t).registry
	for name, h := range map[string]http.Handler{"local": r.Handler(), "remote": r.Served("", openHub{}), "other account": r.OtherAccounts("", nil)} {
		for _, tt := range []struct {
			method, path, registry string
			status                 int
			location               string
		}{
			{"GET", "/_push/v2/app/blobs/sha256:00?ns=one.example", other, 403, ""},
			{"GET", "/v2/app/manifests/1", other, 403, ""},
			{"HEAD", "/_push/v2/app/manifests/1?ns=one.example", other, 307, other + "/v2/app/manifests/1"},
			{"POST", "/_push/v2/app/blobs/uploads/?from=b", other, 307, other + "/v2/app/blobs/uploads/?from=b"},
			// Relative upload locations.
			{"PUT", "/v2/app/blobs/uploads/1?digest=d", other, 307, other + "/v2/app/blobs/uploads/1?digest=d"},
			{"PUT", "/uploads/a%2Fb", other, 307, other + "/uploads/a%2Fb"},
			// The registry is this node.
			{"HEAD", "/_push/v2/", node, 307, node + "/v2/"},
			{"HEAD", "/v2/", node, 200, ""},
			{"PUT", "/_push/v2/app/manifests/1", "one.example", 400, ""},
			{"PUT", "/_push/v2/app/manifests/1", other + "/path", 400, ""},
		} {
			body := strings.NewReader("content")
			req, w := httptest.NewRequest(tt.method, node+tt.path, body), httptest.NewRecorder()
			req.Header.Set(pushredirect.Header, tt.registry)
			h.ServeHTTP(w, req)
			if location := w.Header().Get("Location"); w.Code != tt.status || location != tt.location {
				t.Errorf("%s: %v: got %d %q", name, tt, w.Code, location)
			}
			if tt.location != "" && body.Len() > 0 {
				t.Errorf("%s: %v: the body was not read", name, tt)
			}
		}
	}
}

// An insecure registry gets plain HTTP only if it has no TLS, and only clients on this machine can find that out.
func TestPushRedirectsFallBack(t *testing.T) {
	t.Parallel()
	secure, plain := httptest.NewTLSServer(http.NotFoundHandler()), httptest.NewServer(http.NotFoundHandler())
	defer secure.Close()
	defer plain.Close()
	h := newFixture(t).registry.PushRedirects()
	for _, tt := range []struct{ registry, fallback, client, want string }{
		{secure.Listener.Addr().String(), "http", "127.0.0.1:1", "https"},
		{plain.Listener.Addr().String(), "http", "127.0.0.1:1", "http"},
		{plain.Listener.Addr().String(), "", "127.0.0.1:1", "https"},
		{plain.Listener.Addr().String(), "http", "192.0.2.7:1", "https"},
	} {
		req, w := httptest.NewRequest(http.MethodHead, "/_push/v2/", nil), httptest.NewRecorder()
		req.RemoteAddr = tt.client
		req.Header.Set(pushredirect.Header, "https://"+tt.registry)
		req.Header.Set(pushredirect.FallbackHeader, tt.fallback)
		h.ServeHTTP(w, req)
		if got, want := w.Header().Get("Location"), tt.want+"://"+tt.registry+"/v2/"; got != want {
			t.Errorf("%v: redirected to %q, want %q", tt, got, want)
		}
	}
}
