package testnet

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// Build builds the dockchain binary in dir. With the tag e2e it is static, like a release, because those tests put it
// into containers. Otherwise it uses Go's default cgo setting, so that the tests' packages are not compiled twice.
func Build(dir string) (binary string, err error) {
	binary = filepath.Join(dir, "dockchain")
	// Unlike go build, go run keeps the linked program in the build cache. -exec copies it instead of starting it.
	args := append([]string{"run", "-exec", "cp"}, testenv.BuildFlags()...)
	if testenv.E2E {
		args = append(args, "-trimpath") // shares compiled packages with the builds of releases
	}
	cmd := exec.Command("go", append(args, "github.com/dockchains/dockchain/cmd/dockchain", binary)...)
	if testenv.E2E || testenv.Race() {
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the program: %w\n%s", err, out)
	}
	return binary, nil
}

// Process is a node in a process of its own.
type Process struct {
	*api.Client
	Addresses api.Addresses

	t      testing.TB
	home   string
	cmd    *exec.Cmd
	logBuf *logBuffer
	exited chan struct{}
}

// Home returns a new temporary path for the data directory of a [Process].
func Home(t testing.TB) string {
	t.Helper()
	return filepath.Join(shortTempDir(t), "home")
}

// Run starts a node process with the data directory home on free loopback ports, and waits until it is ready. The
// process is killed when the test ends.
func Run(t testing.TB, binary, home string, args ...string) *Process {
	t.Helper()
	p := Launch(t, binary, home, args...)
	p.AwaitReady()
	return p
}

// Launch starts a node process with the data directory home on free loopback ports. It does not wait for the node to
// be ready.
func Launch(t testing.TB, binary, home string, args ...string) *Process {
	t.Helper()
	return launch(t, nil, binary, home, append([]string{"--peer", "/ip4/127.0.0.1/tcp/0"}, args...))
}

// RunWithin is like Run, but prefixes the command with within, for example to enter a network namespace. The node
// listens for peers on all addresses there, on TCP and UDP port 4747.
func RunWithin(t testing.TB, within []string, binary, home string, args ...string) *Process {
	t.Helper()
	p := LaunchWithin(t, within, binary, home, args...)
	p.AwaitReady()
	return p
}

// LaunchWithin starts a node process behind the command prefix within, for example to enter a network namespace.
// Unlike RunWithin, it does not wait for the node to be ready.
func LaunchWithin(t testing.TB, within []string, binary, home string, args ...string) *Process {
	t.Helper()
	return launch(t, within, binary, home, append([]string{"--find-peers=false"}, args...))
}

func launch(t testing.TB, within []string, binary, home string, args []string) *Process {
	t.Helper()
	ready := filepath.Join(filepath.Dir(home), filepath.Base(home)+".ready")
	if err := os.Remove(ready); err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	p := &Process{
		Client: api.NewSocketClient(datadir.SocketPath(home)),
		t:      t, home: home, exited: make(chan struct{}), logBuf: newLogBuffer(t, "process over "+home),
	}
	line := slices.Concat(within, []string{
		binary, "run", "--home", home, "--ready-file", ready, "--mdns=false", "--port-mapping=false", "--log-level", "debug",
		"--registry", "127.0.0.1:0", "--api", "127.0.0.1:0", "--bittorrent", "127.0.0.1:0",
	}, args)
	p.cmd = exec.Command(line[0], line[1:]...)
	// A node of the user nobody admits only itself. Earlier programs would refuse the flag.
	p.cmd.Env = append(os.Environ(), fmt.Sprint("DOCKCHAIN_LOCAL_USERS=", os.Geteuid()))
	p.cmd.Stdout, p.cmd.Stderr = p.logBuf, p.logBuf
	if err := p.cmd.Start(); err != nil {
		t.Fatalf("starting a process: %v", err)
	}
	go func() {
		defer close(p.exited)
		_ = p.cmd.Wait() // ProcessState has the result
	}()
	t.Cleanup(p.Kill)
	return p
}

// AwaitReady waits until the node is serving, and sets p.Addresses.
func (p *Process) AwaitReady() {
	p.t.Helper()
	AwaitNil(p.t, "a process to serve", func() error {
		select {
		case <-p.exited:
			p.t.Fatalf("the process ended: %v\n%s", p.cmd.ProcessState, p.logBuf.text)
		default:
		}
		b, err := os.ReadFile(filepath.Join(filepath.Dir(p.home), filepath.Base(p.home)+".ready"))
		if err != nil {
			return err
		}
		return json.NewDecoder(bytes.NewReader(b)).Decode(&p.Addresses)
	})
}

// Home returns the node's data directory.
func (p *Process) Home() string { return p.home }

// Kill sends SIGKILL and waits for the process to exit. The process may have exited already.
func (p *Process) Kill() {
	p.signal(syscall.SIGKILL)
	<-p.exited
	_ = p.Client.Close()
}

// Stop sends SIGTERM and fails the test unless the process exits successfully.
func (p *Process) Stop() {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	Await(p.t, "a process to end", p.Exited)
	if !p.cmd.ProcessState.Success() {
		p.t.Errorf("a process that was told to stop ended with %s", p.cmd.ProcessState)
	}
	_ = p.Client.Close()
}

// Pause suspends the process with SIGSTOP until Resume is called.
func (p *Process) Pause() { p.signal(syscall.SIGSTOP) }

// Resume undoes Pause.
func (p *Process) Resume() { p.signal(syscall.SIGCONT) }

func (p *Process) signal(s syscall.Signal) {
	if err := p.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		p.t.Errorf("sending %s to a process: %v", s, err)
	}
}

// Exited reports whether the process has exited.
func (p *Process) Exited() bool {
	select {
	case <-p.exited:
		return true
	default:
		return false
	}
}

// Log reports whether the process's output contains s.
func (p *Process) Log(s string) bool { return p.logBuf.Contains(s) }

// Peak returns the process's peak resident memory in bytes. It works only on Linux.
func (p *Process) Peak() int64 {
	p.t.Helper()
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	if err != nil {
		p.t.Fatal(err)
	}
	_, rest, _ := bytes.Cut(b, []byte("VmHWM:"))
	var kib int64
	if _, err := fmt.Sscan(string(rest), &kib); err != nil {
		p.t.Fatalf("reading the peak of memory: %v", err)
	}
	return kib << 10
}
