//go:build e2e

package clients

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	baseBytes = 2 << 20   // random bytes in the base layer of a transferLab's images
	fewBytes  = 256 << 10 // enough for an update, with all requests and responses
)

// An engineMeter is a proxy for an engine, which counts the bytes in both directions.
type engineMeter struct {
	host  string // for DOCKER_HOST
	proxy *httputil.ReverseProxy

	bytes, loads atomic.Int64
	isStrict     atomic.Bool // denies the requests that show which layers the engine has
	refusesLoad  atomic.Bool // refuses the next archive
	beforeLoad   atomic.Pointer[func()]
}

func newEngineMeter(t *testing.T, socket string) *engineMeter {
	m := &engineMeter{proxy: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "docker"})}
	m.proxy.ErrorLog = log.New(io.Discard, "", 0)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
		return meteredConn{conn, &m.bytes}, err
	}
	m.proxy.Transport = &http.Transport{DisableKeepAlives: true, DialContext: dial}
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	m.host = "tcp://" + server.Listener.Addr().String()
	return m
}

func (m *engineMeter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if m.isStrict.Load() && (r.URL.Path == "/grpc" || strings.HasSuffix(r.URL.Path, "/images/json")) {
		http.Error(w, "denied", http.StatusForbidden)
		return
	}
	if strings.HasSuffix(r.URL.Path, "/images/load") {
		m.loads.Add(1)
		if f := m.beforeLoad.Swap(nil); f != nil {
			(*f)()
		}
		if refuses := m.refusesLoad.Swap(false); refuses {
			http.Error(w, "refused", http.StatusInternalServerError)
			return
		}
	}
	m.proxy.ServeHTTP(w, r)
}

type meteredConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c meteredConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.bytes.Add(int64(n))
	return n, err
}

func (c meteredConn) Write(p []byte) (int, error) {
	c.bytes.Add(int64(len(p)))
	return c.Conn.Write(p)
}

// transferLab is a storeLab whose commands reach an engine through a meter.
type transferLab struct {
	storeLab
	meter    *engineMeter
	isPodman bool
}

func newTransferLab(t *testing.T, docker tool.Client, socket string) transferLab {
	program, home := fixture.Program(t), testnet.Home(t)
	l := transferLab{
		storeLab: storeLab{t, fixture.NewOrigin(t), docker, tool.New(t, program, "--home", home)},
		meter:    newEngineMeter(t, socket),
		isPodman: filepath.Base(docker.Path) == "podman",
	}
	l.dockchain.Env = []string{"DOCKER_HOST=" + l.meter.host}
	testnet.Run(t, program, home)
	return l
}

// release publishes an image of the tars as me/app:TAG, with layers of the given media type.
func (l transferLab) release(tag, mediaType string, tars ...[]byte) {
	config := ocispec.Image{
		Platform: ocispec.Platform{OS: "linux", Architecture: runtime.GOARCH},
		RootFS:   ocispec.RootFS{Type: "layers"},
	}
	var layers []ocispec.Descriptor
	for _, b := range tars {
		config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, digest.FromBytes(b))
		switch mediaType {
		case ocispec.MediaTypeImageLayerGzip:
			b = fixture.GzipLayer(l.t, b).Data
		case ocispec.MediaTypeImageLayerZstd:
			encoder, _ := zstd.NewWriter(nil) // only options can be wrong
			b = encoder.EncodeAll(b, nil)
		}
		layers = append(layers, l.put(mediaType, b))
	}
	l.put(ocispec.MediaTypeImageManifest, map[string]any{
		"schemaVersion": 2,
		"mediaType":     ocispec.MediaTypeImageManifest,
		"config":        l.put(ocispec.MediaTypeImageConfig, config),
		"layers":        layers,
	}, tag)
	l.dockchain.Must("publish", "docker://"+l.origin.Host+"/org/app:"+tag, "--as", "me/app:"+tag, "--yes")
}

// load loads me/app:TAG as app:TAG, and returns how many bytes and archives that took.
func (l transferLab) load(tag string) (moved, archives int64) {
	l.t.Helper()
	l.meter.bytes.Store(0)
	l.meter.loads.Store(0)
	l.dockchain.Must("fetch", "me/app:"+tag, "--load-as", "app:"+tag)
	return l.meter.bytes.Load(), l.meter.loads.Load()
}

