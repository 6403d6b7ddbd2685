//go:build e2e

package clients

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// The Docker Engine receives compressed layers from a loopback server that is treated as remote.
func TestDockerGetsLayersCompressed(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	n, _ := front(t)
	layout := fixture.CompressibleImage(t, 4, 3<<20)
	n.PublishLayout("app:1", layout)
	h := n.Primary().Registry.Handler()
	var encodings sync.Map
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.RemoteAddr = "192.0.2.7:1234"
		h.ServeHTTP(w, r)
		encodings.Store(w.Header().Get("Content-Encoding"), true)
	}))
	t.Cleanup(srv.Close)
	name := fixture.Localhost(t, srv.Listener.Addr().String()) + "/me/app:1"
	docker.Must("pull", name)
	if out := docker.Must("image", "inspect", "--format", "{{.RepoDigests}}", name); !strings.Contains(out, layout.Root.Digest.String()) {
		t.Errorf("the Engine has %s", out)
	}
	want := map[sandbox.Release]string{sandbox.Bookworm: "gzip", sandbox.Sid: "zstd"}[sandbox.Current()]
	if _, ok := encodings.Load(want); !ok {
		t.Errorf("nothing was compressed with %s", want)
	}
}
