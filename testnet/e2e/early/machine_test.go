//go:build e2e

package early

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
)

// trickle is a rate at which the base layer takes minutes, in bytes per second.
const trickle = 250_000

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o600))
}

// A daemon is a program that a test kills and starts again.
type daemon struct {
	t      *testing.T
	line   []string
	socket string // on which it listens, if any
	cmd    *exec.Cmd
}

func startDaemon(t *testing.T, socket string, line ...string) *daemon {
	d := &daemon{t: t, line: line, socket: socket}
	d.start()
	return d
}

func (d *daemon) start() {
	d.cmd = exec.Command(d.line[0], d.line[1:]...)
	d.cmd.Dir = "/"
	sandbox.StartDaemon(d.t, d.cmd, func(context.Context) error {
		if d.socket == "" {
			return nil
		}
		c, err := net.Dial("unix", d.socket)
		if err == nil {
			err = c.Close()
		}
		return err
	})
}

func (d *daemon) stop(signal os.Signal) {
	testnet.Await(d.t, d.line[0]+" to exit", func() bool {
		defer func() { signal = syscall.Signal(0) }()
		return d.cmd.Process.Signal(signal) != nil
	})
}

func awaitMounts(t *testing.T, node *testnet.Process, what string, ok func(api.MountsStatus) bool) (m api.MountsStatus) {
	t.Helper()
	testnet.AwaitNil(t, what, func() (err error) {
		if m, err = node.Mounts(t.Context()); err == nil && !ok(m) {
			err = fmt.Errorf("mounts: %+v", m)
		}
		return err
	})
	return m
}

// wantEarly fails the test unless the base layer is mounted and incomplete.
func wantEarly(t *testing.T, node *testnet.Process) {
	t.Helper()
	m, err := node.Mounts(t.Context())
	if !slices.ContainsFunc(m.Layers, func(l api.MountStatus) bool { return l.State == api.MountEarly && l.Size > dataFiles<<20 }) {
		t.Fatalf("no early start: %+v, %v\n%s", m, err, command(t, node, "fetches"))
	}
}

func command(t *testing.T, node *testnet.Process, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), fixture.Program(t), append(args, "--home", node.Home())...).CombinedOutput()
	if err != nil {
		t.Fatalf("dockchain %s: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func limitUpload(t *testing.T, node *testnet.Process, rate int64) {
	_, err := node.SetLimits(t.Context(), api.LimitsRequest{LimitsChange: api.LimitsChange{Upload: &rate}})
	must(t, err)
}

// A shell is a container that runs the commands that it is sent.
type shell struct {
	t     *testing.T
	in    io.Writer
	out   *os.File
	lines *bufio.Scanner
}

func startShell(t *testing.T, line ...string) shell {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), line[0], line[1:]...)
	in, _ := cmd.StdinPipe() // Start reports errors
	r, w, err := os.Pipe()
	cmd.Stdout, cmd.Stderr = w, os.Stderr
	must(t, err, cmd.Start(), w.Close())
	t.Cleanup(func() { _, _ = cmd.Wait(), r.Close() })
	s := shell{t, in, r, bufio.NewScanner(r)}
	s.send("echo ready")("ready")
	return s
}

// send runs a command, and returns a function that checks its line of output.
func (s shell) send(command string) (want func(string)) {
	_, _ = fmt.Fprintln(s.in, command) // want reports errors
	return func(text string) {
		s.t.Helper()
		must(s.t, s.out.SetReadDeadline(time.Now().Add(testnet.Patience)))
		if s.lines.Scan(); !strings.Contains(s.lines.Text(), text) {
			s.t.Fatalf("%s: got %q, want %q", command, cmp.Or(s.lines.Text(), fmt.Sprint(s.lines.Err())), text)
		}
	}
}

// read starts to read a file in /data, and returns a function that checks its content.
func (s shell) read(i int) (check func()) {
	want := s.send(fmt.Sprint("sha256sum /data/", i))
	return func() { s.t.Helper(); want(fmt.Sprintf("%x", sha256.Sum256(data(i)))) }
}
