//go:build e2e

package early

import (
	"archive/tar"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// linkedImage has two layers of the same shape with hard links, so that their inode numbers would collide.
func linkedImage(t *testing.T, base testnet.Blob) testnet.Image {
	image := imageOn(t, base, "linked")
	for _, name := range []string{"app/one", "app/two"} {
		link := file(name+".link", nil)
		link.Typeflag, link.Linkname = tar.TypeLink, name
		image.Blobs = append(image.Blobs, gzipLayer(t, dir("app", 0o755, 0), file(name, []byte(name)), link))
	}
	image.Blobs = append(image.Blobs, gzipLayer(t, dir(".", 0o755, 1000), file("last", nil)))
	return image
}

// wantLinkedFiles checks the contents and inode numbers of linkedImage's files below root.
func wantLinkedFiles(t *testing.T, what, root string) {
	t.Helper()
	files := listTree(t, root+"/app")
	for _, name := range []string{"one", "one.link", "two", "two.link"} {
		fixture.WantWords(t, what, files["./"+name].text, "inode=./"+name[:3]+" ", checksum(strings.NewReader("app/"+name[:3])))
	}
}

// wantOneDevice checks the newest container of linkedImage, and returns its root directory.
func wantOneDevice(t *testing.T, client tool.Client) string {
	t.Helper()
	pid := lastLine(client.Must("inspect", "-f", "{{.State.Pid}}", lastLine(client.Must("ps", "-lq"))))
	root := "/proc/" + pid + "/root"
	wantLinkedFiles(t, "the container", root)
	for name, f := range listTree(t, root+"/app") {
		fixture.WantWords(t, name, f.text, "device=. ")
	}
	return root
}

// push puts an image into the registry, and returns a name by which it does not start early.
func (l *dockerLab) push(image testnet.Image, tag string) string {
	l.node.Kill()
	l.throttle(fullSpeed)
	l.origin.Push(image.Lay(l.t), tag)
	return l.origin.Host + "/org/app:" + tag
}

// wantCopies checks a container of linkedImage, and what Docker copies from that image.
func (l *dockerLab) wantCopies(image string) {
	t, copied, built := l.t, l.t.TempDir(), l.t.TempDir()
	l.run(image)
	var root syscall.Stat_t
	if err := syscall.Stat(wantOneDevice(t, l.docker), &root); err != nil || root.Uid != 0 {
		t.Errorf("/ belongs to %d: %v", root.Uid, err)
	}
	l.docker.Must("cp", lastLine(l.docker.Must("create", image))+":/app", copied)
	wantLinkedFiles(t, "docker cp", copied)
	writeFile(t, "/build/Dockerfile", "FROM scratch\nCOPY --from="+image+" /app /app\n")
	l.docker.Must("build", "--no-cache", "-t", "built", "/build")
	l.docker.Must("cp", lastLine(l.docker.Must("create", "built", "none"))+":/app", built)
	wantLinkedFiles(t, "COPY --from", built)
}

func TestDockerCopies(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLab(t)
	image := linkedImage(t, l.base)
	linked := l.push(image, "linked")
	l.wantCopies(linked)

	writeFile(t, "/build/Dockerfile", "FROM "+linked+"\n"+`RUN ["/shell", "cat", "/proc/mounts"]`)
	fixture.WantWords(t, "a build step", l.docker.Must("build", "--network", "none", "/build"), mountpaths.Xino)

	writeFile(t, "/build/Dockerfile", "FROM "+linked+`
COPY --link Dockerfile /
RUN ["/shell", "cp", "app/two", "copy"]`)
	l.docker.Must("build", "--network", "none", "-t", "built", "/build")
	l.run("built").send("cat copy")("app/two")

	// In two overlays, the layers one and two are at the same depth.
	one, two, copied := image.Blobs[3], image.Blobs[4], t.TempDir()
	image.Blobs = []testnet.Blob{l.base, one}
	first := l.push(image, "one")
	image.Blobs = []testnet.Blob{l.base, two}
	second := l.push(image, "two")
	l.docker.Must("pull", second)
	id := lastLine(l.docker.Must("run", "-di", "--network", "none", "--mount", "type=image,dst=/app/z,src="+second, first))
	l.docker.Must("cp", id+":/app", copied)
	if b, err := os.ReadFile(copied + "/app/z/app/two"); string(b) != "app/two" {
		t.Errorf("the copy from an image mount has %q, %v", b, err)
	}

	image.Blobs = image.Blobs[:1] // its view is a bind mount
	writeFile(t, "/build/Dockerfile", fmt.Sprintf(`FROM %s
RUN --mount=from=%[1]s,target=/single ["/shell", "cp", "single/word", "copy"]`, l.push(image, "single")))
	l.docker.Must("build", "--network", "none", "-t", "built", "/build")
	l.run("built").send("cat copy")("true")

	l.want32BitUnpacked()
}

// want32BitUnpacked checks that neither a pull nor a build mounts the layers of a 32-bit image.
func (l *dockerLab) want32BitUnpacked() {
	before := tarFiles()
	push := func(tag string) string {
		layer := gzipLayer(l.t, file(tag, nil))
		return l.push(testnet.Image{Blobs: []testnet.Blob{layer}, Architecture: "386"}, tag)
	}
	l.docker.Must("pull", "--platform", "linux/386", push("pulled"))
	writeFile(l.t, "/build/Dockerfile", "FROM "+push("base")+"\nCOPY Dockerfile /\n")
	l.docker.Must("build", "--platform", "linux/386", "-t", "small", "/build")
	for _, path := range tarFiles() {
		if !slices.Contains(before, path) {
			l.t.Errorf("a 32-bit image has the mounted layer %s", path)
		}
	}
}

// The layers of release 35ef913 are rebuilt under a running container.
func TestDockerUpgrade(t *testing.T) {
	t.Parallel()
	released := fixture.ProgramOf(t, "35ef913")
	if !fixture.EnterSandbox(t, sandbox.Sid) {
		return
	}
	l := newDockerLabWith(t, released)
	layers := linkedImage(t, l.base)
	layers.Blobs[2] = gzipLayer(t, file("inexact/file", nil), dir("inexact", 0o700, 0))
	image := l.push(layers, "linked")
	c := l.run(image)
	l.wantTars(6)
	writeFile(t, "/build/Dockerfile", "FROM scratch\nCOPY --from="+image+" /app /app\n")
	l.docker.Must("build", "/build")

	l.snapshotter.stop(syscall.SIGTERM)
	l.snapshotter.line[0] = fixture.Program(t)
	l.snapshotter.start()
	l.awaitReconnect()
	l.wantCopies(image)
	l.docker.Must("container", "prune", "-f")
	l.docker.Must("image", "prune", "-af")
	l.docker.Must("builder", "prune", "-af")
	l.wantTars(5)
	c.read(30)()
}

// After an upgrade from release 35ef913, the layers are renumbered, and doctor asks for the setup that podman needs.
func TestPodmanInodes(t *testing.T) {
	t.Parallel()
	released := fixture.ProgramOf(t, "35ef913")
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newPodmanLab(t, released)
	wantSetupAdvice := func(want bool) {
		t.Helper()
		out, _ := exec.Command(fixture.Program(t), "doctor", "-o", "json", "--home", l.node.Home()).Output()
		if got := strings.Contains(string(out), "podman lacks the mount option"); got != want {
			t.Errorf("doctor asks for the setup: %t, want %t\n%s", got, want, out)
		}
	}
	tool.New(t, released).Must("setup", "podman", "--early", "--home", l.node.Home())
	image := l.publish(linkedImage(t, baseLayer(t, "true")))
	c := l.run(image)

	l.service.stop(syscall.SIGTERM)
	l.node.Stop()
	l.start(fixture.Program(t), l.node.Home())
	testnet.Await(t, "renumbered layers", func() bool {
		dirs, _ := filepath.Glob(mountpaths.DefaultDir + "/mounts/*/diff")
		return len(dirs) == 5 && !slices.ContainsFunc(dirs, func(dir string) bool {
			var s syscall.Stat_t
			return syscall.Stat(dir, &s) != nil || s.Ino < 1<<32
		})
	})
	wantSetupAdvice(true)
	c.read(30)()
	wantLinkedFiles(t, "podman image mount", lastLine(l.podman.Must("image", "mount", image)))

	command(t, l.node, "setup", "podman", "--early")
	wantSetupAdvice(false)
	l.podman.Must("rm", "-af", "-t0")
	l.run(image)
	wantOneDevice(t, l.podman)
	exported := t.TempDir()
	tool.New(t, "sh").Must("-c", `podman export "$(podman create "$0")" | tar x -C "$1" app`, image, exported)
	wantLinkedFiles(t, "podman export", exported)
}
