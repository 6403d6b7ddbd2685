//go:build linux

package cluster

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/netns"
)

// timeout limits each command and each wait. It is generous, for a busy computer.
const timeout = 4 * time.Minute

const runtimeEndpoint = "unix:///run/containerd/containerd.sock"

// A host is a running sandbox. The paths and process IDs of its methods are those inside it.
type host struct {
	Name string

	t    testing.TB
	pid  int // of its init process, as seen from outside
	root *os.Root
	env  []string

	network []string // nsenter's option for another network than the sandbox's
}

func startHost(t testing.TB, name, programs string) *host {
	t.Helper()
	return startSandbox(t, name, programs, sandbox.Config{Release: sandbox.Sid})
}

func startSandbox(t testing.TB, name, programs string, config sandbox.Config) *host {
	t.Helper()
	disk := t.TempDir()
	// The logs are read after the test's context has ended.
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	t.Cleanup(stop)
	config.Copy, config.Bind = append(config.Copy, programs), []string{disk}
	cmd, err := config.Command(ctx, "sh", "-c", "echo; exec sleep infinity")
	check(t, err)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	started, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	if _, err := started.Read(make([]byte, 1)); err != nil {
		t.Fatalf("starting %s: %v\n%s", name, cmd.Wait(), &stderr)
	}
	t.Cleanup(func() {
		stop()
		_ = cmd.Wait() // it was killed
	})

	pid := onlyChild(t, onlyChild(t, cmd.Process.Pid)) // the script starts unshare, which starts init
	root, err := os.OpenRoot(fmt.Sprintf("/proc/%d/root", pid))
	check(t, err)
	t.Cleanup(func() { root.Close() })
	h := &host{Name: name, t: t, pid: pid, root: root, env: []string{
		"PATH=/usr/local/bin:/usr/sbin:/usr/bin:" + programs,
		"HOME=/root",
		"OTEL_TRACES_EXPORTER=none", // for docker-registry
		"CONTAINER_RUNTIME_ENDPOINT=" + runtimeEndpoint,
		"CLUSTER_DNS=" + clusterDNSAddr.String(),
	}}
	h.env = append(h.env, config.Env...)
	h.checkIsolation()
	t.Cleanup(h.showLogs)
	// Files in memory would count against the pod's memory limit.
	h.script(`
		hostname "$1"
		for dir in containerd dockchain dockchain-mounts kubelet registry; do
			mkdir -p "$2/$dir" "/var/lib/$dir" /var/log/daemons
			mount --bind "$2/$dir" "/var/lib/$dir"
		done`, name, disk)
	return h
}

func onlyChild(t testing.TB, pid int) int {
	t.Helper()
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", pid))
	check(t, err)
	return parsePID(t, string(children))
}

func parsePID(t testing.TB, text string) int {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(text))
	check(t, err)
	return pid
}

// checkIsolation ends the test unless the host has its own root and namespaces, and has unmounted the real root.
func (h *host) checkIsolation() {
	h.t.Helper()
	for _, name := range []string{"root", "ns/cgroup", "ns/ipc", "ns/mnt", "ns/net", "ns/pid", "ns/uts"} {
		outside, err := os.Stat("/proc/thread-self/" + name)
		check(h.t, err)
		inside, err := os.Stat(fmt.Sprintf("/proc/%d/%s", h.pid, name))
		check(h.t, err)
		if os.SameFile(inside, outside) {
			h.t.Fatalf("%s shares %s with the real machine", h.Name, name)
		}
	}
	if !h.Exists("/etc/dockchain-sandbox") || strings.Contains(h.ReadFile("/proc/1/mounts"), " /.host") {
		h.t.Fatalf("%s has not changed its root", h.Name)
	}
}

func (h *host) showLogs() {
	if !h.t.Failed() {
		return
	}
	for _, pattern := range []string{"var/log/daemons/*", "var/log/pods/*/*/*.log"} {
		files, _ := fs.Glob(h.root.FS(), pattern) // the patterns are valid
		for _, file := range files {
			if text, _ := h.root.ReadFile(file); len(text) > 0 {
				h.t.Logf("%s:/%s:\n%s", h.Name, file, text[max(0, len(text)-4000):])
			}
		}
	}
}

// Try runs a command, and returns its stdout. The error includes its stderr. It is safe for concurrent use.
func (h *host) Try(args ...string) (string, error) { return h.enter(nil, args) }

