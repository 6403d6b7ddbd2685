package registry

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// containerd sends the image's registry in ?ns=. No name of this registry is mistaken for an upstream registry.
func TestOwnNames(t *testing.T) {
	t.Parallel()
	f := newFixture(t, func(c *Config) { c.IsOwn = func(host string) bool { return host == "images.example" } })
	img := makeImage(t, "layer")
	f.push("me/app", "1", img)
	f.push("plain", "1", img)
	u, err := url.Parse(f.server.URL)
	if err != nil {
		t.Fatal(err)
	}
	mirror := httptest.NewServer(f.registry.Mirror("docker.io"))
	t.Cleanup(mirror.Close)
	port := ":" + u.Port()
	for _, ns := range []string{"localhost" + port, "LOCALHOST" + port, "127.0.0.1" + port, "[::1]" + port, "images.example"} {
		for _, repo := range []string{"me/app", "plain"} {
			a := f.do("GET", "/v2/"+repo+"/manifests/1?ns="+url.QueryEscape(ns), nil)
			if a.status != http.StatusOK || a.header.Get("Docker-Content-Digest") != img.digest.String() || a.header.Get("OCI-Namespace") != "" {
				t.Errorf("%s of %s: %d %s", repo, ns, a.status, a.body)
			}
		}
	}
	a := send(t, mirror.Client(), "GET", mirror.URL+"/v2/me/app/manifests/1?ns=images.example", nil)
	if a.status != http.StatusOK {
		t.Errorf("by the mirror's door: %d %s", a.status, a.body)
	}
	for _, ns := range []string{"localhost:1", "localhost", "quay.io" + port} {
		if a := f.do("GET", "/v2/plain/manifests/1?ns="+ns, nil); a.status == http.StatusOK {
			t.Errorf("%s is taken for this registry: %s", ns, strings.TrimSpace(string(a.body)))
		}
	}
}
