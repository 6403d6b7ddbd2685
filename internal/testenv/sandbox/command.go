//go:build linux

package sandbox

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

//go:embed sandbox.sh
var script string

// marker is the path of a file that exists only inside a sandbox. It holds the name of the sandbox's Debian release.
const marker = "/etc/dockchain-sandbox"

const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Config describes a sandbox. Paths are absolute, and the same inside and outside.
type Config struct {
	Release Release
	// Dir is the command's working directory. The default is /.
	Dir string
	// Copy lists directories and files that the sandbox can read. Its changes to them are discarded.
	Copy []string
	// Bind lists directories that the sandbox shares with the machine, such as a temporary one on a real disk.
	Bind []string
	// Env is added to a minimal environment. Nothing is inherited.
	Env []string
}

// Command returns a command that runs in a new sandbox. When it exits, when ctx is done or when this process dies,
// all processes of the sandbox are killed.
func (c Config) Command(ctx context.Context, name string, args ...string) (*exec.Cmd, error) {
	tree, err := c.Release.Tree(ctx)
	if err != nil {
		return nil, err
	}
	line := []string{"-c", script, "sandbox", "outside", string(c.Release), tree, "/" + strings.TrimPrefix(c.Dir, "/")}
	if dir := os.Getenv("SANDBOX_PROGRAMS"); dir != "" {
		line = append(line, "--programs", dir)
	}
	for _, path := range c.Copy {
		line = append(line, "--copy", path)
	}
	for _, path := range c.Bind {
		line = append(line, "--bind", path)
	}
	cmd := exec.CommandContext(ctx, "bash", append(append(line, "--", name), args...)...)
	cmd.Env = append([]string{
		"PATH=" + systemPath, "HOME=/root", "LANG=C.UTF-8",
		"PODMAN_IGNORE_CGROUPSV1_WARNING=1", // the sandbox has the same cgroup version as the machine
	}, c.Env...)
	// SIGTERM lets the script remove its cgroups.
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	return cmd, nil
}

// NetworkNamespace returns the path of a sandbox's network namespace, for nsenter. The command must come from
// [Config.Command], and its program must be running.
func NetworkNamespace(cmd *exec.Cmd) (string, error) {
	// The script's only child has created the namespaces.
	child, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid))
	if err != nil {
		return "", fmt.Errorf("finding the sandbox's process: %w", err)
	}
	return "/proc/" + strings.TrimSpace(string(child)) + "/ns/net", nil
}

// Current returns the release of the sandbox that this process is in, or "" on the real machine.
func Current() Release {
	release, _ := os.ReadFile(marker)
	return Release(strings.TrimSpace(string(release)))
}
