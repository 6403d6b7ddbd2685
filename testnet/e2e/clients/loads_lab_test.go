//go:build e2e

package clients

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	dockerengine "github.com/dockchains/dockchain/node/transport/engine"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// loadLab is alice, who publishes, and bob, who follows her and has a Docker Engine of his own.
type loadLab struct {
	t          *testing.T
	alice, bob *testnet.Node
	docker     tool.Client
	way        *engineWay
	ahead      atomic.Int64 // bob's clock
	base       testnet.Blob // of all releases
}

func newLoadLab(t *testing.T, configure func(*node.Config)) *loadLab {
	t.Helper()
	docker := tool.StartEngine(t, nil, "none", "{}")
	return loadLabWith(t, docker, strings.TrimPrefix(docker.Args[1], "unix://"), configure)
}

func loadLabWith(t *testing.T, docker tool.Client, socket string, configure func(*node.Config)) *loadLab {
	t.Helper()
	l := &loadLab{t: t, docker: docker, way: newEngineWay(t, socket), base: gzipBlob(t, 100_000, "")}
	nodes := testnet.New(t, 2).Configure(func(i int, cfg *node.Config) {
		if i == 0 {
			return
		}
		cfg.Now = func() time.Time { return time.Now().Add(time.Duration(l.ahead.Load())) }
		cfg.FindDocker = func() (dockerengine.Place, error) { return dockerengine.At("unix://" + l.way.socket) }
		if configure != nil {
			configure(cfg)
		}
	}).Start().Connect().AwaitPeers(1)
	l.alice, l.bob = nodes.Node(0), nodes.Node(1)
	if err := l.api().SetAlias(t.Context(), api.Alias{Name: "alice", Author: fixture.AuthorID(t, l.alice)}); err != nil {
		t.Fatal(err)
	}
	return l
}

func gzipBlob(t *testing.T, size int, program string) testnet.Blob {
	t.Helper()
	return fixture.GzipLayer(t, fixture.TarLayer(t, size, program))
}

// image is the base with a layer of so many bytes on it.
func (l *loadLab) image(size int) testnet.Image {
	return testnet.Image{Blobs: []testnet.Blob{l.base, gzipBlob(l.t, size, "")}, Run: ocispec.ImageConfig{Cmd: []string{"/hello"}}}
}

// release has alice publish such an image, and gives its digest.
func (l *loadLab) release(name string, size int) string {
	return l.alice.Publish(name, l.image(size)).Digest
}

func (l *loadLab) api() *api.Client { return api.NewLocalClient(l.bob.Handler()) }

func (l *loadLab) pass(d time.Duration) { l.ahead.Add(int64(d)) }

// name is what Docker calls an image of bob's node.
func (l *loadLab) name(image string) string {
	return fixture.Localhost(l.t, l.bob.Addresses().Registry) + "/" + image
}

func (l *loadLab) follow(name string) api.Pin {
	l.t.Helper()
	p, err := l.api().Pin(l.t.Context(), api.PinRequest{Target: name, Follow: true, Load: true}, nil)
	if err != nil {
		l.t.Fatalf("following %s: %v", name, err)
	}
	return p
}

// await waits until the newest release of a name is a certain one, and in a state.
func (l *loadLab) await(name, newest, state string) api.InDocker {
	l.t.Helper()
	return *fixture.AwaitFollowed(l.t, l.bob, name, func(f api.Followed) bool { return f.Digest == newest && f.Docker != nil && f.Docker.State == state }).Docker
}

// has wants Docker to know an image by a name, as after an ordinary pull, and gives its id.
func (l *loadLab) has(image, want string) (id string) {
	l.t.Helper()
	repo, _, _ := strings.Cut(image, ":")
	id, origins, _ := strings.Cut(l.docker.Must("image", "inspect", "--format", "{{.Id}} {{.RepoDigests}}", l.name(image)), " ")
	if !strings.Contains(origins, l.name(repo)+"@"+want) {
		l.t.Errorf("%s is %s in Docker, want %s", image, origins, want)
	}
	return id
}

func (l *loadLab) hasID(id string) bool {
	_, err := l.docker.Try("image", "inspect", id)
	return err == nil
}

// engineWay is the way from a node to a real Engine, on which faults can be forced.
type engineWay struct {
	t      *testing.T
	socket string
	proxy  *httputil.ReverseProxy
	server *http.Server

	mu    sync.Mutex
	pulls int
	cut   bool   // pulls break off in the middle
	root  string // the Engine seems to keep its images there; "": where it does
}

func newEngineWay(t *testing.T, to string) *engineWay {
	t.Helper()
	w := &engineWay{t: t, socket: filepath.Join(filepath.Dir(testnet.Home(t)), "docker.sock")}
	w.proxy = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "docker"})
	w.proxy.Transport = &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", to)
	}}
	w.proxy.ErrorLog = log.New(io.Discard, "", 0) // of requests that a node gave up
	w.proxy.ModifyResponse = w.moveRoot
	w.open()
	t.Cleanup(w.close)
	return w
}

func (w *engineWay) open() {
	ln, err := net.Listen("unix", w.socket)
	if err != nil {
		w.t.Fatal(err)
	}
	server := &http.Server{Handler: w}
	w.server = server
	go func() { _ = server.Serve(ln) }()
}

func (w *engineWay) close() { _ = w.server.Close() }

func (w *engineWay) set(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *engineWay) pulled() (n int) {
	w.set(func() { n = w.pulls })
	return n
}

func (w *engineWay) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	cut := false
	if strings.HasSuffix(r.URL.Path, "/images/create") || strings.HasSuffix(r.URL.Path, "/images/pull") {
		w.set(func() { w.pulls, cut = w.pulls+1, w.cut })
	}
	if cut {
		fmt.Fprintln(rw, `{"status":"Pulling fs layer","id":"5f70bf18a086"}`)
		return
	}
	w.proxy.ServeHTTP(rw, r)
}

func (w *engineWay) moveRoot(res *http.Response) error {
	root := ""
	if w.set(func() { root = w.root }); root == "" || !strings.HasSuffix(res.Request.URL.Path, "/info") {
		return nil
	}
	defer res.Body.Close()
	var info map[string]any
	if err := json.NewDecoder(res.Body).Decode(&info); err != nil {
		return err
	}
	info["DockerRootDir"] = root
	delete(info, "DriverStatus") // which would say that containerd has the images
	b, err := json.Marshal(info)
	res.Header.Del("Content-Length")
	res.Body, res.ContentLength = io.NopCloser(bytes.NewReader(b)), int64(len(b))
	return err
}
