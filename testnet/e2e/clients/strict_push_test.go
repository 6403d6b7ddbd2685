//go:build e2e

package clients

import (
	"net/http"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/cmd/dockchain/setup"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

func TestStrictPushReachesRegistry(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	g, root := newGuarded(t), t.TempDir()
	ctr, hosts := tool.StartContainerd(t, g.env), filepath.Join(root, "etc/containerd/certs.d")
	g.setUp("containerd", setup.Options{Root: root, Strict: true})
	ctr.Must("images", "pull", "--hosts-dir", hosts, "example.com/org/app:1")
	g.Set(func() { // The registry denies having the layers, so that they are uploaded.
		g.Intercept = func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodHead {
				w.WriteHeader(http.StatusNotFound)
			}
			return r.Method == http.MethodHead
		}
	})
	ctr.Must("images", "push", "--hosts-dir", hosts, "example.com/org/app:2", "example.com/org/app:1")
	fixture.WantResponse(t, http.DefaultClient, "http://"+g.Host+"/v2/org/app/manifests/2", http.StatusOK)
}
