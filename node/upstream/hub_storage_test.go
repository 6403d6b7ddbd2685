package upstream

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/upstream/login"
)

// redirector redirects each request for a registry to its own value, which is a web page.
type redirector string

func (to redirector) RoundTrip(req *http.Request) (*http.Response, error) {
	res := &http.Response{
		StatusCode: http.StatusOK,
		Header:     http.Header{"Content-Type": {"text/html"}},
		Body:       io.NopCloser(strings.NewReader("<html>")),
		Request:    req,
	}
	if req.URL.String() != string(to) {
		res.StatusCode = http.StatusTemporaryRedirect
		res.Header.Set("Location", string(to))
	}
	return res, nil
}

func TestCheckBlobAcceptsOnlyHubsRedirectToStorage(t *testing.T) {
	t.Parallel()
	d := digest.FromString("layer")
	storage := "https://cdn.example/registry-v2/docker/registry/v2/blobs/sha256/da/" + d.Encoded() + "/data?verify=1"
	for _, tt := range []struct {
		host, to string
		isProof  bool
	}{
		{"docker.io", storage, true},
		{"registry.example", storage, false},
		{"docker.io", "https://proxy.example/blocked?blob=" + d.Encoded(), false},
		{"docker.io", "https://proxy.example/v2/library/app/blobs/" + d.String(), false},
	} {
		c := New(Config{Transport: redirector(tt.to)})
		defer c.Close()
		err := c.As(login.Identity{SkipMirrors: true}, nil).CheckBlob(t.Context(), Ref{Host: tt.host, Repo: "app", Digest: d})
		if (err == nil) != tt.isProof {
			t.Errorf("CheckBlob at %s, which redirects to %s = %v, want success: %t", tt.host, tt.to, err, tt.isProof)
		}
	}
}
