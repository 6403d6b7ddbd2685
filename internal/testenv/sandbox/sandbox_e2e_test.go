//go:build e2e

package sandbox

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func output(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// Each release has the generation of clients that it stands for, and they run containers.
func TestClients(t *testing.T) {
	t.Parallel()
	if !Enter(t) {
		return
	}
	StartDocker(t)
	const versions = `docker info -f 'docker {{.ServerVersion}} {{.DriverStatus}}'; containerd -v; podman -v; skopeo -v`
	want := map[Release]string{
		Bookworm: `(?s)docker 20\.10.*containerd v?1\.6.*podman version 4\.3.*skopeo version 1\.9`,
		Sid:      `(?s)docker (2[89]|[3-9]\d)\..*io.containerd.snapshotter.*v2 v?2\..*podman version [5-9]`,
	}[Current()]
	got := output(t, versions)
	t.Log(got)
	if !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("the versions do not match %s", want)
	}
	output(t, `tar -C /usr/bin -c tini-static >/tmp/image.tar`)
	for _, client := range []string{"docker", "podman"} {
		output(t, client+" import /tmp/image.tar localhost/tini")
		got := output(t, client+" run --rm --network none localhost/tini /tini-static --version")
		if !strings.Contains(got, "tini version") {
			t.Errorf("%s run printed %q", client, got)
		}
	}
}

func TestOnlyLoopback(t *testing.T) {
	t.Parallel()
	if !Enter(t, Sid) {
		return
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, i := range interfaces {
		if up, loopback := i.Flags&net.FlagUp != 0, i.Flags&net.FlagLoopback != 0; up != loopback {
			t.Errorf("%s has the flags %s", i.Name, i.Flags)
		}
	}
	if err := syscall.Access("/proc/sys/kernel/keys/root_maxkeys", 2); err != syscall.EROFS {
		t.Errorf("the kernel's settings are not read-only: %v", err)
	}
}

// A canceled sandbox leaves no files, processes or cgroups behind.
func TestLeavesNothing(t *testing.T) {
	t.Parallel()
	testenv.Root(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	copied, bound := t.TempDir(), t.TempDir()
	config := Config{Release: Bookworm, Copy: []string{copied}, Bind: []string{bound}}
	cmd, err := config.Command(ctx, "sh", "-ec", `touch /etc/written "$0/written" "$1/written"
		setsid flock "$1/written" sh -c 'echo locked; exec sleep infinity' & wait`, copied, bound)
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = t.Output()
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	child := output(t, fmt.Sprint("pgrep -P ", cmd.Process.Pid))
	cgroup := regexp.MustCompile(`dockchain-sandbox\.\w+`).FindString(output(t, "cat /proc/"+child+"/cgroup"))
	find := "find /sys/fs/cgroup -name '" + cgroup + "' 2>/dev/null; true"
	if output(t, find) == "" {
		t.Fatalf("the sandbox's cgroup %q does not exist", cgroup)
	}
	cancel()
	_ = cmd.Wait() // it was canceled

	tree, err := Bookworm.Tree(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"/etc", filepath.Join(tree, "etc"), copied} {
		if _, err := os.Stat(filepath.Join(dir, "written")); err == nil {
			t.Errorf("the sandbox wrote to %s", dir)
		}
	}
	output(t, "flock --nonblock "+filepath.Join(bound, "written")+" true") // its holder is dead
	if left := output(t, find); left != "" {
		t.Errorf("cgroups are left: %s", left)
	}
}
