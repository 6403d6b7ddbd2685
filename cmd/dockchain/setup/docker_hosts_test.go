package setup

import (
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/tomlfile"
)

const (
	withContainerd = `{"features": {"containerd-snapshotter": true}}`
	dockerHub      = "etc/docker/certs.d/docker.io/hosts.toml"
	dockerQuay     = "etc/docker/certs.d/quay.io/hosts.toml"
)

// With the containerd image store, Docker uses the node for all registries. Its existing mirrors are copied into
// hosts.toml, which overrides daemon.json.
func TestDockerForAllRegistries(t *testing.T) {
	t.Parallel()
	const ours = "http://127.0.0.1:5000"
	for name, c := range map[string]struct {
		files map[string]string
		host  string
		hosts []string
		says  map[string]any // above the hosts
		also  map[string]any // of the last host
	}{
		"nothing else": {map[string]string{daemonJSON: withContainerd}, "quay.io", []string{ours}, map[string]any{}, nil},
		"a mirror": {
			map[string]string{daemonJSON: `{"features": {"containerd-snapshotter": true}, "registry-mirrors": ["http://127.0.0.1:5005", "https://m.example/hub/"], "insecure-registries": ["m.example"]}`},
			"docker.io", []string{ours, "https://m.example/hub"}, map[string]any{}, map[string]any{"capabilities": []any{"pull", "resolve"}, "skip_verify": true},
		},
		"a mirror of a flag": {
			map[string]string{daemonJSON: withContainerd, "lib/systemd/system/docker.service": "[Service]\nExecStart=/usr/bin/dockerd --registry-mirror=https://m.example\n"},
			"docker.io", []string{ours, "https://m.example"}, map[string]any{}, nil,
		},
		"plain HTTP": {
			map[string]string{daemonJSON: `{"features": {"containerd-snapshotter": true}, "insecure-registries": ["10.0.0.0/8"]}`},
			"10.1.2.3:5000", []string{ours}, map[string]any{"server": "http://10.1.2.3:5000", "skip_verify": true}, nil,
		},
		"a certificate": {
			map[string]string{daemonJSON: withContainerd, "etc/docker/certs.d/registry.lan/ca.crt": ""},
			"registry.lan", []string{ours}, map[string]any{"ca": []any{"ca.crt"}}, nil,
		},
		"a mirror in the file": {
			map[string]string{daemonJSON: `{"features": {"containerd-snapshotter": true}, "registry-mirrors": ["https://m.example"]}`, dockerHub: "[host.'https://b.corp']\n"},
			"docker.io", []string{ours, "https://b.corp"}, map[string]any{}, nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := lay(t, c.files)
			before := tree(t, root)
			o := options(root)
			o.Hosts = []string{c.host}
			p := apply(t, "docker", o)
			p.Files = slices.DeleteFunc(p.Files, func(f File) bool { return isPassedOn(f.Path) })
			if p.Next != nextHosts || len(p.Files) != 1 {
				t.Errorf("%+v", p)
			}
			if again := apply(t, "docker", o); again.Files[0].Action != Keep {
				t.Errorf("once more: %s", again.Files[0].Action)
			}
			text := read(t, filepath.Join(root, "etc/docker/certs.d", c.host, hostsTOML))
			doc, err := parseTOML([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			outline, err := tomlfile.ParseOutline([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			hosts, _ := doc["host"].(map[string]any)
			got := hostsInOrder(outline, hosts)
			if d := cmp.Diff(c.hosts, got); d != "" {
				t.Fatalf("%s\n%s", d, text)
			}
			if c.also != nil {
				if d := cmp.Diff(c.also, hosts[got[len(got)-1]]); d != "" {
					t.Error(d)
				}
			}
			delete(doc, "host")
			if d := cmp.Diff(c.says, doc); d != "" {
				t.Error(d)
			}
			undo(t, "docker", root)
			if d := cmp.Diff(before, tree(t, root)); d != "" {
				t.Error(d)
			}
		})
	}
}

// Repeating the setup after switching image stores removes the old store's settings.
func TestDockerChangesItsStore(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{daemonJSON: "{}"})
	apply(t, "docker", options(root))
	path := filepath.Join(root, daemonJSON)
	write(t, path, strings.Replace(read(t, path), "{", `{"features": {"containerd-snapshotter": true},`, 1))
	p := apply(t, "docker", options(root))
	if text := read(t, path); strings.Contains(text, mirrorsKey) || !strings.Contains(p.Next, "reload docker") {
		t.Errorf("%s; then %s", text, p.Next)
	}
	if s := Stands(Options{Root: root}); len(s) != 1 || s[0].Node != "127.0.0.1:5000" || !slices.Equal(s[0].Hosts, options("").Hosts) {
		t.Errorf("stands as %+v", s)
	}
	write(t, path, `{"storage-driver": "overlay2"}`)
	apply(t, "docker", options(root))
	if exists(root, dockerQuay) || !strings.Contains(read(t, path), mirrorsKey) {
		t.Errorf("%v", tree(t, root))
	}
}

// With --strict the node is the only source, pushes keep their destination, and undo restores the files.
func TestDockerStrict(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{
		daemonJSON: `{"features": {"containerd-snapshotter": true}, "insecure-registries": ["registry.lan"]}`,
		dockerQuay: "[host.'https://b.corp']\n",
	})
	before := tree(t, root)
	o := strictly(root)
	o.Hosts = append(o.Hosts, "registry.lan")
	apply(t, "docker", o)
	for name, push := range map[string]string{
		"_default": "", "quay.io": "https://b.corp", "docker.io": "https://registry-1.docker.io", "registry.lan": "https://registry.lan",
		"localhost:5000": "http://127.0.0.1:5000", "127.0.0.1:5000": "http://127.0.0.1:5000",
	} {
		doc, err := parseTOML([]byte(read(t, filepath.Join(root, "etc/docker/certs.d", name, hostsTOML))))
		if err != nil {
			t.Fatal(err)
		}
		pushes := ""
		for url, settings := range doc["host"].(map[string]any) {
			can := stringList(lookup(settings, "capabilities"))
			if !strings.HasPrefix(url, "http://127.0.0.1:5000") {
				t.Errorf("%s: %s gives images too", name, url)
			}
			if slices.Contains(can, "push") {
				pushes = url
			}
			if registry, ok := lookup(settings, "header", "dockchain-push").(string); ok {
				pushes = registry
			}
		}
		if pushes != push {
			t.Errorf("%s: pushes go to %q, want %q", name, pushes, push)
		}
	}
	if s := Stands(Options{Root: root}); len(s) != 1 || !s[0].Strict {
		t.Errorf("stands as %+v", s)
	}
	undo(t, "docker", root)
	if d := cmp.Diff(before, tree(t, root)); d != "" {
		t.Error(d)
	}
}

// For a stopped Engine, the image store is predicted from its settings and data root.
func TestStoreOfDocker(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files   map[string]string
		version string
		want    bool
	}{
		"new":             {nil, "29.0.0", true},
		"old":             {nil, "28.5.2", false},
		"not known":       {nil, "", false},
		"was used":        {map[string]string{"var/lib/docker/rootfs/overlayfs/x": ""}, "", true},
		"chosen":          {map[string]string{daemonJSON: withContainerd, "var/lib/docker/overlay2/x": ""}, "27.1.1", true},
		"not wanted":      {map[string]string{daemonJSON: `{"features": {"containerd-snapshotter": false}}`}, "29.0.0", false},
		"updated":         {map[string]string{"var/lib/docker/overlay2/x": ""}, "29.1.0", false},
		"updated, moved":  {map[string]string{daemonJSON: `{"data-root": "/srv/docker"}`, "srv/docker/btrfs/x": ""}, "29.1.0", false},
		"a driver":        {map[string]string{daemonJSON: `{"storage-driver": "overlay2"}`}, "29.1.0", false},
		"a snapshotter":   {map[string]string{daemonJSON: `{"storage-driver": "overlayfs"}`}, "29.1.0", true},
		"remapped users":  {map[string]string{daemonJSON: `{"userns-remap": "default"}`}, "29.1.0", false},
		"a driver's flag": {map[string]string{"lib/systemd/system/docker.service": "[Service]\nExecStart=/usr/bin/dockerd -s overlay2\n"}, "29.1.0", false},
	} {
		all, err := findDockerds(Options{Root: lay(t, c.files)})
		if err != nil {
			t.Fatal(err)
		}
		if err := all[0].readSettings(record{}); err != nil || all[0].willReadHosts(c.version) != c.want {
			t.Errorf("%s: want %v, %v", name, c.want, err)
		}
	}
}

