//go:build e2e

package early

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// Docker runs an image of another registry before it has arrived. Afterwards it is an ordinary image.
func TestDocker(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	c := l.run(app)
	c.read(30)()
	mounted := l.tree(mountpaths.SnapshotterName)
	wantEarly(t, l.node)
	l.awaitOrdinary()
	l.wantTars(3)
	if _, err := os.Stat(filepath.Join(l.node.Home(), "blobs", "sha256", l.base.DiffID.Encoded())); err == nil {
		t.Error("the node has inflated the layer too")
	}
	l.node.Kill()
	must(t, os.RemoveAll(l.node.Home()))
	for i := range dataFiles {
		c.read(i)()
	}
	l.wantOrdinaryTree(mounted)

	if saved := l.docker.Must("save", app); !strings.Contains(saved, string(l.base.Data[:1<<20])) {
		t.Errorf("docker save wrote %d bytes, without the base layer", len(saved))
	}
	fixture.WantWords(t, "inspect", l.docker.Must("image", "inspect", app), "/shell")
	writeFile(t, "/build/Dockerfile", "FROM "+app+"\nRUN [\"/shell\", \"cp\", \"word\", \"built\"]\n")
	built := fixture.ServeDockerRegistry(t, t.TempDir(), "") + "/built"
	l.docker.Must("build", "--network", "none", "-t", built, "/build")
	l.docker.Must("push", built)
	l.run(built).send("cat built")("true")
}

// Each part fails while a container reads.
func TestDockerFailures(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	c := l.run(app)

	l.node.Kill()
	check := c.read(39)
	l.startNode(l.node.Home())
	check()

	l.snapshotter.stop(os.Kill)
	c.send("sha256sum /data/20")("input/output error")
	l.snapshotter.start()
	c.read(20)()

	check = c.read(35)
	l.containerd.stop(os.Kill)
	check()
	l.containerd.start()

	l.reboot()
	c = l.run(app)
	c.read(39)()

	l.holder.Kill()
	l.startNode(l.node.Home())
	wantEarly(t, l.node)
	check = c.read(10)
	l.awaitOrdinary()
	check()
}

// Without systemd, the service stops only once the image has arrived.
func TestDockerOrderlyStop(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	c := l.run(app)
	must(t, l.snapshotter.cmd.Process.Signal(syscall.SIGTERM))
	c.read(30)()
	wantEarly(t, l.node)
	l.throttle(fullSpeed)
	l.snapshotter.stop(syscall.Signal(0))
	c.read(20)()
	l.snapshotter.start()
}

// The node loses its data while a container runs. The next pull mends the image, also for that container.
func TestDockerLostNode(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	c := l.run(app)
	l.node.Kill()
	must(t, os.RemoveAll(l.node.Home()))
	l.startNode(l.node.Home())
	testnet.Await(t, "the image to go", func() bool { return !strings.Contains(l.docker.Must("images"), "org/app") })
	l.run(app).read(30)()
	l.awaitOrdinary()
	c.read(20)()
}

// An image under a signature rule does not run on a layer that rests on a member's word.
func TestDockerRule(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	signed := imageOn(t, l.base, "signed").Lay(t)
	l.origin.Push(signed, "2")
	writeFile(t, "/etc/cosign.pub", l.origin.Sign(signed))
	command(t, l.node, "trust", "add", "carol", "/etc/cosign.pub")
	command(t, l.node, "trust", "require", "1", l.origin.Host+"/*")
	l.run(app)
	wantEarly(t, l.node)
	image := l.origin.Host + "/org/app:2"
	l.docker.Must("pull", image)
	l.throttle(10 * trickle)
	var clients sync.WaitGroup
	for _, line := range [][]string{
		{"docker", "run", "--network", "none", image, "cat", "top"},
		{"ctr", "-n", "moby", "images", "mount", "--snapshotter", mountpaths.SnapshotterName, image, "/mnt"},
		{"ctr", "-n", "moby", "images", "mount", "--snapshotter", mountpaths.SnapshotterName, "--rw", image, "/srv"},
	} {
		clients.Go(func() {
			if out, err := exec.CommandContext(t.Context(), line[0], line[1:]...).CombinedOutput(); err != nil {
				t.Errorf("%s: %v\n%s", line, err, out)
			}
			m, err := l.node.Mounts(t.Context())
			if err != nil || slices.ContainsFunc(m.Layers, func(l api.MountStatus) bool { return l.State == api.MountEarly }) {
				t.Errorf("%s used unverified layers: %+v, %v", line, m, err)
			}
		})
	}
	clients.Wait()
	l.run(image).send("cat top")("signed")
}

