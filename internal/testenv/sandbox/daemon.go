//go:build linux

package sandbox

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

const (
	startTimeout = 3 * time.Minute // how long a daemon may take to start; generous, for a busy machine
	stopTimeout  = 30 * time.Second
)

// StartDaemon starts cmd and waits until ready returns nil. It stops the daemon when the test ends, and shows its
// output if the test failed. Outside a sandbox it fails the test and starts nothing.
func StartDaemon(t testing.TB, cmd *exec.Cmd, ready func(context.Context) error) {
	t.Helper()
	if Current() == "" {
		t.Fatalf("refusing to start %s on the real machine: call sandbox.Enter first", cmd)
	}
	log, err := os.CreateTemp("", "daemon-*.log")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait() // cmd.ProcessState has the result
		close(exited)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		kill := time.AfterFunc(stopTimeout, func() { _ = cmd.Process.Kill() })
		defer kill.Stop()
		<-exited
		if out, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("output of %s:\n%s", cmd, out[max(0, len(out)-8000):])
		}
	})

	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	for err := ready(ctx); err != nil; err = ready(ctx) {
		select {
		case <-exited:
			t.Fatalf("%s ended: %s", cmd, cmd.ProcessState)
		case <-ctx.Done():
			t.Fatalf("waiting for %s: %v", cmd, err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// StartDocker starts the sandbox's Docker Engine on the default socket, unless it is running already.
func StartDocker(t testing.TB) {
	t.Helper()
	if Current() == "" {
		t.Fatal("refusing to start Docker on the real machine: call sandbox.Enter first")
	}
	if _, err := os.Stat("/run/docker.sock"); err == nil {
		return
	}
	dockerd := exec.Command("dockerd", Current().DockerFlags()...)
	dockerd.Dir = "/" // BuildKit runs git, which fails in a worktree whose repository is outside the sandbox
	StartDaemon(t, dockerd, func(ctx context.Context) error {
		if out, err := exec.CommandContext(ctx, "docker", "version").CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// DockerFlags returns the dockerd flags that select the image store to test with Debian release r: the classic store
// for old Docker, and containerd's for current Docker.
func (r Release) DockerFlags() []string {
	if r == Sid {
		return []string{"--feature", "containerd-snapshotter=true"}
	}
	return nil
}
