package setup

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

type allHostsCase struct {
	client string
	files  map[string]string
	want   string // the folders that get the node, besides those of docker.io, quay.io and the node
	says   string // in a planned file or a note
}

func allHostsCases() map[string]allHostsCase {
	type files = map[string]string
	const (
		docker   = "etc/docker/certs.d/"
		own      = certsD + "own.lan/hosts.toml"
		fallback = certsD + "_default/hosts.toml"
		alias    = "server = 'https://other.lan'\n"
		header   = "[header]\nx-key = 'secret'\n"
		twoDirs  = "version = 2\n[" + v2 + ".registry]\nconfig_path = '/etc/containerd/certs.d:/etc/more'\n"
	)
	store := func(insecure string) string {
		return `{"features": {"containerd-snapshotter": true}, "insecure-registries": [` + insecure + `]}`
	}
	return map[string]allHostsCase{
		"fresh":          {"containerd", nil, "_default", ""},
		"own CA":         {"containerd", files{certsD + "lan_5000_/ca.crt": ""}, "lan_5000_ _default", "ca.crt"},
		"plain HTTP":     {"containerd", files{own: "server = 'http://own.lan'\n"}, "own.lan _default", "http://own"},
		"alias":          {"containerd", files{own: alias}, "own.lan _default", "aliases"},
		"broken file":    {"containerd", files{own: "["}, "_default", "own.lan is pulled without"},
		"own default":    {"containerd", files{fallback: "[host.'m.lan']\n"}, "_default", "m.lan"},
		"default server": {"containerd", files{fallback: alias}, "_default", "aliases"},
		"header":         {"containerd", files{own: header}, "_default", "own.lan is pulled without"},
		"key":            {"containerd", files{own: "client = 'a.pem'"}, "_default", "its client certificate"},
		"nerdctl's CA":   {"containerd", files{docker + "own.lan/ca.crt": ""}, "own.lan _default", "docker/certs.d"},
		"would hide":     {"containerd", files{docker + "own.lan/hosts.toml": header}, "", "would hide"},
		"second directory": {
			"containerd", files{"etc/containerd/config.toml": twoDirs, "etc/more/own.lan/ca.crt": ""},
			"own.lan _default", "more/own.lan/ca.crt",
		},
		"docker": {"docker", files{daemonJSON: store(""), docker + "lan:1/ca.crt": ""}, "lan:1 _default", "ca.crt"},
		"insecure": {
			"docker", files{daemonJSON: store(`"http://lan:1/"`)}, "lan:1 localhost 127.0.0.1 _default", "skip_verify",
		},
		"range": {"docker", files{daemonJSON: store(`"10.0.0.0/8"`)}, "", "has the range"},
		"k3s":   {"containerd", files{"etc/rancher/k3s/config.yaml": ""}, "", `"*":`},
		"loopback name": {
			"docker", files{daemonJSON: store(`"a.dev:1"`), "etc/hosts": "127.0.0.1 localhost a.dev b.dev"},
			"", "b.dev in",
		},
		"loopback name without a dot": {
			"docker", files{daemonJSON: store(`"a:1"`), "etc/hosts": "127.0.0.2 myreg"}, "", "myreg in",
		},
		"the machine's name": {
			"docker",
			files{daemonJSON: store(`"a:1"`), "etc/hostname": "pc\n", "etc/hosts": "127.0.1.1 pc.lan pc\n::1 ip6-loopback"},
			"a:1 localhost 127.0.0.1 _default", "",
		},
		"k3s, own settings": {
			"containerd", files{"etc/rancher/k3s/registries.yaml": "configs:\n  own.lan: {}\n"}, "", `"own.lan":`,
		},
		"k3s without fallback": {
			"containerd", files{"etc/rancher/k3s/config.yaml": "disable-default-registry-endpoint: true"}, "", "--host",
		},
	}
}

// A setup for all registries replaces one for some, can be repeated, and is undone exactly.
func TestAllHosts(t *testing.T) {
	t.Parallel()
	for name, c := range allHostsCases() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := options(lay(t, c.files))
			before := tree(t, o.Root)
			apply(t, c.client, o)
			o.AllHosts = true
			p := apply(t, c.client, o)
			var folders []string
			text := strings.Join(p.Notes, "\n")
			for _, f := range p.Files {
				text += f.Content
				folder := filepath.Base(filepath.Dir(f.Path))
				isNamed := slices.Contains(o.Hosts, folder) || folder == localName(o.Registry)
				if filepath.Base(f.Path) == hostsTOML && strings.Contains(f.Content, o.Registry) && !isNamed {
					folders = append(folders, folder)
				}
			}
			if got := strings.Join(folders, " "); got != c.want || !strings.Contains(text, c.says) {
				t.Errorf("got %q, want %q and %q in\n%s", got, c.want, c.says, text)
			}
			for _, f := range apply(t, c.client, o).Files {
				if f.Action != Keep {
					t.Errorf("the second run would %s %s", f.Action, f.Path)
				}
			}
			undo(t, c.client, o.Root)
			if diff := cmp.Diff(before, tree(t, o.Root)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestAllHostsEditsLinkedFolderOnce(t *testing.T) {
	t.Parallel()
	o := options(lay(t, map[string]string{certsD + "b.lan/ca.crt": ""}))
	must(t, os.Symlink("b.lan", filepath.Join(o.Root, certsD, "a.lan")))
	o.AllHosts = true
	apply(t, "containerd", o)
	undo(t, "containerd", o.Root)
}

func TestAllHostsChangesNothingElse(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		client string
		strict bool
	}{{"containerd", true}, {"podman", true}, {"podman", false}, {"buildkit", false}, {"docker", false}} {
		o := options(t.TempDir())
		o.Strict = c.strict
		apply(t, c.client, o)
		before := tree(t, o.Root)
		o.AllHosts = true
		apply(t, c.client, o)
		if diff := cmp.Diff(before, tree(t, o.Root)); diff != "" {
			t.Errorf("%v: %s", c, diff)
		}
	}
}
