//go:build e2e

package install

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/early/mounts"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	// The lowest layer of the image has a program and so many files of 1 MiB.
	earlyFiles = 48
	// trickle is an upload at which the image takes a minute and a half, in bytes a second.
	trickle = 600_000
)

// earlyLab is alice, who has published an image, and a machine with podman and the service that mounts layers.
type earlyLab struct {
	t       *testing.T
	nodes   *testnet.Net
	alice   *testnet.Node
	image   *testnet.Layout
	lowest  digest.Digest // the tar of its lowest layer
	podman  tool.Client
	dir     string
	service *exec.Cmd

	// Of the node of that machine.
	bob              *api.Client
	socket, registry string
}

// readerProgram is built once: testdata/reader.
var readerProgram = sync.OnceValues(func() ([]byte, error) {
	build := exec.Command("go", "run", "-ldflags=-s -w", "-exec", "cat", "./testdata/reader")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	return build.Output()
})

var earlyBytes = sync.OnceValue(func() []byte {
	b := make([]byte, earlyFiles<<20)
	_, _ = mathrand.NewChaCha8([32]byte{}).Read(b) // it never fails
	return b
})

func earlyFile(i int) (name string, content []byte) {
	return fmt.Sprintf("data/%d", i), earlyBytes()[i<<20:][:1<<20]
}

// quickGzip packs a layer at once. Package gzipat is tested with files that shrink.
func quickGzip(tar testnet.Blob) testnet.Blob {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.NoCompression) // into memory, at a valid level
	_, _ = z.Write(tar.Data)
	_ = z.Close()
	return testnet.Blob{MediaType: ocispec.MediaTypeImageLayerGzip, Data: b.Bytes(), DiffID: digest.FromBytes(tar.Data)}
}

// earlyImage has two layers. The upper one adds /word, and deletes the lower one's /gone. It is small, so podman
// pulls it itself.
func earlyImage(t *testing.T, word string) testnet.Image {
	t.Helper()
	program, err := readerProgram()
	if err != nil {
		t.Fatalf("building the program of the image: %v", err)
	}
	lower := fixture.TarOfFiles(t, earlyFiles+2, func(i int) (string, []byte) {
		if i < earlyFiles {
			return earlyFile(i)
		}
		return []string{"reader", "gone"}[i-earlyFiles], [][]byte{program, nil}[i-earlyFiles]
	})
	upper := fixture.TarOfFiles(t, 2, func(i int) (string, []byte) { return []string{"word", ".wh.gone"}[i], [][]byte{[]byte(word), nil}[i] })
	return testnet.Image{Blobs: []testnet.Blob{lower, upper}, Run: ocispec.ImageConfig{Cmd: []string{"/reader"}}}
}

// newEarlyLab starts n nodes, of which alice is the first. One holder is enough for them, unless configure says otherwise.
func newEarlyLab(t *testing.T, n int, configure func(*node.Config)) *earlyLab {
	t.Helper()
	return earlyLabWith(t, n, configure, false)
}

