package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAuthorities(t *testing.T) {
	t.Parallel()
	a, b := pemBlock("CERTIFICATE", []byte("a")), pemBlock("CERTIFICATE", []byte("b"))
	for name, files := range map[string]map[string]string{
		"Debian": {
			"etc/ssl/certs/A.pem":               "-> /usr/share/ca-certificates/A.crt",
			"etc/ssl/certs/ca-certificates.crt": a,
			"etc/ssl/certs/team.pem":            b + pemBlock("PRIVATE KEY", []byte("key")),
		},
		"RHEL and Amazon Linux": {
			"etc/ssl/certs/ca-bundle.crt":                        "-> /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
			"etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem":   "# A\n" + a + b,
			"etc/pki/ca-trust/extracted/pem/email-ca-bundle.pem": pemBlock("CERTIFICATE", []byte("mail")),
		},
		"Talos": {"etc/ssl/certs/ca-certificates": a + b},
	} {
		if got := string(authorities(newDir(t, files))); got != a+b {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

func TestExportFollowsTheMachine(t *testing.T) {
	t.Parallel()
	o := newMachine(t, map[string]string{
		"etc/resolv.conf":                       "-> ../run/resolv.conf",
		"run/resolv.conf":                       "nameserver 192.0.2.1\n",
		"etc/ssl/certs/a.pem":                   pemBlock("CERTIFICATE", []byte("a")),
		"etc/containerd/certs.d/old.lan/ca.crt": "old",
		"etc/containerd/certs.d/own.lan/ca.crt": "own",
	})
	e := exporter{hosts: o.hosts, dir: o.export}
	must(t, e.export())
	kept := filepath.Join(o.export, "certs.d/own.lan/hosts.toml")
	before, err := os.Stat(kept)
	must(t, err)
	must(t, os.RemoveAll(filepath.Join(o.hosts.Root, o.hosts.Dir, "old.lan")))
	must(t, e.export())
	if after, err := os.Stat(kept); err != nil || !os.SameFile(before, after) || after.Mode() != 0o644 {
		t.Errorf("an unchanged file is now %v, %v", after, err)
	}
	if _, err := os.Stat(filepath.Join(o.export, "certs.d/old.lan")); err == nil {
		t.Error("a removed folder is still exported")
	}
}
