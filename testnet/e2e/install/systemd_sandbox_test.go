//go:build e2e

package install

import (
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// prepareSandbox moves /var/lib off the overlay, and masks units that are not needed or act on the shared kernel.
const prepareSandbox = `mount -t tmpfs -o mode=755 tmpfs /var/lib
	systemctl --root=/ --quiet mask timers.target getty.target docker-registry prometheus netavark-dhcp-proxy modprobe@.service \
		systemd-{binfmt,firstboot,modules-load,pstore,random-seed,remount-fs,sysctl,tmpfiles-setup} \
		{tmp,dev-hugepages,sys-fs-fuse-connections,sys-kernel-{config,debug,tracing}}.mount`

// bootSandbox gives systemd an empty /run and cgroups of version 2, which it requires.
const bootSandbox = `mount --make-rprivate /; mount -t proc proc /proc
	mount --bind /proc/sys/net /proc/sys/net; mount --rbind /proc/sys /proc/sys; mount -o remount,bind,ro /proc/sys
	mount -t tmpfs -o mode=755 tmpfs /run
	umount -R /sys/fs/cgroup; mount -t cgroup2 cgroup2 /sys/fs/cgroup; mount --make-rshared /
	container=other exec setpriv --bounding-set -sys_module,-sys_time,-sys_rawio /usr/lib/systemd/systemd`

// systemdSandbox runs systemd in namespaces inside the test's sandbox. Files survive a reboot; mounts and processes do not.
type systemdSandbox struct {
	t    *testing.T
	init *exec.Cmd
}

func newSystemdSandbox(t *testing.T) *systemdSandbox {
	t.Helper()
	tool.New(t, "bash").Must("-ec", prepareSandbox)
	s := &systemdSandbox{t: t}
	s.boot()
	t.Cleanup(s.cutPower)
	return s
}

func (s *systemdSandbox) boot() {
	s.t.Helper()
	s.init = exec.Command("bash", "-ec", bootSandbox)
	s.init.Stderr = s.t.Output()
	s.init.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS}
	if err := s.init.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.run("until [ -S /run/systemd/private ]; do sleep 0.1; done; systemctl is-system-running --wait || true")
}

func (s *systemdSandbox) cutPower() {
	_ = s.init.Process.Kill()
	_ = s.init.Wait() // reports the signal
}

// run runs a script as root. It must succeed, and print all of want.
func (s *systemdSandbox) run(script string, want ...string) {
	s.t.Helper()
	shell := tool.New(s.t, "nsenter", "--target", fmt.Sprint(s.init.Process.Pid), "--mount", "--pid", "setsid", "--wait", "bash", "-ec")
	out, err := shell.Try(script)
	s.t.Logf("# %s\n%s", script, out)
	if err != nil {
		journal, _ := shell.Try("journalctl --lines 60")
		s.t.Fatalf("%v\n%s", err, journal)
	}
	for _, w := range want {
		if !strings.Contains(out, w) {
			s.t.Errorf("the output lacks %q", w)
		}
	}
}

// fails is like run, for a command that must fail.
func (s *systemdSandbox) fails(command string, want ...string) {
	s.t.Helper()
	s.run("! "+command, want...)
}
