//go:build e2e

package login

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

// Credentials saved by skopeo login, in podman's format, are found for a registry and for a repository prefix.
func TestSkopeoLogin(t *testing.T) {
	if !sandbox.Enter(t) {
		return
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user+"'s" != password {
			w.Header().Set("WWW-Authenticate", `Basic realm="x"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer s.Close()
	host, home := s.Listener.Addr().String(), t.TempDir()
	for _, name := range []string{"DOCKER_CONFIG", "REGISTRY_AUTH_FILE", "XDG_CONFIG_HOME", "XDG_RUNTIME_DIR", "DOCKER_AUTH_CONFIG"} {
		t.Setenv(name, "")
	}
	t.Setenv("HOME", home)
	run := func(args ...string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), "skopeo", args...).CombinedOutput(); err != nil {
			t.Fatalf("skopeo %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
	want := func(repo string, users ...string) {
		t.Helper()
		got, err := new(Reader).Lookup(host, repo)
		var have []string
		for _, s := range got {
			have = append(have, s.User)
		}
		if err != nil || !slices.Equal(have, users) {
			t.Errorf("%s: %v, %v; want %v", repo, have, err, users)
		}
	}
	t.Setenv("XDG_RUNTIME_DIR", home)
	if err := os.Mkdir(filepath.Join(home, "containers"), 0o700); err != nil {
		t.Fatal(err)
	}
	run("login", "--tls-verify=false", "-u", "alice", "-p", "alice's", host)
	want("org/app", "alice")
	run("login", "--tls-verify=false", "-u", "bob", "-p", "bob's", host+"/org")
	want("org/app", "bob", "alice")
	want("other/app", "alice")
	run("logout", host)
	want("other/app")
	t.Setenv("REGISTRY_AUTH_FILE", filepath.Join(home, "own.json"))
	run("login", "--tls-verify=false", "-u", "carol", "-p", "carol's", host)
	want("org/app", "bob", "carol")
}
