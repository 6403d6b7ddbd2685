package setup

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	mainConfig = "etc/containerd/config.toml"
	v2         = `plugins."io.containerd.grpc.v1.cri"`
	v3         = `plugins.'io.containerd.cri.v1.images'`
)

// config_path can be added to any layout of config.toml, and removed after later edits.
func TestConfigPathFits(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"1.x":                 "version = 2\n\n[plugins]\n\n  [" + v2 + "]\n\n    [" + v2 + ".registry]\n      config_path = \"\"\n\n      [" + v2 + ".registry.mirrors]\n",
		"2.x":                 "version = 3\n\n[plugins]\n  [" + v3 + "]\n    [" + v3 + ".registry]\n      config_path = ''\n\n    [" + v3 + ".image_decryption]\n      key_model = 'node'\n",
		"2.4":                 "version = 4\n[" + v3 + "]\n  snapshotter = 'overlayfs'\n",
		"version 1":           "[plugins.cri]\n  [plugins.cri.registry]\n    [plugins.cri.registry.headers]\n      x = ['y']\n",
		"spaces in a heading": "version = 2\r\n[ plugins . 'io.containerd.grpc.v1.cri' . \"registry\" ] # here\r\nconfig_path = \"\"  # none\r\n",
		"a heading alone":     "version = 2\n[" + v2 + ".registry]",
		"below only":          "version = 2\n[" + v2 + ".registry.headers]\nx = ['y']\n",
		"dotted":              "version = 2\n[" + v2 + "]\nregistry.headers = {}\nsandbox_image = 'x'\n",
		"dotted and empty":    "version = 2\n" + v2 + ".registry.config_path = ''\n",
		"inline":              "version = 2\n" + v2 + " = { registry = { headers = {} }, sandbox_image = 'x' }\n",
		"inline and empty":    "version = 2\n[plugins]\n\"io.containerd.grpc.v1.cri\" = { registry = { config_path = \"\" } } # mine\n",
		"inline without":      "version = 2\nplugins = {}\n",
		"not in a text":       "version = 2\nroot = '''\n[" + v2 + ".registry]\nconfig_path = \"\"\n'''\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := lay(t, map[string]string{mainConfig: text})
			apply(t, "containerd", options(root))
			path := filepath.Join(root, mainConfig)
			got := read(t, path)
			c, err := openCRI(path, root, record{})
			if err != nil || c.configPath() != defaultCerts {
				t.Fatalf("%q became %q, %v", text, got, err)
			}
			edit := "oom_score = 1\n"
			write(t, path, edit+got)
			undo(t, "containerd", root)
			want, err := parseTOML([]byte(edit + text))
			if err != nil {
				t.Fatal(err)
			}
			is, err := parseTOML([]byte(read(t, path)))
			if d := cmp.Diff(want, is); err != nil || d != "" {
				t.Errorf("%v: %s", err, d)
			}
		})
	}
}

