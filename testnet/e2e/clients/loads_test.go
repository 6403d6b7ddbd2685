//go:build e2e

package clients

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const betweenLoads = 15 * time.Minute

// Docker gets each release of a followed tag, at most one every 15 minutes, and can run it offline.
func TestFollowedImagesAreLoaded(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newLoadLab(t, nil)
	program, word := helloProgram(t)
	l.base = gzipBlob(t, 1000, program)
	const app = "alice/app:1.0"
	first := l.release("app:1.0", 1001)
	if p := l.follow(app); p.Loader != nil || p.Docker == nil {
		t.Fatalf("the pin is %+v", p)
	}
	if d := l.await(app, first, api.LoadDone); d.Name != l.name(app) || d.Digest != first {
		t.Errorf("Docker has %+v", d)
	}
	old := l.has(app, first)

	var newest string
	for i := range 10 {
		newest = l.release("app:1.0", 1002+i)
	}
	if d := l.await(app, newest, api.LoadWaiting); d.Next.Sub(d.Since) != betweenLoads || l.way.pulled() != 1 {
		t.Errorf("after %d pulls, the newest release is %+v", l.way.pulled(), d)
	}
	l.pass(betweenLoads)
	l.await(app, newest, api.LoadDone)
	l.has(app, newest)
	if l.way.pulled() != 2 || l.hasID(old) {
		t.Errorf("Docker pulled %d times, want 2; it still has the old release: %v", l.way.pulled(), l.hasID(old))
	}
	if out := l.docker.Must("pull", l.name(app)); !strings.Contains(out, "Image is up to date") || !strings.Contains(out, newest) {
		t.Errorf("an ordinary pull says %s", out)
	}

	l.docker.Must("rmi", l.name(app))
	l.await(app, newest, api.LoadRemoved)
	l.pass(2 * time.Hour)
	l.await(app, newest, api.LoadRemoved) // the queue was looked at for this
	if l.way.pulled() != 2 {
		t.Error("an image came back that the user removed")
	}
	newest = l.release("app:1.0", 1020)
	l.await(app, newest, api.LoadDone)

	name := l.name(app)
	l.alice.Stop()
	l.bob.Stop()
	if out := l.docker.Must("run", "--rm", "--network", "none", name); strings.TrimSpace(out) != word {
		t.Errorf("it says %q, want %q", out, word)
	}
}

// Of old releases, the node removes only those that it loaded and that nothing uses.
func TestOldReleasesLeaveDocker(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newLoadLab(t, nil)
	next := func(tag string, size int) (id string) {
		t.Helper()
		d := l.release("app:"+tag, size)
		l.pass(betweenLoads)
		l.await("alice/app", d, api.LoadDone)
		return l.has("alice/app:"+tag, d)
	}
	d := l.release("app:1", 2001)
	l.bob.Fetch("alice/app:1")
	l.docker.Must("pull", l.name("alice/app:1"))
	l.follow("alice/app")
	l.await("alice/app", d, api.LoadDone)
	byHand := l.has("alice/app:1", d)

	used := next("2", 2002)
	l.docker.Must("create", "--name", "web", "--network", "none", used)
	tagged := next("3", 2003)
	l.docker.Must("tag", tagged, "mine:1")
	unused := next("4", 2004)
	next("5", 2005)
	for what, id := range map[string]string{"pulled by hand": byHand, "of a container": used, "with another tag": tagged} {
		if !l.hasID(id) {
			t.Errorf("the image %s is gone", what)
		}
	}
	if l.hasID(unused) {
		t.Error("an old release that nothing uses is still there")
	}
	l.docker.Must("rm", "web")
	last := next("6", 2006)
	if l.hasID(used) {
		t.Error("an old release stays after its container has gone")
	}
	if err := l.api().Unpin(t.Context(), "alice/app"); err != nil || !l.hasID(last) {
		t.Errorf("unpinning: %v; Docker has the image: %v", err, l.hasID(last))
	}
}

