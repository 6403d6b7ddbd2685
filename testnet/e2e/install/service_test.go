//go:build e2e

package install

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
	"github.com/dockchains/dockchain/testnet/released"
)

// TestService follows docs/install.md on a fresh Debian: it verifies, installs, uses, configures, removes, upgrades
// and purges the package. It also covers docs/backups.md and the README's first example.
func TestService(t *testing.T) {
	t.Parallel()
	page, backups := fixture.PageCommands(t, testenv.ModulePath("docs/install.md")), fixture.PageCommands(t, testenv.ModulePath("docs/backups.md"))
	packages := pageCommands(t, "docs/install.md", "Packages")
	install := strings.ReplaceAll(packages[len(packages)-1], "dist/dockchain_*.deb", "dockchain.deb")
	m := newMachine(t, "")
	m.as("root", "useradd -m alice && useradd -m bob && mkdir /etc/docker && echo '{\"debug\": true}' > /etc/docker/daemon.json && cp -a /etc/docker /root/before")
	deb := debPackage(t, "v0.9.0", fixture.Program(t))
	m.copyIn(filepath.Dir(deb), "/home/alice/dist")
	m.copyIn(deb, "/home/alice/dockchain.deb")
	m.as("root", "chown -R alice /home/alice")

	m.as("alice", "cd dist && sha256sum -c SHA256SUMS")
	m.typed(packages[1:]...)
	m.says("alice", "dockchain version", versionOf(t, fixture.Program(t)))
	m.typed(page["Manual pages and completion"]...)
	m.says("alice", "ls ~/.local/share/man/man1", "dockchain-publish.1")

	m.typed(install)
	m.says("root", "systemctl is-active dockchain", "active")
	m.says("root", "stat -c '%a %U %G' /run/dockchain /run/dockchain/api.sock /var/lib/dockchain", "750 dockchain dockchain", "660 dockchain dockchain", "750 dockchain dockchain")
	m.says("root", "systemd-analyze security dockchain | tail -1", ": 1.")
	m.says("alice", "dockchain status || echo code $?", "code 4", "sudo usermod -aG dockchain $USER")

	m.typed(page["Who may use it"]...)
	m.says("alice", "dockchain status", "/var/lib/dockchain", "the node of the service")
	m.says("bob", "dockchain alias ls || echo code $?", "code 4", "not permitted")
	m.says("bob", "dockchain author create", "/home/bob/.local/share/dockchain")
	typeFirstExample(t, func(script string) string { return m.as("alice", script) })
	m.says("alice", "dockchain publish sample: && dockchain rm --yes me/sample", "published me/sample:latest")
	m.says("alice", askRegistry("GET /v2/_catalog"), "200 OK")
	m.says("bob", askRegistry("GET /v2/_catalog"), "403 Forbidden", "user bob", "sudo usermod -aG dockchain bob")
	m.as("root", "usermod -aG dockchain bob")
	m.says("bob", askRegistry("POST /v2/app/blobs/uploads/"), "202 Accepted")
	m.tryLoader()

	m.typed(page["Settings"]...)
	m.says("alice", "dockchain config get storage.quota", "50GB")
	m.as("root", "cp /etc/dockchain/config.toml . && echo 'registri = 1' >> /etc/dockchain/config.toml")
	m.says("root", "systemctl restart dockchain || systemctl show -P ActiveState -P ExecMainStatus dockchain", "failed", "78")
	m.says("alice", "dockchain status || echo code $?", "code 11", "sudo systemctl start dockchain")
	m.as("root", "cp config.toml /etc/dockchain/ && systemctl start dockchain")

	m.as("root", "dockchain setup docker && dockchain setup containerd && dockchain setup podman")
	m.typed(backups["A node that runs as a service"]...)
	m.says("alice", "dockchain status", "/var/lib/dockchain")

	remove, purge := page["Remove it"][0], page["Remove it"][1]
	m.typed(remove)
	m.says("root", "diff -r /etc/docker /root/before && ls -A /etc/containerd /etc/containers /run/dockchain 2>&1 | grep -c 'No such file'", "3")

	// Data that a release wrote, under its program, which knew no service yet.
	m.copyIn(filepath.Join(released.Unpack(t, testenv.ModulePath("testnet/released/testdata/8170be9")), "a"), "/root/data")
	m.as("root", "rm -r /var/lib/dockchain* && mv data /var/lib/dockchain && chown -R dockchain:dockchain /var/lib/dockchain && chmod 750 /var/lib/dockchain")
	m.as("root", `mkdir -p /run/systemd/system/dockchain.service.d && printf '[Service]\nType=simple\nExecStart=\nExecStart=/usr/bin/dockchain run --home /var/lib/dockchain\n' > /run/systemd/system/dockchain.service.d/old.conf`)
	m.copyIn(debPackage(t, "v0.1.0", fixture.ReleasedProgram(t)), "/home/alice/dockchain.deb")
	m.typed(install)
	m.as("root", "until dockchain --home /var/lib/dockchain show me/one:2; do systemctl is-active dockchain || exit; sleep 0.1; done")
	before := m.as("root", "systemctl show -P MainPID dockchain")
	m.as("root", "rm -r /run/systemd/system/dockchain.service.d")
	m.copyIn(debPackage(t, "v1.0.0", fixture.Program(t)), "/home/alice/dockchain.deb")
	m.typed(install)
	if after := m.as("root", "systemctl show -P MainPID dockchain"); after == before || after == "0" {
		t.Errorf("after the update the node is process %s, and was %s", after, before)
	}
	m.says("alice", "dockchain show me/one:2", "one:2")

	m.as("root", "dockchain network create acme")
	m.typed(purge)
	m.says("root", "ls /var/backups/dockchain/*/networks/acme/author", "signing.key")
	m.says("root", "stat -c '%a %U' /var/backups/dockchain /var/backups/dockchain/*/author/*.key | sort -u", "600 root\n700 root")
	if left := m.as("root", "find / -xdev -name '*dockchain*' ! -path '/var/backups/*' ! -path '/home/*' ! -path '/root/*'; getent passwd dockchain; getent group dockchain; true"); left != "" {
		t.Errorf("purging left\n%s", left)
	}
	m.typed(install)
	m.typed(purge)
	m.says("root", "ls /var/backups/dockchain | wc -l", "2")
}