// containerd 1.x takes the plugin's section of the last file alone, 2.x merges them.
func TestImports(t *testing.T) {
	t.Parallel()
	const drop = "etc/containerd/conf.d/99-nvidia.toml"
	section := "version = 2\n[" + v2 + "]\n  sandbox_image = 'x'\n"
	for name, c := range map[string]struct {
		main, drop string
		changed    string // the files that get the setting
		dirs       string
	}{
		"no section imported":   {"version = 2\nimports = ['/etc/containerd/conf.d/*.toml']\n", "version = 2\nroot = '/x'\n", mainConfig, defaultCerts},
		"a section imported":    {"imports = ['conf.d/99-nvidia.toml']\n" + section, section, mainConfig + drop, defaultCerts},
		"without a version":     {"imports = ['conf.d/*.toml']\n" + section, strings.TrimPrefix(section, "version = 2\n"), mainConfig + drop, defaultCerts},
		"set there":             {"imports = ['conf.d/*.toml']\n" + section, "version = 2\n[" + v2 + ".registry]\nconfig_path = '/opt/certs'\n", mainConfig, "/opt/certs"},
		"lost by 1.x":           {"version = 2\nimports = ['conf.d/*.toml']\n[" + v2 + ".registry]\nconfig_path = '/opt/certs'\n", section, drop, "/opt/certs"},
		"merged by 2.x":         {"version = 3\nimports = ['conf.d/*.toml']\n[" + v3 + ".registry]\nconfig_path = '/opt/certs'\n", "version = 3\n[" + v3 + "]\nsnapshotter = 'x'\n", "", "/opt/certs"},
		"imports that go round": {"version = 2\nimports = ['conf.d/*.toml']\n", "version = 2\nimports = ['../config.toml']\n", mainConfig, defaultCerts},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := lay(t, map[string]string{mainConfig: c.main, drop: c.drop})
			before := tree(t, root)
			p := apply(t, "containerd", options(root))
			for _, f := range p.Files {
				if rel, _ := filepath.Rel(root, f.Path); filepath.Ext(rel) == ".toml" && filepath.Base(rel) != "hosts.toml" && !strings.Contains(c.changed, rel) {
					t.Errorf("%s: %s", rel, f.Action)
				}
			}
			for _, name := range []string{mainConfig, drop} {
				if text := read(t, filepath.Join(root, name)); strings.Contains(c.changed, name) && !strings.Contains(text, c.dirs) {
					t.Errorf("%s is %q", name, text)
				}
			}
			read(t, filepath.Join(root, c.dirs, "quay.io", "hosts.toml"))
			undo(t, "containerd", root)
			if d := cmp.Diff(before, tree(t, root)); d != "" {
				t.Error(d)
			}
		})
	}
}

// Nothing is written if the change would keep the CRI plugin from loading.
func TestContainerdWouldFail(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"mirrors":     "version = 2\n[" + v2 + ".registry.mirrors.'docker.io']\nendpoint = ['https://m.example']\n",
		"tls":         "version = 2\n[" + v2 + ".registry]\nconfig_path = ''\n[" + v2 + ".registry.configs.'registry.lan:5000'.tls]\nca_file = '/ca.crt'\n",
		"mirrors 2.x": "version = 3\n[" + v3 + ".registry]\nmirrors = { 'docker.io' = { endpoint = [] } }\n",
		"no import":   "version = 2\nimports = ['gone.toml']\n",
	} {
		root := lay(t, map[string]string{mainConfig: text})
		before := tree(t, root)
		if _, err := For("containerd", options(root)); !errors.Is(err, ErrWouldFail) {
			t.Errorf("%s: %v", name, err)
		}
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
	// Passwords are no obstacle, nor is what containerd 2.x passes over already.
	for _, text := range []string{
		"version = 2\n[" + v2 + ".registry.configs.'registry.lan'.auth]\nusername = 'me'\n",
		"version = 2\n[" + v2 + ".registry]\nconfig_path = '/opt/certs'\n[" + v2 + ".registry.configs.'registry.lan'.tls]\nca_file = '/ca.crt'\n",
	} {
		apply(t, "containerd", options(lay(t, map[string]string{mainConfig: text})))
	}
}

// A unit can name another config.toml.
func TestContainerdWithItsOwnFile(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{
		"opt/containerd.toml":                              "version = 2\n",
		"etc/systemd/system/containerd.service.d/own.conf": "[Service]\nExecStart=\nExecStart=/usr/bin/containerd -c /opt/containerd.toml\n",
	})
	before := tree(t, root)
	apply(t, "containerd", options(root))
	if !strings.Contains(read(t, filepath.Join(root, "opt/containerd.toml")), defaultCerts) || exists(root, mainConfig) {
		t.Error("it was written elsewhere")
	}
	undo(t, "containerd", root)
	if d := cmp.Diff(before, tree(t, root)); d != "" {
		t.Error(d)
	}
}

// containerd 2.1.0 to 2.3.4 ignores hosts.toml if config_path lists several directories. Setup keeps one and migrates
// the others' settings; undo restores everything.
func TestSeveralFolders(t *testing.T) {
	t.Parallel()
	const both = "'/etc/containerd/certs.d:/etc/docker/certs.d'"
	files := map[string]string{
		mainConfig: "version = 3\n[" + v3 + ".registry]\nconfig_path = " + both + " # as it came\n",
		"etc/docker/certs.d/registry.lan_5001_/ca.crt":   "x",
		"etc/docker/certs.d/mirrored.example/hosts.toml": "[host.'https://m.example']\n",
	}
	inline := maps.Clone(files)
	inline[mainConfig] = "version = 3\n[" + v3 + "]\nregistry = { config_path = " + both + " }\n"
	for _, files := range []map[string]string{files, inline} {
		testSeveralFolders(t, files, false)
		testSeveralFolders(t, files, true)
	}
	// Where it does not fit, the message has the line.
	root := lay(t, map[string]string{mainConfig: "version = 3\n[" + v3 + "]\nregistry = { config_path = \"\"\"/a:/b\n\"\"\" }\n"})
	if _, err := For("containerd", strictly(root)); !errors.Is(err, ErrUnreadable) || !strings.Contains(err.Error(), `config_path = "/a"`) {
		t.Error(err)
	}
}

