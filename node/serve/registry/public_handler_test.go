package registry

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

// openHub admits what is at quay.io.
type openHub struct{}

func (openHub) IsGuest(*http.Request) bool { return true }

func (openHub) AdmitGuest(ctx context.Context, name, _ string) (context.Context, error) {
	if strings.HasPrefix(name, "quay.io/") {
		return ctx, nil
	}
	return ctx, fmt.Errorf("%w: it wants a login", api.ErrUpstreamDenied)
}

// The table lists every path and method that other machines may use. All others are refused.
func TestServed(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	img, pushed := makeImage(t, "released"), makeImage(t, "only pushed")
	f.exchange.release(img, "me/app:1", "alice/app:1", "quay.io/org/app:1", "docker.io/library/app:1", "private.example/org/app:1")
	f.push("me/app", "2", pushed)
	f.push("me/app", "1", pushed) // over the release
	f.push("app", "1", pushed)
	root, layer, onlyPushed := img.digest.String(), "", ""
	for d := range img.blobs {
		layer = d.String()
	}
	for d, b := range pushed.blobs {
		if string(b) == "only pushed" {
			onlyPushed = d.String()
		}
	}
	server := httptest.NewServer(f.registry.Served("", openHub{}))
	t.Cleanup(server.Close)
	for _, tt := range []struct {
		path string
		read int // what GET and HEAD hear
	}{
		{"/v2/", 200},
		{"/v2/alice/app/manifests/1", 200},
		{"/v2/alice/app/manifests/" + root, 200},
		{"/v2/alice/app/blobs/" + layer, 200},
		{"/v2/alice/app/manifests/2", 404},
		{"/v2/quay.io/org/app/manifests/1", 200},
		{"/v2/quay.io/org/app/blobs/" + layer, 200},
		{"/v2/org/app/manifests/1?ns=quay.io", 200},
		{"/v2/private.example/org/app/manifests/1", 403},
		{"/v2/private.example/org/app/manifests/" + root, 403},
		{"/v2/private.example/org/app/blobs/" + layer, 403},
		{"/v2/private.example/org/app/tags/list", 403},
		{"/v2/private.example/org/app/referrers/" + root, 403},
		{"/v2/org/app/manifests/1?ns=private.example", 404}, // so that containerd asks the registry itself
		{"/v2/me/app/manifests/1", 200},
		{"/v2/me/app/manifests/2", 404},
		{"/v2/me/app/manifests/" + pushed.digest.String(), 404},
		{"/v2/me/app/blobs/" + onlyPushed, 404},
		{"/v2/me/app/referrers/" + pushed.digest.String(), 200}, // an empty list
		{"/v2/app/manifests/1", 404},
		{"/v2/app/manifests/1?ns=" + strings.TrimPrefix(server.URL, "http://"), 404},
		{"/v2/app/blobs/" + onlyPushed, 404},
		{"/v2/app/tags/list", 404},
		{"/v2/app/referrers/" + pushed.digest.String(), 404},
		{"/v2/me/app/blobs/uploads/", 403},
		{"/v2/me/app/blobs/uploads/1", 403},
		{"/v2/_catalog", 403},
		{"/v1/search?q=app", 403},
		{"/v1/_ping", 403},
		{"/api/v1/status", 403},
		{"/metrics", 403},
		{"/", 403},
	} {
		for _, method := range []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"} {
			want := 403
			if slices.Contains([]string{"GET", "HEAD"}, method) {
				want = tt.read
			}
			if a := send(t, server.Client(), method, server.URL+tt.path, nil); a.status != want {
				t.Errorf("%s %s: %d %s, want %d", method, tt.path, a.status, a.body, want)
			}
		}
	}
	if a := send(t, server.Client(), "GET", server.URL+"/v2/me/app/manifests/1", nil); string(a.body) != string(img.manifest) {
		t.Errorf("other machines get %s of what was published", a.body)
	}
}

// Remote mirror clients get Docker Hub's images, and fall back to it if the node cannot serve them.
func TestServedMirror(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.exchange.release(makeImage(t, "released"), "docker.io/library/app:1", "quay.io/org/app:1")
	server := httptest.NewServer(f.registry.Served("docker.io", openHub{}))
	t.Cleanup(server.Close)
	for path, want := range map[string]int{
		"/v2/library/app/manifests/1":        404, // the hub admits nobody here
		"/v2/org/app/manifests/1?ns=quay.io": 200,
	} {
		if a := send(t, server.Client(), "GET", server.URL+path, nil); a.status != want {
			t.Errorf("%s: %d %s, want %d", path, a.status, a.body, want)
		}
	}
}

// Other accounts pull what is public, and hear why they get nothing else.
func TestOtherAccounts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	img, pushed := makeImage(t, "released"), makeImage(t, "only pushed")
	f.exchange.release(img, "me/app:1", "alice/app:1", "intranet.example/org/app:1")
	f.push("me/app", "2", pushed)
	f.push("app", "1", pushed)
	pushedLayer := digest.FromString("only pushed").String()
	const reason = "user carol may pull only public images"
	handler := f.registry.OtherAccounts("", func(*http.Request) string { return reason })
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	for request, want := range map[string]int{
		"GET /v2/":                                     200,
		"GET /v2/me/app/manifests/1":                   200,
		"GET /v2/alice/app/manifests/1":                200,
		"GET /v2/intranet.example/org/app/manifests/1": 200,
		"GET /v2/alice/app/manifests/2":                404,
		"GET /v2/me/app/manifests/sha256-" + img.digest.Encoded() + ".sig": 404,
		"HEAD /v2/me/app/blobs/" + pushed.digest.String():                  404,
		"HEAD /v2/app/blobs/" + pushedLayer:                                404, // so that a push goes on to the POST
		"HEAD /v2/none/blobs/" + pushedLayer:                               404,
		"GET /v2/app/blobs/" + pushedLayer:                                 403,
		"POST /v2/app/blobs/uploads/":                                      403,
		"GET /v2/me/app/manifests/2":                                       403,
		"GET /v2/me/app/manifests/3":                                       403, // the same answer as for a pushed tag
		"GET /v2/me/app/manifests/" + pushed.digest.String():               403,
		"GET /v2/app/manifests/1":                                          403,
		"GET /v2/none/manifests/1":                                         403,
		"GET /v2/app/tags/list":                                            403,
		"GET /v2/_catalog":                                                 403,
		"POST /v2/me/app/blobs/uploads/":                                   403,
		"PUT /v2/me/app/manifests/1":                                       403,
		"DELETE /v2/me/app/manifests/1":                                    403,
	} {
		method, path, _ := strings.Cut(request, " ")
		a := send(t, server.Client(), method, server.URL+path, nil)
		if a.status != want || strings.Contains(string(a.body), reason) != (want == 403) {
			t.Errorf("%s: %d %s, want %d", request, a.status, a.body, want)
		}
	}
}
