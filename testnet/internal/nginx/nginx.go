// Package nginx runs the real nginx as a cache in front of a registry.
package nginx

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// config runs one process in the foreground, with all files in its own folder. proxy_cache has its default settings.
const config = `daemon off;
master_process off;
pid pid;
events {}
http {
	access_log off;
	client_body_temp_path client_body;
	proxy_temp_path proxy;
	fastcgi_temp_path fastcgi;
	uwsgi_temp_path uwsgi;
	scgi_temp_path scgi;
	proxy_cache_path store keys_zone=blobs:1m;
	server {
		listen %[1]s;
		location / { proxy_pass %[2]s; }
		location ~ /blobs/ { proxy_pass %[2]s; proxy_cache blobs; proxy_cache_valid 200 206 60d; }
	}
}
`

// Start serves an empty cache for the registry at the URL origin, over HTTP at address, until the test ends. nginx
// runs behind the command prefix within.
func Start(t testing.TB, address, origin string, within ...string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "conf"), fmt.Appendf(nil, config, address, origin), 0o600); err != nil {
		t.Fatal(err)
	}
	line := slices.Concat(within, []string{testenv.Program(t, "nginx"), "-p", dir, "-c", "conf", "-e", "errors"})
	cmd := exec.Command(line[0], line[1:]...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if out, _ := os.ReadFile(filepath.Join(dir, "errors")); t.Failed() {
			t.Logf("nginx logged:\n%s", out)
		}
	})
	testnet.AwaitNil(t, "nginx to listen", func() error {
		_, err := os.Stat(filepath.Join(dir, "pid")) // written once the socket is open
		return err
	})
}
