//go:build e2e

package tool

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

// Docker starts the sandbox's Docker Engine, and returns its client.
func Docker(t *testing.T) Client {
	t.Helper()
	sandbox.StartDocker(t)
	return New(t, "docker")
}

// StartEngine starts a separate Docker Engine with settings as its daemon.json, and returns its client. The command
// prefix within must enter a network namespace that has no other Engine. bridge names a network bridge in that
// namespace, or is "none".
func StartEngine(t *testing.T, within []string, bridge, settings string) Client {
	t.Helper()
	return startEngine(t, within, bridge, settings, sandbox.Current().DockerFlags())
}

// StartClassicEngine starts a separate current Docker Engine with the classic image store, and returns its client.
func StartClassicEngine(t *testing.T) Client {
	t.Helper()
	return startEngine(t, nil, "none", "{}", []string{"--feature", "containerd-snapshotter=false"})
}

func startEngine(t *testing.T, within []string, bridge, settings string, flags []string) Client {
	t.Helper()
	// Without a containerd of its own, the Engine would share the images of another.
	containerd := StartContainerd(t, nil, within...)
	dir := daemonDir(t)
	config, socket := filepath.Join(dir, "daemon.json"), "unix://"+filepath.Join(dir, "docker.sock")
	writeFile(t, config, settings)
	line := slices.Concat(within, []string{
		"dockerd", "--config-file", config, "--host", socket, "--containerd", containerd.Args[len(containerd.Args)-1],
		"--data-root", dir + "/data", "--exec-root", dir + "/exec", "--pidfile", dir + "/pid",
		"--bridge", bridge, "--iptables=false", "--ip6tables=false", "--ip-forward=false",
	}, flags)
	docker := New(t, "docker", "-H", socket)
	sandbox.StartDaemon(t, exec.Command(line[0], line[1:]...), docker.ping)
	return docker
}

// StartContainerd starts a separate containerd, and returns its client ctr. Both get env in addition to the test's
// environment, and run behind the command prefix within.
func StartContainerd(t *testing.T, env []string, within ...string) Client {
	t.Helper()
	dir := daemonDir(t)
	config, socket := filepath.Join(dir, "config.toml"), filepath.Join(dir, "containerd.sock")
	writeFile(t, config, fmt.Sprintf(`version = 2
root = %q
state = %q
disabled_plugins = ["io.containerd.grpc.v1.cri"]
grpc.address = %q
ttrpc.address = %q
`, dir+"/root", dir+"/state", socket, socket+".ttrpc"))
	line := slices.Concat(within, []string{"containerd", "--config", config})
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = append(os.Environ(), env...)

	line = slices.Concat(within, []string{"ctr", "--address", socket})
	ctr := New(t, line[0], line[1:]...)
	ctr.Env = env
	sandbox.StartDaemon(t, cmd, func(ctx context.Context) error {
		if _, err := os.Stat(socket); err != nil { // ctr would back off for a second
			return err
		}
		return ctr.ping(ctx)
	})
	return ctr
}

// ping returns an error unless the client reaches its daemon.
func (c Client) ping(ctx context.Context) error {
	if out, err := c.Run(ctx, "version"); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// daemonDir returns a new directory whose path is short enough for sockets. It disappears with the sandbox.
func daemonDir(t *testing.T) string {
	t.Helper()
	if sandbox.Current() == "" {
		t.Fatal("daemons run only in a sandbox: call sandbox.Enter first")
	}
	dir, err := os.MkdirTemp("", "d")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
