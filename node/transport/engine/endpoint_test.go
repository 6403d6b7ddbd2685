package engine

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
)

// settings are those of a docker command that has nothing but what a test gives it.
func settings(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, value := range map[string]string{
		"DOCKER_CONFIG": dir, "XDG_RUNTIME_DIR": dir, "DOCKER_HOST": "", "DOCKER_CONTEXT": "",
		"DOCKER_TLS_VERIFY": "", "DOCKER_TLS": "", "DOCKER_CERT_PATH": "", "DOCKER_API_VERSION": "",
	} {
		t.Setenv(name, value)
	}
	return dir
}

func write(t *testing.T, path string, v any) {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

// newContext writes what "docker context create NAME --docker host=HOST" does.
func newContext(t *testing.T, dir, name, host string) {
	t.Helper()
	write(t, filepath.Join(dir, "contexts", "meta", digest.FromString(name).Encoded(), "meta.json"), map[string]any{
		"Name": name, "Metadata": map[string]any{}, "Endpoints": map[string]any{"docker": map[string]any{"Host": host, "SkipTLSVerify": false}},
	})
}

func TestFindAsDockerDoes(t *testing.T) {
	dir := settings(t)
	newContext(t, dir, "build", "tcp://build:2376")
	newContext(t, dir, "far", "ssh://me@far")
	for _, c := range []struct{ host, context, current, secure, want string }{
		{"", "", "", "", "unix:///var/run/docker.sock"},
		{"", "default", "build", "", "unix:///var/run/docker.sock"},
		{"", "", "build", "", "tcp://build:2376 (docker context build)"},
		{"", "far", "build", "", "ssh://me@far (docker context far)"},
		{"unix:///run/user/1000/podman/podman.sock", "far", "build", "", "unix:///run/user/1000/podman/podman.sock (DOCKER_HOST)"},
		{"tcp://here:1", "", "", "", "tcp://here:1 (DOCKER_HOST)"},
		{"here", "", "", "", "tcp://here:2375 (DOCKER_HOST)"},
		{"tcp://here", "", "", "1", "tcp://here:2376 (DOCKER_HOST)"},
		{"[::1]", "", "", "", "tcp://[::1]:2375 (DOCKER_HOST)"},
	} {
		t.Setenv("DOCKER_HOST", c.host)
		t.Setenv("DOCKER_CONTEXT", c.context)
		t.Setenv("DOCKER_TLS_VERIFY", c.secure)
		write(t, filepath.Join(dir, "config.json"), map[string]string{"currentContext": c.current})
		p, err := Find()
		if err != nil {
			t.Errorf("%+v: %v", c, err)
		}
		if got := p.String(); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
	t.Setenv("DOCKER_HOST", "")
	t.Setenv("DOCKER_CONTEXT", "nowhere")
	if p, err := Find(); err == nil || !p.Chosen || !strings.Contains(err.Error(), "nowhere") {
		t.Errorf("a context that is not there: %+v, %v", p, err)
	}
}

func TestUnknownCurrentContextIsNoEngine(t *testing.T) {
	dir := settings(t)
	write(t, filepath.Join(dir, "config.json"), map[string]string{"currentContext": "desktop-linux"})
	if _, err := Open(t.Context()); !errors.Is(err, ErrNoEngine) || IsDown(err) {
		t.Errorf("with an unknown context, Open = %v; want no Engine, and none that is down", err)
	}
	newContext(t, dir, "desktop-linux", "unix://"+filepath.Join(dir, "removed.sock"))
	if _, err := Open(t.Context()); !IsDown(err) {
		t.Errorf("with a stopped context, Open = %v; want an Engine that is down", err)
	}
}

func TestRootlessSocket(t *testing.T) {
	dir := settings(t)
	if got := rootlessSocket(); got != "" {
		t.Errorf("there is none: %s", got)
	}
	socket := filepath.Join(dir, "docker.sock")
	ln, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	if got := rootlessSocket(); got != socket {
		t.Errorf("found %q", got)
	}
}

func TestFindAnyPrefersDockerHost(t *testing.T) {
	dir := settings(t)
	write(t, filepath.Join(dir, "podman", "podman.sock"), "stands for a socket")
	t.Setenv("DOCKER_HOST", "tcp://here:1")
	if p, err := FindAny(); err != nil || p.Host != "tcp://here:1" {
		t.Errorf("what somebody chose counts: %s, %v", p, err)
	}
}
