package testenv

import (
	"cmp"
	"os"
	"os/exec"
	"testing"
)

// debianPackages maps a program to its Debian package, where the names differ.
var debianPackages = map[string]string{
	"aria2c":              "aria2",
	"ctr":                 "containerd",
	"docker":              "docker.io",
	"dockerd":             "docker.io",
	"gpg":                 "gnupg",
	"igzip":               "isal",
	"ip":                  "iproute2",
	"nft":                 "nftables",
	"nsenter":             "util-linux",
	"script":              "bsdutils",
	"setpriv":             "util-linux",
	"setsid":              "util-linux",
	"sysctl":              "procps",
	"transmission-remote": "transmission-cli",
	"transmission-show":   "transmission-cli",
	"unshare":             "util-linux",
	"xz":                  "xz-utils",
}

// Program returns the path of an installed program. If the program is missing, the test fails and names the Debian
// package to install. Only e2e tests may call it.
func Program(t testing.TB, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("this test needs %s: apt-get install %s", name, cmp.Or(debianPackages[name], name))
	}
	return path
}

// Root fails the test unless it runs as root. Only e2e tests may call it.
func Root(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("this test needs root")
	}
}
