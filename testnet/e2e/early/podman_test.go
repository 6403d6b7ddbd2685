//go:build e2e

package early

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/early/mounts"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// A podmanLab is a machine with podman and the mount service, and the author alice.
type podmanLab struct {
	t           *testing.T
	alice, node *testnet.Process
	podman      tool.Client
	service     *daemon
}

func newPodmanLab(t *testing.T, program string) *podmanLab {
	l := &podmanLab{t: t, podman: tool.New(t, "podman")}
	l.alice = testnet.Run(t, fixture.Program(t), testnet.Home(t), "--lan-limited")
	writeFile(t, "/etc/containers/storage.conf", fmt.Sprintf(`[storage]
driver = "overlay"
graphroot = "/var/lib/containers/storage"
runroot = "/run/containers/storage"
[storage.options]
additionalimagestores = [%q]
`, mounts.StoreDir(mountpaths.DefaultDir)))
	l.start(program, testnet.Home(t))
	alice := command(t, l.alice, "author", "show", "-o", "name")
	tool.New(t, program).Must("alias", "add", "alice", alice, "--home", l.node.Home())
	return l
}

func (l *podmanLab) start(program, home string) {
	l.node = testnet.Run(l.t, program, home, "--registry", "127.0.0.1:5000", "--early-holders", "1", "--bootstrap", l.alice.Addresses.Peer[0])
	l.service = startDaemon(l.t, "", program, "mounts", "--socket", l.node.Addresses.Socket)
	awaitMounts(l.t, l.node, "the service", func(m api.MountsStatus) bool { return m.Service })
}

func (l *podmanLab) publish(image testnet.Image) string {
	name := fmt.Sprint("app:", len(image.Blobs))
	command(l.t, l.alice, "publish", "oci:"+image.Lay(l.t).Dir, "--as", "me/"+name)
	return "localhost:5000/alice/" + name
}

func (l *podmanLab) run(image string) shell {
	l.t.Helper()
	return startShell(l.t, "podman", "run", "-iq", "--network", "none", "--tls-verify=false", image)
}

// wantMappedOwners checks the files of a container with a user namespace.
func (l *podmanLab) wantMappedOwners(image string) {
	l.t.Helper()
	l.podman.Must("create", "--name", "mapped", "--uidmap", "0:100000:65536", image)
	files := describe(l.t, lastLine(l.podman.Must("mount", "mapped")))
	fixture.WantWords(l.t, "/word with --uidmap", files["/word"], " 100000:100000 ")
}

func lastLine(out string) string {
	out = strings.TrimSpace(out)
	return out[strings.LastIndexByte(out, '\n')+1:]
}

func TestPodman(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newPodmanLab(t, fixture.Program(t))
	image := l.publish(imageOn(t, baseLayer(t, "true"), "app"))
	limitUpload(t, l.alice, 2*trickle)
	c := l.run(image)
	files := describe(t, lastLine(l.podman.Must("image", "mount", image)))
	if files["/word"] == "" || files["/top"] == "" || files["/gone"]+files["/opaque/old"] != "" {
		t.Errorf("podman image mount shows %q", files)
	}
	fixture.WantWords(t, "inherited directories", files["/tmp"]+files["/home/ann"], "41777 0:0", "40750 1000:0")
	wantEarly(t, l.node)
	limitUpload(t, l.alice, 0)
	l.wantMappedOwners(image)
	c.send("cp word new")("new")
	l.podman.Must("commit", "--pause=false", lastLine(l.podman.Must("ps", "-q")), "committed")
	l.run("committed").send("cat new")("true")
}

// Rootless users keep their podman, and repeating the setup mends one that was made for an older podman.
func TestPodmanRootlessUser(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l, sh := &podmanLab{t: t, podman: tool.New(t, "podman")}, tool.New(t, "sh")
	l.alice = testnet.Run(t, fixture.Program(t), testnet.Home(t))
	l.start(fixture.Program(t), testnet.Home(t))
	sh.Must("-c", "useradd -m ann && install -d -o ann /run/user/ann")
	sh.Must("-c", "mount -t tmpfs -o uid=ann,mode=700 home /home/ann") // podman cannot store images on an overlay
	const asUser = "cd /home/ann && setpriv --reuid ann --regid ann --init-groups " +
		"env -i PATH=$PATH HOME=/home/ann XDG_RUNTIME_DIR=/run/user/ann podman images"
	for _, path := range []string{"/none", os.Getenv("PATH")} { // without podman, the setup assumes an old one
		tool.New(t, "env").Must("PATH="+path, fixture.Program(t), "setup", "podman", "--early", "--home", l.node.Home())
		report, _ := exec.Command(fixture.Program(t), "doctor", "-o", "json", "--home", l.node.Home()).Output()
		out, err := exec.Command("sh", "-c", asUser).CombinedOutput()
		if strings.Contains(string(report), "rootless podman and buildah") != (err != nil) {
			t.Errorf("the user's podman prints %s, but doctor:\n%s", out, report)
		}
	}
	sh.Must("-c", asUser)
	fixture.WantWords(t, "root's podman", l.podman.Must("info"), mounts.StoreDir(mountpaths.DefaultDir), mountpaths.Xino)
}

func TestPodmanManyLayers(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l, image := newPodmanLab(t, fixture.Program(t)), imageOn(t, baseLayer(t, "true"), "app")
	l.run(l.publish(image)) // the deep image shares its mounted layers
	for i := range 60 {
		image.Blobs = append(image.Blobs, gzipLayer(t, file(fmt.Sprint("k/", i), []byte("deep"))))
	}
	l.run(l.publish(image)).send("cat k/30")("deep")
}

// podman mounts only images whose top layer is in its own store. The manual says how to get one.
func TestPodmanLargeTopLayer(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l, single := newPodmanLab(t, fixture.Program(t)), imageOn(t, baseLayer(t, "true"), "app")
	single.Blobs = single.Blobs[:1]
	image := l.publish(single)
	limitUpload(t, l.alice, 2*trickle)
	l.run(image)
	wantEarly(t, l.node)
	limitUpload(t, l.alice, 0)
	l.podman.Must("commit", lastLine(l.podman.Must("create", image)), "copy")
	if files := describe(t, lastLine(l.podman.Must("image", "mount", "copy"))); files["/word"] == "" {
		t.Errorf("podman image mount shows %q", files)
	}
}

// Layers that release 79119c3 mounted stay usable, and get the present layout.
func TestPodmanUpgrade(t *testing.T) {
	t.Parallel()
	released := fixture.ProgramOf(t, "79119c3")
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newPodmanLab(t, released)
	image := l.publish(imageOn(t, baseLayer(t, "true"), "app"))
	limitUpload(t, l.alice, 2*trickle)
	c := l.run(image)
	wantEarly(t, l.node)
	l.service.stop(os.Kill)
	l.node.Stop()
	l.start(fixture.Program(t), l.node.Home())
	c.read(30)()
	limitUpload(t, l.alice, 0)
	testnet.Await(t, "the new mounts", func() bool {
		links, _ := filepath.Glob(mounts.StoreDir(mountpaths.DefaultDir) + "/overlay/*/l/d")
		return len(links) == 3
	})
	c.read(20)()
	l.wantMappedOwners(image)
	l.run(image).read(10)()
}
