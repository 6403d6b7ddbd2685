//go:build e2e

package clients

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// helloProgram builds a program that prints a word.
func helloProgram(t *testing.T) (path, word string) {
	t.Helper()
	dir := t.TempDir()
	word = fixture.Unique()
	source := "package main\n\nfunc main() { println(\"" + word + "\") }\n"
	if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", filepath.Join(dir, "hello"), filepath.Join(dir, "main.go"))
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building: %v\n%s", err, out)
	}
	return filepath.Join(dir, "hello"), word
}

// importImage makes an image in the Engine that prints a word, with so many random bytes.
func importImage(t *testing.T, docker tool.Client, size int, names ...string) string {
	t.Helper()
	program, word := helloProgram(t)
	cmd := exec.CommandContext(t.Context(), "docker", "import", "--change", `CMD ["/hello"]`, "-", names[0])
	cmd.Stdin = bytes.NewReader(fixture.TarLayer(t, size, program))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("docker import: %v\n%s", err, out)
	}
	for _, name := range names {
		docker.Must("tag", names[0], name)
	}
	return word
}

// TestDocker pushes, pulls and runs.
func TestDocker(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	_, addr := front(t)
	mine, plain := addr+"/me/"+fixture.Unique()+":1", addr+"/"+fixture.Unique()+":1"
	word := importImage(t, docker, 1<<20, mine, plain)
	for _, name := range []string{mine, plain} {
		out := docker.Must("push", name)
		repo, tag, _ := strings.Cut(strings.TrimPrefix(name, addr+"/"), ":")
		if d := digestAt(t, addr, repo, tag); !strings.Contains(out, d) {
			t.Errorf("docker pushed %s, and %s is told", out, d)
		}
	}
	docker.Must("rmi", mine, plain)
	for _, name := range []string{mine, plain} {
		docker.Must("pull", name)
		if out := docker.Must("run", "--rm", "--network", "none", name); strings.TrimSpace(out) != word {
			t.Errorf("%s says %q, want %q", name, out, word)
		}
	}
	if out, err := docker.Try("pull", addr+"/me/none:1"); err == nil {
		t.Errorf("pulled nothing: %s", out)
	}
	docker.Must("tag", mine, addr+"/bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku/app:1")
	out, err := docker.Try("push", addr+"/bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku/app:1")
	docker.Must("rmi", addr+"/bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku/app:1")
	prefix := map[sandbox.Release]string{sandbox.Bookworm: "denied: ", sandbox.Sid: "error from registry: "}[sandbox.Current()]
	if err == nil || !strings.Contains(out, prefix+"bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku is another author") {
		t.Errorf("pushing for another author: %v: %s", err, out)
	}
}

// cutting is a proxy that breaks the first long answers off in the middle.
type cutting struct {
	target string
	after  int64

	mu     sync.Mutex
	cuts   int      // to come
	ranges []string // asked for
}

func (c *cutting) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	req, err := http.NewRequestWithContext(r.Context(), r.Method, "http://"+c.target+r.URL.RequestURI(), r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	req.Header = r.Header.Clone()
	req.ContentLength = r.ContentLength
	res, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer res.Body.Close()
	for k, v := range res.Header {
		w.Header()[k] = v
	}
	w.WriteHeader(res.StatusCode)
	if c.cut(r, res) {
		_, _ = io.CopyN(w, res.Body, c.after)
		panic(http.ErrAbortHandler)
	}
	_, _ = io.Copy(w, res.Body)
}

func (c *cutting) cut(r *http.Request, res *http.Response) bool {
	if r.Method != http.MethodGet || !strings.Contains(r.URL.Path, "/blobs/") || res.ContentLength <= c.after {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if ranges := r.Header.Get("Range"); ranges != "" {
		c.ranges = append(c.ranges, ranges)
	}
	c.cuts--
	return c.cuts >= 0
}

// Docker resumes an interrupted layer download.
func TestDockerResumes(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	n, addr := front(t)
	repo := "me/" + fixture.Unique()
	word := importImage(t, docker, 12<<20, addr+"/"+repo+":1")
	docker.Must("push", addr+"/"+repo+":1")
	docker.Must("rmi", addr+"/"+repo+":1")
	proxy := &cutting{target: n.Addresses().Registry, after: 2 << 20, cuts: 2}
	srv := httptest.NewServer(proxy)
	t.Cleanup(srv.Close)
	name := fixture.Localhost(t, srv.Listener.Addr().String()) + "/" + repo + ":1"
	docker.Must("pull", name)
	if out := docker.Must("run", "--rm", "--network", "none", name); strings.TrimSpace(out) != word {
		t.Errorf("it says %q, want %q", out, word)
	}
	proxy.mu.Lock()
	defer proxy.mu.Unlock()
	if proxy.cuts > 0 || len(proxy.ranges) < 2 || !strings.HasPrefix(proxy.ranges[0], "bytes=") || strings.HasPrefix(proxy.ranges[0], "bytes=0-") {
		t.Errorf("%d cuts were left, and it asked for %q", proxy.cuts, proxy.ranges)
	}
}

// docker search finds published images, whatever their descriptions contain.
func TestDockerSearch(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	docker := tool.Docker(t)
	n, addr := front(t)
	n.Publish("debian:12", testnet.Image{Seed: 31, Layers: []int64{1000}})
	n.Publish("debian:11", testnet.Image{Seed: 32, Layers: []int64{1000}})
	out := docker.Must("search", "--format", "{{.Name}} {{.StarCount}} {{.IsOfficial}}", addr+"/debian")
	if strings.Count(out, "me/debian 0") != 1 {
		t.Errorf("found %q", out)
	}
	if out := docker.Must("search", "--limit", "1", "--format", "{{.Name}}", addr+"/"+fixture.Unique()); strings.TrimSpace(out) != "" {
		t.Errorf("found %q", out)
	}
}
