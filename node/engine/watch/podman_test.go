package watch

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/reputation/runs"
)

// openPodman runs a podman service of the test's own, whose images and containers are nobody
// else's.
func openPodman(t *testing.T) *docker {
	t.Helper()
	path := testenv.Program(t, "podman")
	dir, err := os.MkdirTemp("", "dcw") // a socket's path is short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { // what tidies up after containers may still be at it
		await(t, "podman to leave its directory", func() bool { return os.RemoveAll(dir) == nil })
	})
	conf, socket := filepath.Join(dir, "containers.conf"), filepath.Join(dir, "podman.sock")
	if err := os.WriteFile(conf, []byte(`[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
[engine]
events_logger = "file"
cgroup_manager = "cgroupfs"
`), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, "--root", filepath.Join(dir, "root"), "--runroot", filepath.Join(dir, "run"), "--tmpdir", filepath.Join(dir, "tmp"),
		"--storage-driver", "vfs", "system", "service", "--time", "0", "unix://"+socket)
	cmd.Env = append(os.Environ(), "CONTAINERS_CONF="+conf)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	dial := func(ctx context.Context) (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, "unix", socket) }
	await(t, "podman", func() bool {
		c, err := dial(t.Context())
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
	d := overDial(t, dial)
	d.repo = "localhost/" + d.name
	return d
}

// TestPodman: its service is listened to as Docker's.
func TestPodman(t *testing.T) {
	t.Parallel()
	d, j := openPodman(t), newFile(t)
	plain, liar := d.image("1"), d.image("liar", "LABEL exitCode=0")
	w, stop := startWith(t, d.config(), j)
	await(t, "a connection", w.listening.Load)
	run := func(name, image, arg string, then func(id string), want ...runs.Class) {
		t.Helper()
		id := d.create(name, object{"Image": image, "Cmd": []string{arg}})
		d.start(id)
		if then != nil {
			then(id)
		}
		if got := j.await(t, 1, func(e runs.Event) bool { return e.ID == id && e.Action == runs.Die })[0]; !slices.Contains(want, got.Class) || got.Config == "" {
			t.Errorf("%s: want %q: %+v", name, want, got)
		}
	}
	run("exit-0", plain, "0", nil, runs.Clean)
	run("liar", liar, "3", nil, runs.Failed)
	run("stop", plain, "deaf", func(id string) { d.do("POST", "/containers/"+id+"/stop", map[string][]string{"t": {"1"}}, nil) }, runs.Stopped, runs.Unknown) // it seldom tells of a stop
	run("kill", plain, "deaf", func(id string) { d.do("POST", "/containers/"+id+"/kill", nil, nil) }, runs.Stopped)
	stop()
	startWith(t, d.config(), j) // it is asked for what happened meanwhile, and nothing comes twice
	run("exit-1", plain, "1", nil, runs.Failed)
	seen := map[key]bool{}
	for _, e := range j.all(t, func(e runs.Event) bool { return e.Kind == runs.Container }) {
		if seen[keyOf(&e)] {
			t.Errorf("twice: %+v", e)
		}
		seen[keyOf(&e)] = true
	}
	if gaps := j.all(t, action(runs.Gap)); len(gaps) != 0 {
		t.Errorf("%+v", gaps)
	}
}