// askRegistry returns a script that sends a request, such as "GET /v2/", to the registry.
func askRegistry(request string) string {
	return `exec 3<>/dev/tcp/127.0.0.1/5000 && printf '` + request + ` HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3 && cat <&3`
}

// tryLoader follows an image on a machine without Docker. Only the second unit looks for one, and it has no network.
func (m *machine) tryLoader() {
	m.t.Helper()
	const pin = "dockchain pin --follow --load me/followed:1 || echo code $?"
	m.copyIn(fixture.CompressibleImage(m.t, 2, 1000).Dir, "/srv/followed")
	m.as("root", "dockchain publish oci:/srv/followed --as me/followed:1 && rm -r /srv/followed")
	m.says("alice", pin, "code 3", "sudo systemctl enable --now dockchain-load")
	m.as("root", "systemctl enable --now dockchain-load && systemctl restart dockchain")
	m.says("root", "systemctl is-active dockchain-load; systemctl show -P PrivateNetwork -P RestrictAddressFamilies dockchain-load", "active", "yes", "AF_UNIX")
	m.says("alice", pin, "code 3", "sudo systemctl start docker")
	m.as("alice", "dockchain unpin me/followed:1")
	m.as("root", "systemctl reset-failed dockchain") // it allows five restarts in ten seconds
}

func versionOf(t *testing.T, program string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, "version").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// debPackage packs a program that is already built, with the command that the manual gives. It returns the package.
func debPackage(t *testing.T, version, program string) string {
	t.Helper()
	dir := t.TempDir()
	command := pageCommands(t, "docs/install.md", "Packages")[0] + " -version " + version + " -program " + program + " -out " + dir
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = testenv.ModulePath()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.deb"))
	if err != nil || len(files) != 1 {
		t.Fatalf("the packages are %v, %v", files, err)
	}
	return files[0]
}

// machine is a fresh Debian with systemd, in a container without a network.
type machine struct {
	t      *testing.T
	docker tool.Client
	name   string
}

