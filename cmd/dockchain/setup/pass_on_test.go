package setup

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPassOn(t *testing.T) {
	t.Parallel()
	const alias = "server = 'https://other.lan'\n"
	const bundle = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" +
		"-----BEGIN PRIVATE KEY-----\nsecretAA\n-----END PRIVATE KEY-----\n"
	private := func(o *Options) {
		must(t, os.Chmod(filepath.Join(o.Root, "etc/docker/certs.d/own.lan/hosts.toml"), 0o600))
	}
	strict := func(o *Options) { o.Strict = true }
	for name, c := range map[string]struct {
		hosts, insecure, containerds string
		change                       func(*Options)
		passed, note                 string
	}{
		"nothing":           {},
		"the node itself":   {hosts: "[host.'http://localhost:5000']"},
		"CA beside a key":   {hosts: "ca = '/etc/bundle.pem'", passed: "AAAA"},
		"relative CA":       {hosts: "ca = ['../../../bundle.pem']", passed: "AAAA"},
		"alias":             {hosts: "[host.'http://me:secret@other.lan']", passed: "http://other.lan"},
		"names its folder":  {hosts: "skip_verify = true", passed: "# trust from /etc/docker/certs.d/own.lan\n"},
		"names daemon.json": {insecure: `"a.lan"`, passed: "# inherited from /etc/docker/daemon.json\n"},
		"its own mirror":    {hosts: "[host.'http://own.lan']", passed: "server = 'http://own.lan'"},
		"insecure":          {insecure: `"a.lan"`, passed: "skip_verify"},
		"strict, insecure":  {insecure: `"a.lan", "10.0.0.0/8"`, change: strict, passed: "skip_verify", note: "upstream.insecure"},
		"header":            {hosts: alias + "header.a = 'secret'", note: "without the node"},
		"strict, header":    {hosts: alias + "header.a = 'secret'", change: strict, passed: "other.lan", note: "a login"},
		"strict, key":       {hosts: "client = '/etc/bundle.pem'", change: strict, note: "NAME.key"},
		"private path":      {hosts: "server = 'https://other.lan/secret'", change: private, note: "without the node"},
		"registry-mirrors":  {insecure: `], "registry-mirrors": ["https://mirror.lan"`, passed: "mirror.lan"},
		"agreement":         {hosts: alias, containerds: alias, passed: "other.lan"},
		"conflict":          {hosts: alias, containerds: "server = 'third.lan'", note: "follows containerd"},
		"remote node":       {hosts: alias, change: func(o *Options) { o.NodeElsewhere = true }, note: "upstream.instead"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := map[string]string{
				daemonJSON:                              `{"features": {"containerd-snapshotter": true}, "insecure-registries": [` + c.insecure + `]}`,
				"etc/bundle.pem":                        bundle,
				"etc/docker/certs.d/own.lan/hosts.toml": cmp.Or(c.hosts, "# empty") + "\n",
			}
			if c.containerds != "" {
				files["etc/dockchain/registries/containerd/own.lan.toml"] = c.containerds
			}
			o := options(lay(t, files))
			if o.AllHosts = true; c.change != nil {
				c.change(&o)
			}
			before := tree(t, o.Root)
			apply(t, "docker", o)
			p, passed := apply(t, "docker", o), ""
			for _, f := range p.Files {
				if isPassedOn(f.Path) {
					passed += read(t, f.Path)
				}
			}
			if !strings.Contains(passed, c.passed) || c.passed == "" && passed != "" || strings.Contains(passed, "secret") {
				t.Errorf("passed on %q, want %q", passed, c.passed)
			}
			if !strings.Contains(strings.Join(p.Notes, "\n"), c.note) {
				t.Errorf("notes %q, want %q", p.Notes, c.note)
			}
			if s := Stands(o); len(s) != 1 || s[0].Node != o.Registry || s[0].Strict != o.Strict {
				t.Errorf("standing: %+v", s)
			}
			undo(t, "docker", o.Root)
			if after := tree(t, o.Root); !maps.Equal(before, after) {
				t.Errorf("undo left %v", after)
			}
			apply(t, "docker", o)
			must(t, os.RemoveAll(recordDir(o.Root, "docker")))
			undo(t, "docker", o.Root)
			if left, _ := filepath.Glob(o.passedOnDir("docker") + "/*"); left != nil {
				t.Errorf("undo without a record left %v", left)
			}
		})
	}
}

func TestRootlessPassesOnOnlyToOwnNode(t *testing.T) {
	t.Parallel()
	for _, isOthers := range []bool{false, true} {
		o := options(lay(t, map[string]string{"config/containerd/certs.d/quay.io/hosts.toml": "skip_verify = true\n"}))
		o.User, o.NodeOfOtherUser = &User{Home: o.Root, Config: filepath.Join(o.Root, "config")}, isOthers
		apply(t, "containerd", o)
		if exists(o.Root, "config/dockchain/registries/containerd/quay.io.toml") == isOthers {
			t.Errorf("another user's node = %t: got %v", isOthers, tree(t, o.Root))
		}
	}
}

func TestAliasOfOneClientIsNotTheOthers(t *testing.T) {
	t.Parallel()
	o := options(lay(t, map[string]string{"etc/dockchain/registries/docker/a.lan.toml": "server = 'https://other.lan'\n"}))
	o.AllHosts = true
	apply(t, "containerd", o)
	if text, _ := readConfig(filepath.Join(o.Root, "etc/containerd/certs.d/a.lan/hosts.toml")); !strings.Contains(string(text), bypassMarker) {
		t.Errorf("got %v", tree(t, o.Root))
	}
}
