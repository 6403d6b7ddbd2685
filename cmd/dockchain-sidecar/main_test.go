package main

import (
	"context"
	"encoding/pem"
	"flag"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func testLog(t *testing.T) *slog.Logger { return slog.New(slog.NewTextHandler(t.Output(), nil)) }

// newDir returns a directory with the given files. A content of "-> TARGET" makes a link.
func newDir(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		if target, ok := strings.CutPrefix(text, "-> "); ok {
			must(t, os.Symlink(target, path))
		} else {
			must(t, os.WriteFile(path, []byte(text), 0o600))
		}
	}
	return dir
}

// content returns the text of a file, or "" if it is missing.
func content(path ...string) string {
	text, _ := os.ReadFile(filepath.Join(path...))
	return string(text)
}

func pemBlock(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// serve starts a TLS server, and returns a client with its certificate and the token "secret".
func serve(t *testing.T, handler http.HandlerFunc) apiServer {
	s := httptest.NewTLSServer(handler)
	t.Cleanup(s.Close)
	account := map[string]string{"token": "secret\n", "ca.crt": pemBlock("CERTIFICATE", s.Certificate().Raw)}
	return apiServer{address: s.Listener.Addr().String(), account: newDir(t, account)}
}

func optionsOf(t *testing.T, args ...string) (o options, err error) {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	o.addFlags(f)
	must(t, f.Parse(args))
	return o, o.validate(f.Args())
}

// newMachine returns the options for a machine with the given files, whose node answers.
func newMachine(t *testing.T, files map[string]string, args ...string) options {
	node := serve(t, func(http.ResponseWriter, *http.Request) {})
	o, err := optionsOf(t, append(args, "--root", newDir(t, files), "--export", t.TempDir(),
		"--registry", node.address, "--ca", filepath.Join(node.account, "ca.crt"))...)
	must(t, err)
	must(t, os.MkdirAll(filepath.Join(o.hosts.Root, o.hosts.Dir), 0o755))
	return o
}

// asksNode reports whether the hosts.toml that containerd would read for a registry names the node.
func asksNode(o options, registry string) bool {
	text := content(o.hosts.Root, o.hosts.Dir, registry, "hosts.toml")
	if text == "" {
		text = content(o.hosts.Root, o.hosts.Dir, "_default", "hosts.toml")
	}
	return strings.Contains(text, "https://"+o.hosts.Registry)
}

func TestRun(t *testing.T) {
	t.Parallel()
	o := newMachine(t, map[string]string{"etc/resolv.conf": "nameserver 192.0.2.1\n"},
		"--node-name=m", "--remove-taint=starting", "--except=ghcr.io", "--socket="+serveCRI(t, ""))
	ctx, terminate := context.WithCancel(t.Context())
	defer terminate()
	api := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("watch") {
			io.WriteString(w, `{"object": {}} {"object": {"spec": {"taints": [{"key": "starting"}]}}}`)
			return
		}
		if !asksNode(o, "quay.io") || asksNode(o, "ghcr.io") || content(o.export, "resolv.conf") == "" {
			t.Error("the taint is removed before the machine is set up")
		}
		io.WriteString(w, `{"spec": {"taints": [{"key": "starting"}]}}`)
		if r.Method == http.MethodPatch {
			terminate()
		}
	})
	must(t, run(ctx, o, api, testLog(t)))
	if left, err := os.ReadDir(filepath.Join(o.hosts.Root, o.hosts.Dir)); len(left) > 0 || err != nil {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestBadFlags(t *testing.T) {
	t.Parallel()
	for _, arg := range []string{
		"word", "--ca=", "--zone", "--remove-taint=x", "--daemonset=x", "--image=x", "--except=../x",
		"--except=https://ghcr.io", "--except=_default", "--hosts-dir=certs.d", "--registry=5000",
		"--job=x", "--job=guard", "--job=secret", "--job=configure",
	} {
		if _, err := optionsOf(t, arg); err == nil {
			t.Errorf("%s is accepted", arg)
		}
	}
}

// Every library costs memory on every machine of a cluster.
func TestImportsStayFew(t *testing.T) {
	t.Parallel()
	const module = "github.com/dockchains/dockchain/"
	allowed := []string{
		module + "cmd/dockchain-sidecar", module + "cmd/dockchain/", module + "cmd/internal/", module + "internal/",
		module + "node/api/podcheck", module + "node/api/pushredirect", module + "node/early/mountpaths",
		module + "node/upstream/hoststoml",
		"github.com/pelletier/go-toml/", "go.yaml.in/yaml/", "golang.org/x/sys/",
		// The decoder of UTF-16, which has no tables.
		"golang.org/x/text/encoding/internal", "golang.org/x/text/encoding/unicode", "golang.org/x/text/runes",
		"golang.org/x/text/internal/utf8internal", "golang.org/x/text/transform",
		"google.golang.org/protobuf/encoding/protowire", "google.golang.org/protobuf/internal/",
	}
	const format = "{{if not .Standard}}{{.ImportPath}}{{end}}"
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", format).Output()
	must(t, err)
	for path := range strings.FieldsSeq(string(out)) {
		isBelow := func(prefix string) bool { return strings.HasPrefix(path, prefix) }
		if path != "golang.org/x/text/encoding" && !slices.ContainsFunc(allowed, isBelow) {
			t.Errorf("the sidecar imports %s", path)
		}
	}
}