// enter runs a command inside the host. The command prefix runs before that, outside.
func (h *host) enter(prefix, args []string) (string, error) {
	ctx, cancel := context.WithTimeout(h.t.Context(), timeout)
	defer cancel()
	nsenter := []string{"nsenter", "--all", "--root", "--wd", "--target", strconv.Itoa(h.pid)}
	line := slices.Concat(prefix, nsenter, h.network, args)
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env, cmd.Stderr, cmd.WaitDelay = h.env, &stderr, 30*time.Second
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %s: %w\n%s", h.Name, strings.Join(args, " "), err, &stderr)
	}
	return string(out), err
}

// Run runs a command that must succeed, and returns its stdout.
func (h *host) Run(args ...string) string {
	h.t.Helper()
	out, err := h.Try(args...)
	check(h.t, err)
	return out
}

// script runs a shell script with the arguments $1, $2 and so on.
func (h *host) script(text string, args ...any) {
	h.t.Helper()
	line := []string{"sh", "-euc", text, "sh"}
	for _, arg := range args {
		line = append(line, fmt.Sprint(arg))
	}
	h.Run(line...)
}

// StartDaemon starts a command in the host's cgroups, and returns its process ID. A failed test shows its output.
func (h *host) StartDaemon(args ...string) int {
	h.t.Helper()
	const (
		// Version 2 lets no process move itself into the cgroup namespace in which it already is.
		join = `cd "/proc/$0/root/sys/fs/cgroup"
			for cgroup in */; do
				[ -e cgroup.controllers ] && [ "$cgroup" != init/ ] || echo $$ >"$cgroup/cgroup.procs"
			done
			exec "$@"`
		detach = `setsid "$0" "$@" >>"/var/log/daemons/${0##*/}" 2>&1 & echo $!`
	)
	out, err := h.enter([]string{"sh", "-ec", join, strconv.Itoa(h.pid)}, append([]string{"sh", "-c", detach}, args...))
	check(h.t, err)
	return parsePID(h.t, out)
}

// kill sends SIGKILL to a process, and waits for its end.
func (h *host) kill(pid int) {
	h.t.Helper()
	h.Run("kill", "-KILL", strconv.Itoa(pid))
	h.Await("a killed process to end", func() bool { return !h.Exists(fmt.Sprint("/proc/", pid)) })
}

// Await polls until done returns true. what completes the phrase "waiting for".
func (h *host) Await(what string, done func() bool) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), timeout)
	defer cancel()
	for pause := 50 * time.Millisecond; !done(); pause = min(2*pause, time.Second) {
		select {
		case <-ctx.Done():
			h.t.Fatalf("%s: waiting for %s: %v", h.Name, what, ctx.Err())
		case <-time.After(pause):
		}
	}
}

// Root returns the path at which this process sees the host's files.
func (h *host) Root() string { return h.root.Name() }

// Exists reports whether a file exists.
func (h *host) Exists(path string) bool {
	_, err := h.root.Lstat("." + path)
	return err == nil
}

// ReadFile returns the content of a file.
func (h *host) ReadFile(path string) string {
	h.t.Helper()
	text, err := h.root.ReadFile("." + path)
	check(h.t, err)
	return string(text)
}

// WriteFile creates a file and its directory, readable by everybody.
func (h *host) WriteFile(path, text string) {
	h.t.Helper()
	check(h.t, h.root.MkdirAll("."+filepath.Dir(path), 0o755))
	check(h.t, h.root.WriteFile("."+path, []byte(text), 0o644))
}

// Install copies a program of the real machine to the first directory of the host's PATH.
func (h *host) Install(program string) {
	h.t.Helper()
	// If this process wrote the file, a concurrent fork could keep it open, and it would not be executable.
	runOutside(h.t, "install", program, h.Root()+"/usr/local/bin/")
}

// openSocket calls open, such as [net.Listen], in the host's network. The address must be numeric.
func openSocket[T any](h *host, open func(network, address string) (T, error), network, address string) (T, error) {
	var socket T
	err := netns.Enter(fmt.Sprintf("/proc/%d/ns/net", h.pid), func() (err error) {
		socket, err = open(network, address)
		return err
	})
	return socket, err
}

// Transport sends every request to one address in the host's network.
func (h *host) Transport(address string) *http.Transport {
	return &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return openSocket(h, net.Dial, "tcp", address)
	}}
}