// describe returns the ID and names of app:TAG, and what a container, a save and a push make of it.
func (l transferLab) describe(tag string) string {
	l.t.Helper()
	name, file := "app:"+tag, filepath.Join(l.t.TempDir(), "app.tar")
	facts := l.docker.Must("image", "inspect", "-f", "{{.Id}} {{.RepoTags}} {{.RootFS.Layers}}", name)
	l.docker.Must("create", "--pull=never", "--name", "app", name, "/file")
	l.docker.Must("export", "-o", file, "app")
	l.docker.Must("rm", "app")
	facts += fmt.Sprintln("container:", filesIn(l.t, file))
	file += ".saved"
	save, push := []string{"save"}, []string{"push"}
	if l.isPodman {
		save = append(save, "--format=oci-archive") // podman 4 writes no zstd layers in Docker's format
		push = append(push, "--tls-verify=false")
	}
	l.docker.Must(append(save, "-o", file, name)...)
	facts += fmt.Sprintln("saved:", filesIn(l.t, file))

	origin := fixture.NewOrigin(l.t)
	remote := origin.Host + "/org/app:1"
	l.docker.Must("tag", name, remote)
	l.docker.Must(append(push, remote)...)
	l.docker.Must("rmi", remote)
	return facts + "pushed: " + digestAt(l.t, origin.Host, "org/app", "1")
}

// filesIn returns the names and sizes of the files in a tar that are not empty.
func filesIn(t *testing.T, file string) (files []string) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(bytes.NewReader(b)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return slices.Sorted(slices.Values(files))
		}
		if err != nil {
			t.Fatal(err)
		}
		if h.Size > 0 && h.Name != "index.json" { // which records earlier pushes
			files = append(files, fmt.Sprint(h.Name, " ", h.Size))
		}
	}
}

func smallTar(t *testing.T, name string) []byte {
	return fixture.TarOfFiles(t, 1, func(int) (string, []byte) { return name, []byte(name) }).Data
}

// checkUpdates loads an update in several ways, and compares each result with that of a load into an empty engine.
func (l transferLab) checkUpdates(mediaType string, seed int) {
	t := l.t
	base, repeated := fixture.TarLayer(t, baseBytes+seed, ""), smallTar(t, "repeated")
	l.release("old", mediaType, base, repeated, smallTar(t, "old"))
	l.release("new", mediaType, base, repeated, smallTar(t, "new"), repeated)
	l.release("plain", ocispec.MediaTypeImageLayer, base, repeated)

	// This comes first, because Docker's classic store can keep the layers of an image that it has saved or pushed.
	l.load("old")
	l.meter.beforeLoad.Store(new(func() { _, _ = l.docker.Try("rmi", "app:old") }))
	if _, archives := l.load("new"); archives != 2 {
		t.Errorf("%s: an update whose base was removed took %d archives, want 2", mediaType, archives)
	}
	afterRemoval := l.describe("new")
	l.docker.Must("rmi", "app:new")

	if moved, archives := l.load("new"); moved > baseBytes+fewBytes || archives != 1 {
		t.Errorf("%s: the first load moved %d bytes in %d archives, want each layer once", mediaType, moved, archives)
	}
	want := l.describe("new")
	if afterRemoval != want {
		t.Errorf("%s, after its base was removed:\n%s\nwant\n%s", mediaType, afterRemoval, want)
	}
	l.docker.Must("rmi", "app:new")
	wantSame := func(how string) {
		t.Helper()
		if got := l.describe("new"); got != want {
			t.Errorf("%s, %s:\n%s\nwant\n%s", mediaType, how, got, want)
		}
		l.docker.Must("rmi", "app:new")
	}

	l.load("old")
	if moved, archives := l.load("new"); moved > fewBytes || archives != 1 {
		t.Errorf("%s: the update moved %d bytes in %d archives, want at most %d in 1", mediaType, moved, archives, fewBytes)
	}
	l.docker.Must("rmi", "app:old")
	wantSame("as an update")

	l.load("old")
	l.meter.refusesLoad.Store(true)
	if moved, archives := l.load("new"); moved < baseBytes || archives != 2 {
		t.Errorf("%s: a refused update moved %d bytes in %d archives, want a whole second one", mediaType, moved, archives)
	}
	wantSame("after a refusal")

	// The engine is left with the base layers in another compression, which is not enough for containerd.
	l.load("plain")
	l.meter.beforeLoad.Store(new(func() { _, _ = l.docker.Try("rmi", "app:old") }))
	l.load("new")
	l.docker.Must("rmi", "app:plain")
	if l.isPodman { // it pushes a layer in the form in which it first got it
		l.describe("new")
		l.docker.Must("rmi", "app:new")
	} else {
		wantSame("beside another compression")
	}
}