// Loading copes with Docker being down, stopping midway or lacking disk space. The queue survives a restart.
func TestLoadsWhenDockerFails(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newLoadLab(t, nil)
	const app = "alice/app:1"
	d := l.release("app:1", 3001)
	l.way.close()
	if p := l.follow(app); p.Loader == nil || p.Loader.Fix != "sudo systemctl start docker" || !p.Whole {
		t.Fatalf("without Docker, the pin is %+v", p)
	}
	l.bob.Restart().Connect(l.alice)
	l.way.set(func() { l.way.cut = true })
	l.way.open()
	for i, minutes := range []time.Duration{1, 2, 4, 8, 16, 32, 60, 60} {
		f := fixture.AwaitFollowed(t, l.bob, app, func(f api.Followed) bool { return f.Docker.State == api.LoadFailed && !f.Docker.Next.IsZero() })
		if l.way.pulled() != i+1 || !strings.Contains(f.Docker.Why, "stopped in the middle") {
			t.Fatalf("after %d pulls, want %d: %s", l.way.pulled(), i+1, f.Docker.Why)
		}
		l.way.set(func() { l.way.cut = i < 7 })
		l.pass(minutes * time.Minute)
	}
	l.await(app, d, api.LoadDone)

	// The base is larger than the disk, but Docker has it.
	disk, resize := fixture.SmallDisk(t, 1)
	l.base = gzipBlob(t, 2<<20, "")
	l.pass(betweenLoads)
	l.await(app, l.release("app:1", 3002), api.LoadDone)
	l.way.set(func() { l.way.root = disk })
	l.pass(betweenLoads)
	d = l.release("app:1", 1<<20)
	if lacks := l.await(app, d, api.LoadNoRoom); lacks.Missing < 1<<20 || lacks.Missing > 1<<20+10_000 || !strings.Contains(lacks.Why, "needs 1.05 MB more") {
		t.Errorf("for a layer of 1 MiB and its file, a disk of 1 MiB is %+v", lacks)
	}
	resize(3)
	l.pass(time.Minute)
	l.await(app, d, api.LoadDone)
}

// A release that the user's rules refuse stays out of Docker, and none is loaded while a client pulls.
func TestLoadsKeepToRulesAndClients(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newLoadLab(t, nil)
	const app = "alice/app:1"
	first := l.release("app:1", 4001)
	l.follow(app)
	l.await(app, first, api.LoadDone)
	fixture.Trust(t, l.bob, map[string]*testnet.Node{"bob": l.bob}).Require(1, "alice/*")
	l.pass(betweenLoads)
	second := l.release("app:1", 4002)
	if d := l.await(app, second, api.LoadRefused); !strings.Contains(d.Why, "requires 1 signature") || d.Digest != first || l.way.pulled() != 1 {
		t.Errorf("after %d pulls, a release without its signatures is %+v", l.way.pulled(), d)
	}
	l.has(app, first)

	large := testnet.Image{Seed: 4003, Layers: []int64{32 << 20}}.Lay(t)
	l.bob.PublishLayout("large:1", large)
	var res *http.Response
	for _, path := range []string{"manifests/1", "blobs/" + fixture.LargestBlob(large).String()} {
		var err error
		if res, err = http.Get("http://" + l.bob.Addresses().Registry + "/v2/me/large/" + path); err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
	}
	if _, err := l.api().Unrequire(t.Context(), "alice/*"); err != nil {
		t.Fatal(err)
	}
	l.follow(app) // it returns when the loader has been at the queue
	if l.await(app, second, api.LoadWaiting); l.way.pulled() != 1 {
		t.Error("a load began while a client pulled")
	}
	if _, err := io.Copy(io.Discard, res.Body); err != nil {
		t.Fatal(err)
	}
	l.await(app, second, api.LoadDone)
}

// A tag of docker-registry is loaded, through a node whose own registry has users.
func TestFollowedTagsAreLoaded(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	quay := newCounter(t)
	users := filepath.Join(t.TempDir(), "users")
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	if err != nil || os.WriteFile(users, append([]byte("carol:"), hash...), 0o600) != nil {
		t.Fatal("writing a file of users:", err)
	}
	l := newLoadLab(t, func(cfg *node.Config) {
		cfg.Upstream.Instead, cfg.RegistryHtpasswd = map[string]string{"quay.io": quay.host}, users
	})
	const app = "quay.io/org/app:1"
	push := func(size int) string {
		quay.push("org/app:1", l.image(size))
		return digestAt(t, quay.host, "org/app", "1")
	}
	d := push(5001)
	if p := l.follow(app); p.Ref != app || !p.Whole || p.Follows != app {
		t.Errorf("the pin is %+v", p)
	}
	l.await(app, d, api.LoadDone)
	old := l.has(app, d)
	d = push(5002)
	l.pass(betweenLoads)
	l.await(app, d, api.LoadDone)
	if l.has(app, d); l.hasID(old) {
		t.Error("the old image is still in Docker")
	}
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+l.bob.Addresses().Registry+"/v2/", nil)
	req.SetBasicAuth(api.LoaderUser, "")
	if res, err := http.DefaultClient.Do(req); err != nil || res.Body.Close() != nil || res.StatusCode != http.StatusUnauthorized {
		t.Errorf("the loader's name without its password: %v, %v", res, err)
	}

	quay.answers(http.StatusUnauthorized)
	l.pass(betweenLoads)
	f := fixture.AwaitFollowed(t, l.bob, app, func(f api.Followed) bool { return f.Error != "" })
	if l.has(app, d); f.Docker.State != api.LoadDone || f.Checked.IsZero() {
		t.Errorf("while its registry wants a login, the tag is %+v", f)
	}
}