func earlyLabWith(t *testing.T, n int, configure func(*node.Config), packed bool) *earlyLab {
	t.Helper()
	if err := mounts.Check(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	l := (&earlyLab{t: t}).another()
	l.nodes = testnet.New(t, n).Configure(func(_ int, cfg *node.Config) {
		if cfg.Early = (lazypull.Config{Holders: 1}); configure != nil {
			configure(cfg)
		}
	}).Start().Connect()
	img := earlyImage(t, "one")
	l.lowest = digest.FromBytes(img.Blobs[0].Data)
	for i := 0; packed && i < len(img.Blobs); i++ {
		img.Blobs[i] = quickGzip(img.Blobs[i])
	}
	l.alice, l.image = l.nodes.Node(0), img.Lay(t)
	if packed { // as on Docker Hub
		l.image.InIndex(t)
	}
	l.alice.PublishLayout("app:1", l.image)
	return l
}

// firstPodman runs podman once alone. After a boot, two that start together race to create their shared locks.
var firstPodman sync.Once

// another is one more machine with podman.
func (l *earlyLab) another() *earlyLab {
	t := l.t
	t.Helper()
	l = &earlyLab{t: t, nodes: l.nodes, alice: l.alice, dir: filepath.Dir(testnet.Home(t))}
	l.podman = tool.New(t, "podman", "--tmpdir", l.dir+"/tmp", "--cgroup-manager", "cgroupfs", "--events-backend", "none")
	firstPodman.Do(func() {
		dir := l.dir + "/first"
		l.podman.Must("--storage-driver", "vfs", "--root", dir+"/root", "--runroot", dir+"/run", "--tmpdir", dir+"/tmp", "ps")
	})
	l.podman.Env = []string{"CONTAINERS_STORAGE_CONF=" + l.dir + "/storage.conf"}
	storage := fmt.Sprintf("[storage]\ndriver = \"overlay\"\ngraphroot = \"%s/root\"\nrunroot = \"%[1]s/run\"\n[storage.options]\nadditionalimagestores = [%q]\n"+
		"[storage.options.overlay]\nskip_mount_home = \"true\"\n", l.dir, mounts.StoreDir(l.dir+"/mounts"))
	if err := os.WriteFile(l.dir+"/storage.conf", []byte(storage), 0o600); err != nil {
		t.Fatal(err)
	}
	return l
}

// use makes a node that of podman's machine, and starts the service.
func (l *earlyLab) use(home, registry string) {
	l.t.Helper()
	l.socket, l.registry = datadir.SocketPath(home), fixture.Localhost(l.t, registry)
	l.bob = api.NewSocketClient(l.socket)
	if err := l.bob.SetAlias(l.t.Context(), api.Alias{Name: "alice", Author: fixture.AuthorID(l.t, l.alice)}); err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() {
		l.killService()
		_ = l.bob.Close()
		if out, err := exec.Command("env", slices.Concat(l.podman.Env, []string{l.podman.Path}, l.podman.Args, []string{"rm", "-a", "-f", "-t", "0"})...).CombinedOutput(); err != nil {
			l.t.Errorf("removing the containers: %v\n%s", err, out)
		}
		testnet.Await(l.t, "podman to have cleaned up", func() bool { return exec.Command("pgrep", "-f", l.dir+"/").Run() != nil })
		if err := mounts.Remove(l.dir+"/mounts", func() error { return nil }); err != nil {
			l.t.Error(err)
		}
	})
	l.startService()
	l.awaitMounts("the service", func(m api.MountsStatus) bool { return m.Service })
}

func (l *earlyLab) useNode(i int) *testnet.Node {
	l.t.Helper()
	n := l.nodes.Node(i)
	l.use(n.Home(), n.Addresses().Registry)
	return n
}

func (l *earlyLab) startService() {
	l.t.Helper()
	l.service = exec.Command(fixture.Program(l.t), "mounts", "--socket", l.socket, "--dir", l.dir+"/mounts", "--graphroot", l.dir+"/root",
		"--grace", "6s")
	said, err := l.service.StderrPipe()
	if err == nil {
		err = l.service.Start()
	}
	if err != nil {
		l.t.Fatal(err)
	}
	for lines := bufio.NewScanner(said); lines.Scan(); l.t.Log(lines.Text()) {
		if strings.Contains(lines.Text(), "mounting layers for podman") {
			go func() { _, _ = io.Copy(os.Stderr, said) }()
			return
		}
	}
	l.t.Fatal("the service has ended")
}

func (l *earlyLab) killService() {
	if l.service != nil {
		_, _ = l.service.Process.Kill(), l.service.Wait()
		l.service = nil
	}
}

// boot leaves of containers, mounts and service what a restart of the machine would, and starts the service.
func (l *earlyLab) boot() {
	l.t.Helper()
	l.podman.Must("rm", "-a", "-f", "-t", "0")
	l.killService()
	points, _ := filepath.Glob(l.dir + "/mounts/mounts/*")
	for _, at := range points {
		tool.New(l.t, "umount").Must("--lazy", at)
	}
	l.startService()
}

func (l *earlyLab) awaitMounts(what string, so func(api.MountsStatus) bool) {
	l.t.Helper()
	testnet.AwaitNil(l.t, what, func() error {
		m, err := l.bob.Mounts(l.t.Context())
		if err == nil && !so(m) {
			err = fmt.Errorf("the mounts are %+v", m)
		}
		return err
	})
}

