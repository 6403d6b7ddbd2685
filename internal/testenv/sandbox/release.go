//go:build linux

package sandbox

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// A Release is the Debian suite that a sandbox runs. It determines the versions of Docker, containerd and podman under
// test.
type Release string

const (
	// Bookworm has the clients of 2022: Docker 20.10, containerd 1.6 and podman 4.3.
	Bookworm Release = "bookworm"
	// Sid is Debian unstable, with current versions of Docker, containerd and podman. Its Docker uses the containerd
	// image store.
	Sid Release = "sid"
)

func (r Release) packages() []string {
	packages := []string{
		"buildah", "containerd", "crun", "docker-registry", "docker.io", "podman", "runc", "skopeo",
		"age", "bzip2", "ca-certificates", "git", "gnupg", "iproute2", "iptables", "isal", "mount", "nftables",
		"openssl", "procps", "tini", "xz-utils", "zstd",
	}
	if r == Sid {
		return append(packages, "docker-cli", "docker-buildx", "docker-compose", "cosign", "jq", "prometheus", "promtool")
	}
	return append(packages, "aria2", "qbittorrent-nox", "transmission-cli", "transmission-daemon")
}

// Tree returns the path of the Debian release's root file system, which it builds on first use and caches. Callers
// must not change the files.
func (r Release) Tree(ctx context.Context) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	key := sha256.Sum256([]byte(strings.Join(r.packages(), " ")))
	tree := filepath.Join(cache, "dockchain", "trees", fmt.Sprintf("%s-%x", r, key[:4]))
	if err := os.MkdirAll(filepath.Dir(tree), 0o700); err != nil {
		return "", err
	}

	// The tests of several packages run at once.
	lock, err := os.Create(tree + ".lock")
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("locking %s: %w", lock.Name(), err)
	}

	if _, err := os.Stat(tree); err == nil {
		return tree, nil
	}
	if err := r.build(ctx, tree); err != nil {
		return "", fmt.Errorf("building Debian %s: %w", r, err)
	}
	return tree, nil
}

// build creates the root file system of Debian release r at the path tree. It builds under a temporary name first, so
// that an interrupted build is never used.
func (r Release) build(ctx context.Context, tree string) error {
	if _, err := exec.LookPath("mmdebstrap"); err != nil {
		return errors.New("mmdebstrap is missing: apt-get install mmdebstrap")
	}
	mirror, options, err := AptMirror(ctx)
	if err != nil {
		return err
	}
	partial := tree + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return err
	}
	// In namespaces of its own, an interrupted mmdebstrap leaves no mounts and no processes behind.
	cmd := exec.CommandContext(ctx, "unshare", slices.Concat([]string{
		"--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
		"mmdebstrap", "--variant=apt", "--include=" + strings.Join(r.packages(), ","),
		"--dpkgopt=force-unsafe-io", "--dpkgopt=path-exclude=/usr/share/doc/*",
	}, options, []string{string(r), partial, mirror})...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("running mmdebstrap: %w\n%s", err, out[max(0, len(out)-4000):])
	}
	// This copy of the apt options may hold the password of a proxy.
	if err := os.Remove(filepath.Join(partial, "etc/apt/apt.conf.d/99mmdebstrap")); err != nil {
		return err
	}
	return os.Rename(partial, tree)
}

// AptMirror returns the machine's Debian mirror, and the mmdebstrap options that pass on its download settings.
func AptMirror(ctx context.Context) (mirror string, options []string, err error) {
	mirrors, err := exec.CommandContext(ctx, "apt-get", "indextargets", "--format", "$(REPO_URI)",
		"Origin: Debian", "Label: Debian").Output()
	if err != nil {
		return "", nil, fmt.Errorf("asking apt for its mirror: %w", err)
	}
	if mirror, _, _ = strings.Cut(string(mirrors), "\n"); mirror == "" {
		return "", nil, errors.New("apt knows no Debian mirror: run apt-get update")
	}
	settings, err := exec.CommandContext(ctx, "apt-config", "dump", "--no-empty",
		"Acquire::http", "Acquire::https", "Acquire::Check-Date", "Acquire::Check-Valid-Until").Output()
	if err != nil {
		return "", nil, fmt.Errorf("asking apt for its settings: %w", err)
	}
	options = []string{`--aptopt=Acquire::Retries "3"`, `--aptopt=Acquire::Languages "none"`}
	for line := range bytes.Lines(settings) {
		options = append(options, "--aptopt="+string(bytes.TrimSpace(line)))
	}
	return mirror, options, nil
}