// The store reported by a running Engine overrides the prediction.
func TestEngineTellsItsStore(t *testing.T) {
	t.Parallel()
	socket := filepath.Join(t.TempDir(), "docker.sock")
	ln, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	srv := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/info" {
			t.Errorf("asked for %s", r.URL)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"ServerVersion": "29.5.1", "DriverStatus": [][]string{{"driver-type", "io.containerd.snapshotter.v1"}}})
	})}
	ended := make(chan error, 1)
	go func() { ended <- srv.Serve(ln) }()
	t.Cleanup(func() { _ = srv.Close(); <-ended })
	home := t.TempDir()
	o := options("/")
	o.User = &User{Home: home, Config: filepath.Join(home, ".config")}
	o.Look = func(string) (string, error) { return "", errors.New("none") }
	for address, want := range map[string]string{"unix://" + socket: "docker.io/hosts.toml", "unix://" + socket + ".gone": "daemon.json"} {
		o.engine = address
		p, err := For("docker", o)
		if err != nil || !strings.HasSuffix(p.Files[0].Path, want) {
			t.Errorf("%s: %+v, %v", address, p.Files, err)
		}
		if told := strings.Contains(strings.Join(p.Notes, "\n"), "10.0.2.2"); told != (want == "daemon.json") {
			t.Errorf("%s: notes %q", address, p.Notes)
		}
	}
}

func TestDefaultKeepsInsecureRegistries(t *testing.T) {
	t.Parallel()
	for insecure, want := range map[string]string{
		"lan:5000": "quay.io _default lan:5000", "http://quay.io": "quay.io _default", "10.0.0.0/8": "quay.io",
	} {
		o := Options{Hosts: []string{"quay.io", defaultHostDir}}
		got := dockerSettings{Insecure: []string{insecure}}.keepingInsecure(&Plan{}, o).Hosts
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", insecure, got, want)
		}
	}
}