// podman's service gets followed images too.
func TestLoadsIntoPodman(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	podman, socket := startPodmanService(t)
	l := loadLabWith(t, podman, socket, nil)
	const app = "alice/app:1"
	d := l.release("app:1", 6001)
	l.follow(app)
	l.await(app, d, api.LoadDone)
	old := l.has(app, d)
	l.pass(betweenLoads)
	d = l.release("app:1", 6002)
	l.await(app, d, api.LoadDone)
	if l.has(app, d); l.hasID(old) {
		t.Error("the old release is still there")
	}
}

// A node without access to Docker says what is missing, and dockchain loader does the work for it.
func TestLoaderApartFromNode(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	l := newLoadLab(t, func(cfg *node.Config) { cfg.NoLoader = true })
	dockchain := tool.Client{T: t, Path: fixture.Program(t), Args: []string{"--home", l.bob.Home()}, Env: []string{"DOCKER_HOST=unix://" + l.way.socket}}
	const app, fix = "alice/app:1", "sudo systemctl enable --now dockchain-load"
	d := l.release("app:1", 7001)
	out, err := dockchain.Try("pin", "--follow", "--load", app)
	if exit, ok := err.(*exec.ExitError); !ok || exit.ExitCode() != 3 || !strings.Contains(out, "hint: "+fix) || !strings.Contains(out, "follows "+app) {
		t.Errorf("without a loader: %v\n%s", err, out)
	}
	if out, _ := dockchain.Try("doctor"); !strings.Contains(out, fix) {
		t.Errorf("doctor says\n%s", out)
	}
	loader := exec.Command(dockchain.Path, "loader", "--socket", l.bob.Addresses().Socket, "--registry", l.bob.Addresses().Registry)
	loader.Env = append(os.Environ(), dockchain.Env...)
	if err := loader.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = loader.Process.Kill(), loader.Wait() })
	l.await(app, d, api.LoadDone)
	l.has(app, d)
	if out := dockchain.Must("pin", "ls"); !strings.Contains(out, "DOCKER") || !strings.Contains(out, " since ") {
		t.Errorf("pin ls says\n%s", out)
	}
	dockchain.Must("pin", "--follow", "--load", app)
}

// Docker decompresses with igzip instead of unpigz, as doctor suggests, and gets the same image.
func TestFasterInflater(t *testing.T) {
	t.Parallel()
	if !fixture.EnterSandbox(t) {
		return
	}
	igzip, dir := tool.New(t, "igzip"), t.TempDir()
	ran := filepath.Join(dir, "ran")
	script := "#!/bin/bash\ntouch " + ran + "\nexec -a unpigz " + igzip.Path + " \"$@\"\n"
	inflater := "unpigz"
	if sandbox.Current() == sandbox.Sid {
		inflater, script = "igzip", strings.Replace(script, "-a unpigz ", "", 1) // containerd 2 finds it by itself
	}
	if err := os.WriteFile(filepath.Join(dir, inflater), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	path := "PATH=" + dir + ":" + os.Getenv("PATH")
	docker := tool.StartEngine(t, []string{"env", path}, "none", "{}")
	l := loadLabWith(t, docker, strings.TrimPrefix(docker.Args[1], "unix://"), nil)
	img := l.image(8001)
	d := l.bob.Publish("app:1", img).Digest
	docker.Must("pull", l.name("me/app:1"))
	l.has("me/app:1", d)
	layers := docker.Must("image", "inspect", "--format", "{{.RootFS.Layers}}", l.name("me/app:1"))
	if _, err := os.Stat(ran); err != nil || strings.TrimSpace(layers) != "["+img.Blobs[0].DiffID.String()+" "+img.Blobs[1].DiffID.String()+"]" {
		t.Errorf("Docker has the layers %s; igzip ran: %v", layers, err)
	}
}
