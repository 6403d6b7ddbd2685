//go:build e2e

package setup

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

// The real containerd asks the node first, and then the hosts that it asked before.
func TestHostOrder(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	sandbox.StartDaemon(t, exec.Command("containerd"),
		func(ctx context.Context) error { return exec.CommandContext(ctx, "ctr", "version").Run() })
	asked := make(chan string, 100)
	start := func(name string, newServer func(http.Handler) *httptest.Server) string {
		s := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			asked <- name
			http.NotFound(w, r)
		}))
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	local, excepted := start("local", httptest.NewServer), start("excepted", httptest.NewServer)
	d := newHostsDir(t, map[string]string{
		certsD + "_default/hosts.toml":   "[host.'http://" + start("mirror", httptest.NewServer) + "']\n",
		certsD + "plain.test/hosts.toml": "server = 'http://" + start("plain", httptest.NewServer) + "'",
		certsD + "tls.test/hosts.toml":   "server = 'https://" + start("tls", httptest.NewTLSServer) + "'\n",
		certsD + "tls.test/ca.crt":       string(testCA()),
	})
	d.Registry, d.Except = start("node", httptest.NewTLSServer), []string{excepted}
	for _, c := range []struct {
		strict         bool
		registry, want string
	}{
		{false, local, "node mirror local"},
		{false, excepted, "mirror excepted"},
		{false, "plain.test", "node plain"},
		{false, "tls.test", "node tls"},
		{true, local, "node"},
		{true, excepted, "mirror excepted"},
		{true, "plain.test", "node"},
	} {
		d.Strict = c.strict
		mirror(t, d)
		pull := exec.CommandContext(t.Context(), "ctr", "images", "pull", "--hosts-dir", d.at(""), c.registry+"/app:1")
		out, _ := pull.CombinedOutput() // nobody has the image
		var order []string
		for len(asked) > 0 {
			order = append(order, <-asked)
		}
		if got := strings.Join(slices.Compact(order), " "); got != c.want {
			t.Errorf("%v: asked %q\n%s", c, got, out)
		}
	}
}
