package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// Commands use the system service if the user has no data directory and names none.
func TestServiceIsAsked(t *testing.T) {
	t.Setenv("HOME", "") // the home of whoever runs the test may have data
	dir := t.TempDir()
	s := systemService{socket: filepath.Join(dir, "run", "api.sock"), home: filepath.Join(dir, "service"), unit: filepath.Join(dir, "unit")}
	full := filepath.Join(dir, "full")
	for _, made := range []string{s.home, filepath.Join(full, "dockchain")} {
		if err := os.MkdirAll(made, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for name, tt := range map[string]struct {
		env       map[string]string
		installed bool
		args      []string
		asked     bool
		code      int
	}{
		// The service is down, and its data this user's.
		"no data":       {map[string]string{"HOME": dir}, true, []string{"alias", "ls"}, true, 0},
		"no home":       {nil, true, []string{"alias", "ls"}, true, 0},
		"not installed": {map[string]string{"HOME": dir}, false, []string{"alias", "ls"}, false, 11},
		"data":          {map[string]string{"XDG_DATA_HOME": full}, true, []string{"version"}, false, 0},
		"environment":   {map[string]string{"DOCKCHAIN_HOME": filepath.Join(dir, "none")}, true, []string{"alias", "ls"}, false, 11},
		"flag":          {map[string]string{"HOME": dir}, true, []string{"alias", "ls", "--home", filepath.Join(dir, "none")}, false, 11},
	} {
		if tt.installed {
			writeFile(t, s.unit, "")
		} else if err := os.RemoveAll(s.unit); err != nil {
			t.Fatal(err)
		}
		var said strings.Builder
		g := &global{ui: newUI(&said, &said), service: s, env: func(k string) (string, bool) { v, ok := tt.env[k]; return v, ok }}
		root := newRootCommand(g)
		root.SetArgs(tt.args)
		if err := root.ExecuteContext(t.Context()); g.useService != tt.asked || exitCode(err) != tt.code {
			t.Errorf("%s: asks the service: %v, %v", name, g.useService, err)
		}
	}
}

// The node notifies systemd of readiness and shutdown, and its exit code indicates whether a restart would help.
func TestSystemdNotify(t *testing.T) {
	t.Parallel()
	for _, abstract := range []bool{false, true} {
		socket := filepath.Join(t.TempDir(), "notify")
		if abstract {
			socket = fmt.Sprintf("@dockchain-test-%d", os.Getpid())
		}
		manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
		if err != nil {
			t.Fatal(err)
		}
		told := func() string {
			b := make([]byte, 100)
			_ = manager.SetReadDeadline(time.Now().Add(time.Minute))
			n, err := manager.Read(b)
			if err != nil {
				t.Fatal(err)
			}
			return string(b[:n])
		}
		home := filepath.Join(t.TempDir(), "home")
		env := func(key string) (string, bool) {
			if key == notifySocketEnv {
				return socket, true
			}
			return loopbackEnv(home)(key)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan int, 1)
		go func() { ended <- execute(ctx, []string{"run"}, newUI(t.Output(), t.Output()), env) }()
		if got := told(); got != "READY=1" {
			t.Errorf("told %q first", got)
		}
		c := api.NewSocketClient(datadir.SocketPath(home))
		if _, err := c.Version(t.Context()); err != nil {
			t.Errorf("told that it runs, and it does not answer: %v", err)
		}
		_ = c.Close()
		stop()
		if got := told(); got != "STOPPING=1" {
			t.Errorf("told %q in the end", got)
		}
		if code := <-ended; code != 0 {
			t.Errorf("exit code %d", code)
		}
		if abstract {
			continue
		}
		if err := os.WriteFile(filepath.Join(home, "db", "format"), []byte("99\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		taken, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer taken.Close()
		other := []string{"--home", filepath.Join(t.TempDir(), "other")}
		for _, tt := range []struct {
			want int
			args []string
		}{
			{exitPermanent, []string{"run"}},
			{exitPermanent, append(other, "run", "--no-such-flag")},
			{exitPermanent, append(other, "run", "--config", filepath.Join(home, "none.toml"))},
			{exitPermanent, append(other, "run", "--registry", "0.0.0.0:0")},
			{1, append(other, "run", "--registry", taken.Addr().String())},
			{1, []string{"alias", "ls"}},
		} {
			if code := execute(t.Context(), tt.args, newUI(t.Output(), t.Output()), env); code != tt.want {
				t.Errorf("%v: exit code %d, want %d", tt.args, code, tt.want)
			}
		}
	}
}

// While the service runs, a second node needs an explicit data directory. A user whose own node is stopped gets a hint
// about the service.
func TestBesideTheService(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan struct{})
	t.Cleanup(func() { stop(); <-served })
	theirs := filepath.Join(dir, "service")
	go func() {
		defer close(served)
		_ = execute(ctx, []string{"run"}, newUI(t.Output(), t.Output()), loopbackEnv(theirs)) // it is asked below
	}()
	s := systemService{socket: datadir.SocketPath(theirs), home: theirs}
	for !s.running(t.Context()) {
		select {
		case <-served:
			t.Fatal("the service's node ended")
		case <-time.After(20 * time.Millisecond):
		}
	}
	try := func(args ...string) error {
		var said strings.Builder
		g := &global{ui: newUI(&said, &said), service: s, env: func(k string) (string, bool) {
			if k == "XDG_DATA_HOME" {
				return dir, true
			}
			return "", false
		}}
		root := newRootCommand(g)
		root.SetArgs(args)
		return root.ExecuteContext(t.Context())
	}
	own := filepath.Join(dir, "dockchain")
	if err := try("run"); !errors.Is(err, errServiceRunning) {
		t.Errorf("run: %v", err)
	}
	if _, err := os.Stat(own); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it left something that hides the service: %v", err)
	}
	if err := try("status"); err != nil {
		t.Errorf("status: %v", err)
	}
	if err := os.MkdirAll(own, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := try("peers"); !errors.Is(err, errUserNodeStopped) || exitCode(err) != 11 {
		t.Errorf("with a node of one's own that does not run: %v", err)
	}
}

func TestServiceError(t *testing.T) {
	t.Parallel()
	for want, err := range map[int]error{4: syscall.EACCES, 11: fmt.Errorf("%w: x", api.ErrNotRunning)} {
		if err := serviceError(err); exitCode(err) != want || !strings.Contains(hint(err), "dockchain run") {
			t.Errorf("%v: exit code %d, hint %q", err, exitCode(err), hint(err))
		}
	}
}
