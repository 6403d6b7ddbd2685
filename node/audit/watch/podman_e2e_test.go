//go:build e2e

package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/reputation/runs"
)

// openPodman starts podman's service in the sandbox.
func openPodman(t *testing.T) *docker {
	t.Helper()
	const socket = "/run/podman.sock"
	dial := func(ctx context.Context) (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, "unix", socket) }
	service := exec.Command("podman", "system", "service", "--time", "0", "unix://"+socket)
	sandbox.StartDaemon(t, service, func(ctx context.Context) error {
		conn, err := dial(ctx)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	d := overDial(t, dial)
	d.repo = "localhost/" + d.name
	return d
}

// awaitIgnoredSIGTERM waits until a container's program ignores SIGTERM. An earlier one makes Go's runtime exit with 2.
func (d *docker) awaitIgnoredSIGTERM(id string) {
	d.t.Helper()
	var container struct{ State struct{ Pid int } }
	if err := json.Unmarshal(d.do("GET", "/containers/"+id+"/json", nil, nil), &container); err != nil {
		d.t.Fatal(err)
	}
	await(d.t, "the program to ignore SIGTERM", func() bool {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", container.State.Pid))
		_, mask, _ := strings.Cut(string(status), "SigIgn:")
		var ignored uint64
		_, err := fmt.Sscanf(mask, "%x", &ignored)
		return err == nil && ignored&(1<<(syscall.SIGTERM-1)) != 0
	})
}

// The watcher works with podman's API service.
func TestPodman(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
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
	run("stop", plain, "deaf", func(id string) {
		d.awaitIgnoredSIGTERM(id)
		d.do("POST", "/containers/"+id+"/stop", map[string][]string{"t": {"1"}}, nil)
	}, runs.Stopped, runs.Unknown) // it seldom tells of a stop
	run("kill", plain, "deaf", func(id string) { d.do("POST", "/containers/"+id+"/kill", nil, nil) }, runs.Stopped)
	broken := d.create("no-program", object{"Image": plain, "Entrypoint": []string{"/nothing"}})
	d.try("POST", "/containers/"+broken+"/start", nil, nil)
	if state := d.do("GET", "/containers/"+broken+"/json", nil, nil); !strings.Contains(string(state), `"Error":""`) {
		// podman 4.3 does not keep the error.
		j.await(t, 1, func(e runs.Event) bool { return e.ID == broken && e.Action == runs.StartFailed })
	}
	stop()
	startWith(t, d.config(), j) // it is asked for what happened meanwhile, and nothing comes twice
	run("exit-1", plain, "1", nil, runs.Failed)
	seen := map[eventKey]bool{}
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

// The journal has podman's pulls by name, and none for containers whose image was there.
func TestPodmanPulls(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	d, j := openPodman(t), newFile(t)
	server := httptest.NewServer(registry.New())
	defer server.Close()
	local, name := d.image("1"), server.Listener.Addr().String()+"/org/app:1"
	w, _ := startWith(t, d.config(), j)
	await(t, "a connection", w.listening.Load)
	podman := func(args ...string) {
		t.Helper()
		if out, err := exec.Command("podman", args...).CombinedOutput(); err != nil {
			t.Fatalf("podman %s: %v\n%s", args, err, out)
		}
	}
	podman("push", "--tls-verify=false", local, name)
	for round := range 2 {
		podman("pull", "--tls-verify=false", name)
		for _, image := range []string{name, "app:1", local} {
			podman("create", "--network=none", image, "0")
		}
		j.await(t, 3*(round+1), action(runs.Create))
		podman("rm", "--all")
		podman("rmi", name)
	}
	got := j.all(t, action(runs.Push, runs.Pull))
	if len(got) != 3 || slices.ContainsFunc(got, func(e runs.Event) bool { return e.Name != name || e.Config == "" }) {
		t.Errorf("want one push and two pulls of %s: %+v", name, got)
	}
}