// bootstrap makes a Debian in a file system in memory: each of its packages waits for the
// disk several times.
const bootstrap = `image=$1; shift; mount -t tmpfs tmpfs "$0" &&
	TMPDIR="$0" mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io "$@" | docker import - "$image"`

// boot starts systemd, which wants to make control groups; in a container they are its own.
const boot = `mount -o remount,rw /sys/fs/cgroup/systemd 2>/dev/null || mount -o remount,rw /sys/fs/cgroup; exec /lib/systemd/systemd`

// newMachine has systemd and more packages, and is made with more options of docker run.
func newMachine(t *testing.T, packages string, options ...string) *machine {
	t.Helper()
	testenv.Root(t)
	testenv.Program(t, "mmdebstrap")
	m := &machine{t: t, docker: tool.New(t, "docker"), name: "dockchain-service-" + fixture.Unique()}
	m.removeAtEnd()
	mirror, aptOptions, err := sandbox.AptMirror(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	args := slices.Concat([]string{"-m", "sh", "-c", bootstrap, t.TempDir(), m.name, "--include=systemd " + packages},
		aptOptions, []string{"bookworm", "-", mirror})
	if out, err := exec.CommandContext(t.Context(), "unshare", args...).CombinedOutput(); err != nil {
		t.Fatalf("making a Debian: %v\n%s", err, out)
	}
	m.docker.Must(slices.Concat([]string{"run", "-d", "--name", m.name, "--network", "none", "--cgroupns", "private", "--cap-add", "SYS_ADMIN", "--tmpfs", "/run"}, options, []string{m.name, "sh", "-c", boot})...)
	m.awaitBoot()
	m.as("root", `printf '#!/bin/sh\nexec "$@"\n' > /usr/bin/sudo; chmod 755 /usr/bin/sudo; echo 'APT::Get::Assume-Yes "yes";' > /etc/apt/apt.conf.d/yes`)
	return m
}

// removeAtEnd removes the machine's container and image when the test ends, also if the test binary is killed.
func (m *machine) removeAtEnd() {
	m.t.Helper()
	cmd := exec.Command("sh", "-c", `read -r _; docker rm -f -v "$0"; docker rmi -f "$0"`, m.name)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C does not reach it
	alive, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		m.t.Fatal(err)
	}
	m.t.Cleanup(func() {
		_ = alive.Close()
		_ = cmd.Wait() // fails if the image was never made
	})
}

func (m *machine) awaitBoot() {
	m.t.Helper()
	m.as("root", "until [ -S /run/systemd/private ]; do sleep 0.1; done; systemctl is-system-running --wait; true")
}

func (m *machine) copyIn(from, to string) {
	m.t.Helper()
	m.docker.Must("cp", from, m.name+":"+to)
}

// as runs a script as a user who has just logged in, and gives what it says.
func (m *machine) as(user, script string) string {
	m.t.Helper()
	if user == "root" {
		return m.in("/root", user, script)
	}
	return m.in("/home/"+user, user, script)
}

func (m *machine) in(dir, user, script string) string {
	m.t.Helper()
	out := m.docker.Must("exec", "-u", user, "-w", dir, "-e", "USER=alice", "-e", "DOCKCHAIN_PASSPHRASE=correct horse battery staple", m.name, "bash", "-c", script)
	return strings.TrimSpace(out)
}

// says wants words in what a script says.
func (m *machine) says(user, script string, words ...string) {
	m.t.Helper()
	out := m.as(user, script)
	for _, w := range words {
		if !strings.Contains(out, w) {
			m.t.Errorf("%s: %s\nhas no %q in what it says:\n%s", user, script, w, out)
		}
	}
}

// typed runs commands of a page as alice types them: with sudo she is root.
func (m *machine) typed(commands ...string) {
	m.t.Helper()
	if len(commands) == 0 {
		m.t.Error("the page has no commands there")
	}
	for _, c := range commands {
		user := "alice"
		if strings.HasPrefix(c, "sudo ") {
			user = "root"
		}
		m.t.Logf("%s$ %s\n%s", user, c, m.in("/home/alice", user, c))
	}
}