// awaitWhole waits until so many layers are mounted, all from their plain files.
func (l *earlyLab) awaitWhole(n int) {
	l.t.Helper()
	l.awaitMounts("whole layers", func(m api.MountsStatus) bool {
		return len(m.Layers) == n && !slices.ContainsFunc(m.Layers, func(l api.MountStatus) bool { return l.State != api.MountWhole })
	})
}

// limit sets the upload of a node; 0: none.
func (l *earlyLab) limit(n *testnet.Node, upload int64) {
	l.t.Helper()
	if _, err := api.NewLocalClient(n.Handler()).SetLimits(l.t.Context(), api.LimitsRequest{LimitsChange: api.LimitsChange{Upload: &upload}}); err != nil {
		l.t.Fatal(err)
	}
}

// given is how many bytes a node has sent.
func (l *earlyLab) given(n *testnet.Node) (sum int64) {
	l.t.Helper()
	s, err := api.NewLocalClient(n.Handler()).LimitsStatus(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	for _, c := range s.Classes {
		sum += c.Uploaded
	}
	return sum
}

// command runs the program for podman's node, and gives what it printed, whatever its exit code.
func (l *earlyLab) command(home string, args ...string) string {
	out, _ := exec.CommandContext(l.t.Context(), fixture.Program(l.t), append(args, "--home", home)...).CombinedOutput()
	return string(out)
}

// reader is a container that runs testdata/reader.
type reader struct {
	t   *testing.T
	in  io.Writer
	out *bufio.Reader
}

// run has podman run an image of the node, until it is ready.
func (l *earlyLab) run(image string) reader {
	l.t.Helper()
	r := l.begin(image)
	r.awaitReady()
	return r
}

func (l *earlyLab) begin(image string) reader {
	l.t.Helper()
	cmd := exec.CommandContext(l.t.Context(), l.podman.Path, append(slices.Clone(l.podman.Args),
		"run", "-i", "--quiet", "--network", "none", "--ulimit", "nofile=1024", "--ulimit", "nproc=1024", "--tls-verify=false", l.registry+"/"+image)...)
	cmd.Env = append(os.Environ(), l.podman.Env...)
	in, _ := cmd.StdinPipe() // Start tells
	out, _ := cmd.StdoutPipe()
	if cmd.Stderr = os.Stderr; cmd.Start() != nil {
		l.t.Fatal("podman does not start")
	}
	l.t.Cleanup(func() { _ = cmd.Wait() })
	return reader{l.t, in, bufio.NewReader(out)}
}

func (r reader) awaitReady() {
	r.t.Helper()
	if said := r.line(); said != "ready" {
		r.t.Fatalf("the container says %q", said)
	}
}

func (r reader) line() string {
	r.t.Helper()
	ctx, cancel := testnet.Deadline(r.t)
	defer cancel()
	said := make(chan string, 1)
	go func() { line, _ := r.out.ReadString('\n'); said <- strings.TrimSpace(line) }()
	select {
	case line := <-said:
		return line
	case <-ctx.Done():
		r.t.Fatal("the container hangs")
		return ""
	}
}

func (r reader) ask(name string) { _, _ = fmt.Fprintln(r.in, name) } // the answer tells

func (r reader) hears(name string, content []byte) {
	r.t.Helper()
	if got := r.line(); got != fmt.Sprintf("%x", sha256.Sum256(content)) {
		r.t.Fatalf("of %s, the container says %q", name, got)
	}
}

func (r reader) reads(name string, content []byte) {
	r.t.Helper()
	r.ask(name)
	r.hears(name, content)
}

func (r reader) fails(name, why string) {
	r.t.Helper()
	if r.ask(name); !strings.Contains(r.line(), why) {
		r.t.Fatalf("reading %s does not fail with %q", name, why)
	}
}

func (r reader) readsAll() {
	r.t.Helper()
	for i := range earlyFiles {
		r.reads(earlyFile(i))
	}
}

// missingFile is a file of which no byte is in the download of a node yet.
func (l *earlyLab) missingFile(home string) (name string, content []byte) {
	l.t.Helper()
	b, err := os.ReadFile(filepath.Join(home, "staging", "fetch", "sha256-"+l.lowest.Encoded()))
	for i := earlyFiles - 1; i >= 0 && err == nil; i-- {
		if name, content = earlyFile(i); !bytes.Contains(b, content[1<<19:][:64]) {
			return name, content
		}
	}
	l.t.Fatalf("no file is missing: %v", err)
	return "", nil
}