func testSeveralFolders(t *testing.T, files map[string]string, strict bool) {
	t.Helper()
	root := lay(t, files)
	before := tree(t, root)
	o := options(root)
	o.Strict = strict
	apply(t, "containerd", o)
	for _, f := range apply(t, "containerd", o).Files {
		if f.Action != Keep {
			t.Errorf("once more: %s %s", f.Action, f.Path)
		}
	}
	path := filepath.Join(root, mainConfig)
	if c, err := openCRI(path, root, record{}); err != nil || c.configPath() != defaultCerts {
		t.Errorf("strict %v: %s, %v", strict, read(t, path), err)
	}
	if !strict {
		lan, err := parseTOML([]byte(read(t, filepath.Join(root, defaultCerts, "registry.lan_5001_", hostsTOML))))
		if ca := stringList(lookup(lan, "host", "https://registry.lan:5001", "ca")); err != nil || len(ca) != 1 || ca[0] != "../../../docker/certs.d/registry.lan_5001_/ca.crt" {
			t.Errorf("%v, %v", lan, err)
		}
		if text := read(t, filepath.Join(root, defaultCerts, "mirrored.example", hostsTOML)); !strings.Contains(text, "https://m.example") || strings.Contains(text, "127.0.0.1") {
			t.Error(text)
		}
	}
	write(t, path, "oom_score = 1\n"+read(t, path))
	undo(t, "containerd", root)
	write(t, path, strings.TrimPrefix(read(t, path), "oom_score = 1\n"))
	if d := cmp.Diff(before, tree(t, root)); d != "" {
		t.Errorf("strict %v: %s", strict, d)
	}
}

// In a file without a version, the setting goes into the table that the installed containerd reads.
func TestConfigPathInVersion1(t *testing.T) {
	// Not in parallel: a process that another test starts could hold the new script open for writing.
	for version, plugin := range map[string]string{"1.7.24": "cri", "2.1.9": "io.containerd.cri.v1.images"} {
		dir := lay(t, map[string]string{mainConfig: "root = '/x'\n"})
		containerd := filepath.Join(dir, "containerd")
		if err := os.WriteFile(containerd, []byte("#!/bin/sh\necho containerd "+version+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		o := Options{Root: "/", Look: func(string) (string, error) { return containerd, nil }}
		var p Plan
		if _, err := planCRIIn(filepath.Join(dir, mainConfig), &p, o, record{}); err != nil || len(p.Files) != 1 {
			t.Fatalf("containerd %s: %d files, %v", version, len(p.Files), err)
		}
		doc, err := parseTOML([]byte(p.Files[0].Content))
		if err != nil || lookup(doc, "plugins", plugin, "registry", configPathKey) != defaultCerts {
			t.Errorf("containerd %s gets %q, %v", version, p.Files[0].Content, err)
		}
	}
}

// With another root, containerd's version is unknown, so a file without a version gets both tables.
func TestConfigPathForUnknownVersion(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"root = '/x'\n": defaultCerts,
		"[plugins.cri.registry]\nconfig_path = '/opt'\n": "/opt",
		"[" + v3 + ".registry]\nconfig_path = '/opt'\n":  "/opt",
	} {
		root := lay(t, map[string]string{mainConfig: text})
		apply(t, "containerd", options(root))
		doc, err := parseTOML([]byte(read(t, filepath.Join(root, mainConfig))))
		for _, version := range []int64{1, 3} {
			if got := (criFile{doc: doc, version: version}).registry(configPathKey); got != want {
				t.Errorf("%q: the table of version %d has %v, %v", text, version, got, err)
			}
		}
	}
}