func startPodmanService(t *testing.T) (podman tool.Client, socket string) {
	dir := filepath.Dir(testnet.Home(t))
	podman = tool.New(t, "podman", "--storage-driver", "vfs", "--root", filepath.Join(dir, "root"),
		"--runroot", filepath.Join(dir, "run"), "--tmpdir", filepath.Join(dir, "tmp"),
		"--cgroup-manager", "cgroupfs", "--events-backend", "none")
	socket = filepath.Join(dir, "podman.sock")
	service := exec.Command(podman.Path, append(podman.Args, "system", "service", "--time", "0", "unix://"+socket)...)
	sandbox.StartDaemon(t, service, func(ctx context.Context) error {
		_, err := tool.New(t, "docker", "-H", "unix://"+socket).Run(ctx, "version")
		return err
	})
	return podman, socket
}

// fetch --load sends an engine only the layers that it lacks, and the image is the same as after a whole load.
func TestLoadSendsOnlyNewLayers(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	engines := map[string]func(*testing.T) (tool.Client, string){
		"podman": startPodmanService,
		"docker": func(t *testing.T) (tool.Client, string) { return tool.Docker(t), "/run/docker.sock" },
	}
	if sandbox.Current() == sandbox.Sid {
		engines["classic"] = func(t *testing.T) (tool.Client, string) {
			docker := tool.StartClassicEngine(t)
			return docker, strings.TrimPrefix(docker.Args[1], "unix://")
		}
	}
	for name, start := range engines {
		t.Run(name, func(t *testing.T) {
			docker, socket := start(t)
			l := newTransferLab(t, docker, socket)
			for seed, mediaType := range []string{ocispec.MediaTypeImageLayerGzip, ocispec.MediaTypeImageLayerZstd} {
				l.checkUpdates(mediaType, seed)
			}
		})
	}
}

// publish reads only new layers from the containerd image store, and signs the same digest as from docker save.
func TestPublishReadsOnlyNewLayers(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newTransferLab(t, tool.Docker(t), "/run/docker.sock")
	publish := func(name string, flags ...string) (signed string, moved int64) {
		t.Helper()
		as := "me/copy:" + fixture.Unique()
		l.meter.bytes.Store(0)
		l.dockchain.Must(append([]string{"publish", "docker-daemon:" + name, "--as", as, "--yes"}, flags...)...)
		moved = l.meter.bytes.Load()
		var shown struct{ Digest string }
		if err := json.Unmarshal([]byte(l.dockchain.Must("show", as, "-o", "json")), &shown); err != nil || shown.Digest == "" {
			t.Fatalf("show %s has the digest %q, %v", as, shown.Digest, err)
		}
		return shown.Digest, moved
	}
	wantAsSaved := func(name string, flags ...string) (moved int64) {
		t.Helper()
		got, moved := publish(name, flags...)
		l.meter.isStrict.Store(true)
		defer l.meter.isStrict.Store(false)
		if want, _ := publish(name, flags...); got != want {
			t.Errorf("publish %s %q signed %s, and %s from docker save", name, flags, got, want)
		}
		return moved
	}

	base := filepath.Join(t.TempDir(), "base.tar")
	if err := os.WriteFile(base, fixture.TarLayer(t, baseBytes, ""), 0o600); err != nil {
		t.Fatal(err)
	}
	l.docker.Must("import", base, "app:1")
	l.docker.Must("create", "--name", "app", "app:1", "/file")
	l.docker.Must("cp", "/etc/passwd", "app:/file")
	l.docker.Must("commit", "app", "app:2")
	before := l.docker.Must("images", "--all", "--digests", "--format", "{{.Repository}}:{{.Tag}} {{.ID}}")
	if moved := wantAsSaved("app:1"); moved < baseBytes {
		t.Errorf("the first publish moved %d bytes, want the base layer", moved)
	}
	if moved := wantAsSaved("app:2"); moved > fewBytes {
		t.Errorf("the update moved %d bytes, want at most %d", moved, fewBytes)
	}
	if got := l.docker.Must("images", "--all", "--digests", "--format", "{{.Repository}}:{{.Tag}} {{.ID}}"); got != before {
		t.Errorf("Docker has\n%swant\n%s", got, before)
	}

	name := l.push(fixture.Unique(), true)
	l.docker.Must("pull", name)
	wantAsSaved(name)
	l.docker.Must("pull", "--platform", foreignPlatform, name)
	wantAsSaved(name, "--platform", foreignPlatform)
	l.docker.Must("pull", "--platform", "linux/mips64le", name)
	wantAsSaved(name)
}
