package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
)

// resolved runs "run" up to where the node would start, and gives what it was
// told.
func resolved(t *testing.T, env map[string]string, args ...string) (*global, *runOptions, error) {
	t.Helper()
	g := &global{ui: newUI(t.Output(), t.Output()), env: func(k string) (string, bool) { v, ok := env[k]; return v, ok }}
	root := newRootCommand(g)
	for _, c := range root.Commands() {
		if c.Name() == "run" {
			root.RemoveCommand(c)
		}
	}
	o := &runOptions{}
	cmd := &cobra.Command{Use: "run", RunE: func(*cobra.Command, []string) error { return nil }}
	o.addFlags(cmd)
	normalizeFlags(cmd)
	root.AddCommand(cmd)
	root.SetArgs(append([]string{"run"}, args...))
	return g, o, root.Execute()
}

func TestPrecedence(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "dockchain", "config.toml")
	writeFile(t, file, `
home = "/from/file"
registry = "file:1"
api = "file:2"
bootstrap = ["/file/p2p/a", "/file/p2p/b"]
mdns = true
log_level = "error"
`)
	env := map[string]string{
		"XDG_CONFIG_HOME": dir, "DOCKCHAIN_API": "env:2", "DOCKCHAIN_BITTORRENT": "env:3",
		"DOCKCHAIN_TRACKER": "udp://a,udp://b", "DOCKCHAIN_REGISTRY": "",
	}
	g, o, err := resolved(t, env, "--bittorrent", "flag:3")
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]any{
		"home": g.home, "registry": o.node.Registry, "api": o.node.API, "bittorrent": o.node.BitTorrent,
		"bootstrap": o.node.Bootstrap, "tracker": o.node.Trackers, "mdns": o.node.MDNS, "level": o.logLevel.Level().String(),
	}
	want := map[string]any{
		"home": "/from/file", "registry": "file:1", "api": "env:2", "bittorrent": "flag:3",
		"bootstrap": []string{"/file/p2p/a", "/file/p2p/b"}, "tracker": []string{"udp://a", "udp://b"}, "mdns": true, "level": "ERROR",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}

func TestHome(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		env  map[string]string
		args []string
		want string
	}{
		"flag":         {map[string]string{"DOCKCHAIN_HOME": "/e"}, []string{"--home", "/f"}, "/f"},
		"environment":  {map[string]string{"DOCKCHAIN_HOME": "/e", "XDG_DATA_HOME": "/x"}, nil, "/e"},
		"xdg":          {map[string]string{"XDG_DATA_HOME": "/x", "HOME": "/h"}, nil, "/x/dockchain"},
		"xdg relative": {map[string]string{"XDG_DATA_HOME": "x", "HOME": "/h"}, nil, "/h/.local/share/dockchain"},
		"default":      {map[string]string{"HOME": "/h"}, nil, "/h/.local/share/dockchain"},
	} {
		g, _, err := resolved(t, tt.env, tt.args...)
		if err != nil || g.home != tt.want {
			t.Errorf("%s: home %q, err %v, want %q", name, g.home, err, tt.want)
		}
	}
}

func TestBadConfiguration(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		file string
		env  map[string]string
		want string
	}{
		"unknown key":   {"registry = \"x\"\nregistri = \"x\"\n", nil, "line 2: unknown key registri; the nearest is registry"},
		"unknown table": {"[node]\napi = \"x\"\n", nil, "unknown key node"},
		"wrong type":    {"mdns = \"perhaps\"\n", nil, "line 1: mdns: "},
		"twice":         {"keep_free = 1\n[storage]\nkeep_free = 2\n", nil, "is set twice"},
		"a table":       {"storage = 3\n", nil, "line 1: storage: want a table, [storage]"},
		"no unit":       {"[door]\nstall = 90\n", nil, "line 2: door.stall: 90: want a time with its unit"},
		"no number":     {"[door]\n\npage = \"many\"\n", nil, "line 3: door.page"},
		"for a flag":    {"[storage]\ngc_every = 3600\n", nil, "line 2: storage.gc_every"},
		"of seconds":    {"[[limits.schedule]]\nfrom = 08:00:01\n", nil, "line 2: limits.schedule[0].from: 08:00:01: want a time of day as HH:MM"},
		"in a list":     {"[[limits.schedule]]\n[[limits.schedule]]\nform = \"08:00\"\n", nil, "line 3: unknown key limits.schedule[1].form; the nearest is limits.schedule[1].from"},
		"RTF":           {"{\\rtf1 registry = 1}", nil, "plain text"},
		"no quotes":     {"mdns = true\nregistry = 127.0.0.1:5001\n", nil, "c.toml: line 2: a quote is missing"},
		"curly quotes":  {"\r\n\r\nupload_limit = “5MB”\r\n", nil, "c.toml: line 3: curly quotes"},
		"not UTF-8":     {"site = \"B\xfcro\"\n", nil, "c.toml: "},
		"by its flag":   {"\nstorage_quota = \"lots\"\n", nil, "line 2: storage.quota: "},
		"in a table":    {"[storage]\nqouta = 1\n", nil, "storage.qouta; the nearest is storage.quota"},
		"broken":        {"mdns = \n", nil, "line 1"},
		"bad in env":    {"", map[string]string{"DOCKCHAIN_MDNS": "perhaps"}, "DOCKCHAIN_MDNS"},
		"bad level":     {"log_level = \"loud\"\n", nil, "the configuration file: line 1: log_level"},
		"bad output":    {"output = \"xml\"\n", nil, "-o xml"},
	} {
		file := filepath.Join(t.TempDir(), "c.toml")
		writeFile(t, file, tt.file)
		_, _, err := resolved(t, tt.env, "--config", file)
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q in it", name, err, tt.want)
		}
	}
	if _, _, err := resolved(t, nil, "--config", filepath.Join(t.TempDir(), "none.toml")); err == nil {
		t.Error("a file that was named and is not there is no error")
	}
}

