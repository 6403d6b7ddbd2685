package registry

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/opencontainers/go-digest"
)

// An event's URL lets the client find the content again, whichever listener it used.
func TestEventURLs(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	img := makeImage(t, "layer")
	f.push("me/app", "1", img)
	f.exchange.release(img, "docker.io/library/app:1", "quay.io/org/app:1")
	f.events.take()
	tls := httptest.NewTLSServer(f.registry.Handler())
	t.Cleanup(tls.Close)
	mirror := httptest.NewServer(f.registry.Mirror("docker.io"))
	t.Cleanup(mirror.Close)
	for path, want := range map[string]string{
		f.server.URL + "/v2/me/app/manifests/1":           f.server.URL + "/v2/me/app/manifests/" + img.digest.String(),
		tls.URL + "/v2/me/app/manifests/1":                tls.URL + "/v2/me/app/manifests/" + img.digest.String(),
		mirror.URL + "/v2/library/app/manifests/1":        mirror.URL + "/v2/library/app/manifests/" + img.digest.String(),
		mirror.URL + "/v2/org/app/manifests/1?ns=quay.io": mirror.URL + "/v2/org/app/manifests/" + img.digest.String() + "?ns=quay.io",
		f.server.URL + "/v2/quay.io/org/app/manifests/1":  f.server.URL + "/v2/quay.io/org/app/manifests/" + img.digest.String(),
		f.server.URL + "/v2/me/app/blobs/" + anyBlob(img): f.server.URL + "/v2/me/app/blobs/" + anyBlob(img),
	} {
		if a := send(t, tls.Client(), http.MethodGet, path, nil); a.status != http.StatusOK {
			t.Fatalf("%s: %d %s", path, a.status, a.body)
		}
		events := f.events.take()
		if len(events) != 1 || events[0].URL != want {
			t.Fatalf("%s: events %+v, want %s", path, events, want)
		}
		if a := send(t, tls.Client(), http.MethodHead, want, nil); a.status != http.StatusOK {
			t.Errorf("%s is %d", want, a.status)
		}
		f.events.take()
	}
}

func anyBlob(img testImage) string {
	var least digest.Digest
	for d := range img.blobs {
		if least == "" || d < least {
			least = d
		}
	}
	return least.String()
}
