package setup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func around(home string) Surroundings {
	return Surroundings{UID: 1000, User: User{Home: home, Config: filepath.Join(home, ".config")}, Runtime: "/run/user/1000"}
}

// The Engine that the docker CLI uses determines which daemon.json is written, if any.
func TestEngineOfDocker(t *testing.T) {
	t.Parallel()
	for host, want := range map[string]string{
		"":                                             "machine",
		"unix:///var/run/docker.sock":                  "machine",
		"tcp://127.0.0.1:2375":                         "machine",
		"tcp://localhost:2375":                         "machine",
		"unix:///run/user/1000/docker.sock":            "user",
		"unix:///run/user/1001/docker.sock":            "as that user",
		"tcp://build.example:2376":                     "build.example",
		"ssh://me@build.example":                       "build.example",
		"npipe:////./pipe/docker_engine":               "Docker Desktop",
		"unix:///home/me/.docker/desktop/docker.sock":  "Docker Desktop",
		"unix:///Users/me/.colima/default/docker.sock": "http://host.lima.internal:5005",
		"unix:///Users/me/.rd/docker.sock":             "Rancher Desktop",
		"unix:///run/user/1000/podman/podman.sock":     "dockchain setup podman",
	} {
		s := around(t.TempDir())
		s.Docker, s.DockerSays = host, "docker context mine"
		o, err := s.Choose("docker", Options{Root: "/"})
		switch want {
		case "machine", "user":
			if err != nil || (o.User != nil) != (want == "user") {
				t.Errorf("%q: %+v, %v", host, o.User, err)
			}
		default:
			if !errors.Is(err, ErrElsewhere) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), s.DockerSays) {
				t.Errorf("%q: %v", host, err)
			}
		}
	}
}

// On macOS and WSL, the default socket is a symlink to a VM's socket.
func TestUsualSocketOfDesktop(t *testing.T) {
	t.Parallel()
	home := lay(t, map[string]string{".orbstack/run/docker.sock": ""})
	link := filepath.Join(home, "docker.sock")
	if err := os.Symlink(".orbstack/run/docker.sock", link); err != nil {
		t.Fatal(err)
	}
	s := around(home)
	s.Docker = "unix://" + link
	if _, err := s.Choose("docker", Options{Root: "/"}); !errors.Is(err, ErrElsewhere) || !strings.Contains(err.Error(), "OrbStack") {
		t.Error(err)
	}
}

// Rootless clients are set up in per-user files, and undo needs no root.
func TestRootlessFiles(t *testing.T) {
	t.Parallel()
	for client, files := range map[string][]string{
		"docker":     {".config/docker/daemon.json"},
		"containerd": {".config/containerd/certs.d/localhost:5000/hosts.toml", ".config/containerd/certs.d/docker.io/hosts.toml", ".config/containerd/certs.d/quay.io/hosts.toml"},
		"podman":     {".config/containers/registries.conf.d/50-dockchain.conf"},
	} {
		home := lay(t, map[string]string{".config/containerd/config.toml": ""})
		before := tree(t, home)
		s := around(home)
		s.Docker = "unix:///run/user/1000/docker.sock"
		o, err := s.Choose(client, options("/"))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range apply(t, client, o).Files {
			rel, _ := filepath.Rel(home, f.Path)
			got = append(got, rel)
		}
		if d := cmp.Diff(files, got); d != "" {
			t.Errorf("%s: %s", client, d)
		}
		want := Standing{Client: client, Node: "127.0.0.1:5000", User: true}
		switch client {
		case "docker":
			want.Node = "127.0.0.1:5005"
		case "podman":
			want.Node, want.Hosts = "localhost:5000", options("/").Hosts
		}
		if d := cmp.Diff([]Standing{want}, Stands(s.Both(options("/"))[0])); d != "" {
			t.Errorf("%s: %s", client, d)
		}
		p, err := UndoAt(client, s.Both(options("/"))[0])
		if err == nil {
			err = p.Apply()
		}
		if d := cmp.Diff(before, tree(t, home)); err != nil || d != "" {
			t.Errorf("%s: %v: %s", client, err, d)
		}
	}
	// Below another root the user's home is there too.
	o, err := around("/home/me").Choose("podman", options("/mnt"))
	if u := around("/home/me").underRoot("/mnt"); err != nil || o.User != nil || u.Config != "/mnt/home/me/.config" {
		t.Errorf("%+v, %+v, %v", o, u, err)
	}
}