// Unambiguous variants of keys and values are accepted.
func TestLenientConfiguration(t *testing.T) {
	t.Parallel()
	upload := func(o *runOptions) any { return o.node.Bandwidth.Limits.Upload }
	quota := func(o *runOptions) any { return o.node.Storage.Quota }
	hosts := func(o *runOptions) any { return strings.Join(o.node.RegistryHosts, " ") }
	for text, tt := range map[string]struct {
		read func(*runOptions) any
		want any
	}{
		`upload_limit = "5MB"`:                       {upload, int64(5e6)},
		`upload-limit = "5MB"`:                       {upload, int64(5e6)},
		`DOCKCHAIN_UPLOAD_LIMIT = "5MB"`:             {upload, int64(5e6)},
		`upload_limit = 5000000`:                     {upload, int64(5e6)},
		`upload_limit = 5e6`:                         {upload, int64(5e6)},
		"[storage]\nupload_limit = 5000000":          {upload, int64(5e6)},
		`storage_quota = "50GB"`:                     {quota, int64(50e9)},
		"[storage]\nquota = 50000000000":             {quota, int64(50e9)},
		"[Storage]\nstorage-quota = '50GB'":          {quota, int64(50e9)},
		"keep_free = 0\n[storage]\nquota = \"50GB\"": {quota, int64(50e9)},
		`registry_host = "hub.example"`:              {hosts, "hub.example"},
		`registry_host = ["a.example", "b.example"]`: {hosts, "a.example b.example"},
		`lan_limited = "true"`:                       {func(o *runOptions) any { return o.node.Bandwidth.Limits.LimitLAN }, true},
		`mdns = 0`:                                   {func(o *runOptions) any { return o.node.MDNS }, false},
		"[storage]\nkeep_seeders = \"3\"":            {func(o *runOptions) any { return o.node.Storage.KeepSeeders }, 3},
	} {
		file := filepath.Join(t.TempDir(), "c.toml")
		writeFile(t, file, text)
		_, o, err := resolved(t, nil, "--config", file)
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got := tt.read(o); got != tt.want {
			t.Errorf("%s: read as %v", text, got)
		}
	}
	c, err := decodeConfig(`
[[limits.schedule]]
from = 08:00:00
to = 18:00:00
upload = 1000000
class = "lan=0"
[limits]
peers = 200.0
[door]
upload-bytes = "1GB"
stall = "90s"
[upstream]
insecure = "hub.example:5000"
instead = { "docker.io" = "hub.example/proxy" }
login = "no"
[notifications.endpoints]
name = "ci"
url = "https://ci.example"
headers = { X-From = "a, b" }
`)
	if err != nil {
		t.Fatal(err)
	}
	got := []any{c.Limits.Schedule, c.Limits.Peers, c.Door.UploadBytes, c.Door.Stall.Duration, c.Upstream.Insecure, c.Upstream.Instead, *c.Upstream.Login, c.Notifications.Endpoints[0].Headers}
	want := []any{
		[]windowConfig{{From: "08:00", To: "18:00", Upload: "1000000", Class: []string{"lan=0"}}}, 200, int64(1e9), 90 * time.Second,
		[]string{"hub.example:5000"}, map[string]string{"docker.io": "hub.example/proxy"}, false, map[string][]string{"X-From": {"a, b"}},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got\n%s", d)
	}
}

func FuzzConfig(f *testing.F) {
	f.Add("upload_limit = “5MB”\nhome: C:\\x\n[limits]\n[[limits.schedule]]\nfrom = 08:00:00\n")
	f.Add("registry = \"127.0.0.1:0\"\nbootstrap = [\"a\"]\nmdns = true\n")
	f.Add("[table]\nx = 1\n")
	f.Add("mdns = 1979-05-27T07:32:00Z")
	f.Fuzz(func(t *testing.T, text string) {
		file := filepath.Join(t.TempDir(), "c.toml")
		writeFile(t, file, text)
		g := &global{env: noEnv, config: file}
		if c, err := g.readConfig(true); err == nil && c.values == nil {
			t.Error("no values and no error")
		}
	})
}

// The help topic lists every setting, in its three spellings.
func TestEnvironmentTopicIsComplete(t *testing.T) {
	t.Parallel()
	topic := newEnvironmentTopic().Long
	for _, k := range keysWithFlags() {
		for _, word := range []string{"--" + k.flagName() + " ", k.envVar() + " ", k.path[len(k.path)-1] + " = "} {
			if !strings.Contains(topic, word) {
				t.Errorf("help environment does not tell %q", word)
			}
		}
	}
}

func keysWithFlags() configKeys {
	return slices.DeleteFunc(newConfigKeys(), func(k configKey) bool { return k.flag == nil })
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