// A layer that containerd unpacks takes no directory from an unverified layer.
func TestDockerFalseDirectory(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	l.lie(func(r *tarRecord) { r.Index = bytes.Replace(r.Index, []byte("home/ann"), []byte("home/bob"), 1) })
	other := imageOn(t, l.base, "other")
	other.Blobs[1] = gzipLayer(t, file("home/ann/c", nil))
	l.origin.Push(other.Lay(t), "2")
	l.run(app)
	wantEarly(t, l.node)
	l.throttle(10 * trickle)
	l.docker.Must("pull", "registry.example/org/app:2")
	l.docker.Must("tag", "registry.example/org/app:2", app)
	l.awaitOrdinary()
	fixture.WantWords(t, "/home/ann", l.tree(mountpaths.SnapshotterName)["/home/ann"], "40750 1000:0")
}

// tarRecord is the JSON in a node's description of a gzip layer.
type tarRecord struct {
	Digest      digest.Digest
	Size        int64
	Index, Info []byte
	Places      json.RawMessage
	Copy        string
}

// lie changes what the holder claims about the base layer.
func (l *dockerLab) lie(change func(*tarRecord)) {
	b, err := os.ReadFile(l.indexFile())
	must(l.t, err)
	var record tarRecord
	begin, end := binary.BigEndian.Uint64(b[len(b)-8:]), len(b)-8
	must(l.t, json.NewDecoder(bytes.NewReader(b[begin:end])).Decode(&record)) // the optional checksum follows
	change(&record)
	text, err := json.Marshal(record)
	must(l.t, err, os.WriteFile(l.indexFile(), slices.Concat(b[:begin], text, b[end:]), 0o600))
}

// wantConviction checks that the lie is proved, its victim is named and loses the layer, and the image is repaired.
func (l *dockerLab) wantConviction(victim shell, why string) {
	proofs := l.awaitOrdinary().FalseClaims
	if len(proofs) != 1 || !strings.HasSuffix(l.holder.Addresses.Peer[0], proofs[0].Peer) {
		l.t.Fatalf("proofs: %+v", proofs)
	}
	id := strings.TrimSpace(l.docker.Must("ps", "-q"))
	fixture.WantWords(l.t, "the proof", proofs[0].Why+strings.Join(proofs[0].Users, " "), why, "container moby/"+id, "image "+app)
	victim.send("sha256sum /data/20")("input/output error")
	c := l.run(app)
	c.send("cat word")("true")
	c.read(10)()
}

func TestDockerFalseIndex(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	l.lie(func(r *tarRecord) { r.Index = bytes.Replace(r.Index, []byte("data/10"), []byte("data/xx"), 1) })
	c := l.run(app)
	c.send("sha256sum data/10")("no such file")
	l.wantConviction(c, "other files than its index")
}

func TestDockerFalsePiece(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	z, err := gzip.NewReader(bytes.NewReader(baseLayer(t, "fake").Data))
	must(t, err)
	forged, err := io.ReadAll(z)
	must(t, err)
	l.lie(func(r *tarRecord) {
		r.Info, _, err = metainfo.BuildLayer(t.Context(), r.Digest.Encoded(), r.Size, bytes.NewReader(forged), nil)
		must(t, err)
	})
	// A real node repairs a forged blob instead of sending it, so the test delivers the pieces.
	delivered := make(chan error, 1)
	go func() { delivered <- l.deliverBase(forged) }()
	c := l.run(app)
	must(t, <-delivered)
	c.send("cat word")("fake")
	l.wantConviction(c, "other bytes than its piece hashes")
}

// deliverBase writes the pieces of the base layer, as soon as the node has chosen their file.
func (l *dockerLab) deliverBase(tar []byte) error {
	ctx, id := l.t.Context(), lazypull.MountIDFor(api.Mount{Chain: l.base.DiffID.String()}, l.base.DiffID)
	for ctx.Err() == nil {
		if src, err := l.node.MountSource(ctx, id); err == nil {
			return os.WriteFile(src.Partial, tar, 0o600)
		}
	}
	return ctx.Err()
}

// A claim that contradicts the image's config is refused at once.
func TestDockerFalseDiffID(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	l.lie(func(r *tarRecord) { r.Digest = digest.FromString("another layer") })
	l.throttle(fullSpeed)
	l.run(app).read(1)()
	fixture.WantWords(t, "fetches", command(t, l.node, "fetches"), "no early start", "does not match the image")
}
