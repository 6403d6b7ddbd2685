package setup

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api/podcheck/podchecktest"
)

const (
	configFile    = "etc/containerd/config.toml"
	registryTable = `plugins."io.containerd.grpc.v1.cri".registry`
)

// registryConfig returns a config.toml of version 2. In text, R stands for the registry's table.
func registryConfig(text string) map[string]string {
	return map[string]string{
		configFile:                 "version = 2\n" + strings.ReplaceAll(text, "[R", "["+registryTable),
		"etc/docker/certs.d/.keep": "",
	}
}

func TestFixFitsTheFile(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		files          map[string]string
		registry, want string // what the registry's route must contain afterwards
	}{
		"no file":       {},
		"kind":          {files: registryConfig("")},
		"not restarted": {files: registryConfig("[R]\nconfig_path = '/etc/containerd/certs.d'")},
		"EKS":           {files: registryConfig("[R]\nconfig_path = '/etc/containerd/certs.d:/etc/docker/certs.d'")},
		"GKE": {
			registryConfig("[R.mirrors.'docker.io']\nendpoint = ['https://u:secret@z.example', 'a.example/v2/hub']"),
			"docker.io", "https://z.example https://a.example/v2/hub",
		},
		"all registries, certificates": {
			registryConfig("[R.mirrors.'*']\nendpoint = ['m.example']\n[R.configs.'r.example'.tls]\nca_file = '/ca'"),
			"r.example", "https://m.example https://r.example[/ca]",
		},
		"import": {map[string]string{
			configFile:                     "version = 2\nimports = ['conf.d/*.toml']",
			"etc/containerd/conf.d/a.toml": "[" + registryTable + ".mirrors.'quay.io']\nendpoint = ['m.example']",
		}, "quay.io", "https://m.example"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newHostsDir(t, c.files)
			mirror(t, d)
			found := d.Inspect()
			if found.Problems != nil || strings.Contains(found.Fix, "secret") {
				t.Errorf("%+v", found)
			}
			podchecktest.Apply(t, d.Root, found.Fix)
			mirror(t, d)
			config, err := d.criConfig()
			must(t, err)
			if _, setting := config.conflictingSetting(); setting != "" || d.Inspect().Fix != restartContainerd {
				t.Errorf("after %q, %q is left, and the fix is %q", found.Fix, setting, d.Inspect().Fix)
			}
			got := route(t, d, cmp.Or(c.registry, "ghcr.io"))
			if !strings.HasPrefix(got, "node[") || !strings.Contains(got, c.want) {
				t.Errorf("containerd asks %s, want the node and %s", got, c.want)
			}
		})
	}
}

func TestInspectLogins(t *testing.T) {
	t.Parallel()
	d := newHostsDir(t, registryConfig(`[R]
auths.'https://old.example'.identitytoken = 'token'
configs.'registry-1.docker.io'.auth = {username = 'a', password = 'b', auth = ''}
configs.'lan:5000'.auth.auth = 'YTpi'
configs.'excepted.example'.auth.auth = 'YTpi'
configs.'empty.example'.auth.username = ''`))
	d.Except = []string{"excepted.example"}
	const want = "map[docker.io:map[auth:YTpi] lan:5000:map[auth:YTpi] old.example:map[identitytoken:token]]"
	if got := fmt.Sprint(d.Inspect().Logins); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestUnknownKey(t *testing.T) {
	t.Parallel()
	for _, strict := range []bool{false, true} {
		d := newHostsDir(t, map[string]string{
			certsD + "quay.io/hosts.toml":           "[host.'https://m.example']\nalias = 'x'\n",
			"etc/docker/certs.d/ghcr.io/hosts.toml": "alias = 'x'\n",
			certsD + "docker.io/hosts.toml":         "[host.'https://m.example'.rewrite]\na = 'b'\n",
		})
		d.Strict = strict
		before := tree(t, d.Root)
		for range 2 {
			mirror(t, d)
		}
		for registry, want := range map[string]bool{"quay.io": strict, "ghcr.io": strict, "docker.io": true, "a.io": true} {
			if got := route(t, d, registry); strings.Contains(got, "node[") != want {
				t.Errorf("strict %v: %s is pulled from %s", strict, registry, got)
			}
		}
		files, err := d.Export()
		if text := fmt.Sprintf("%s", files); err != nil || !strings.Contains(text, "alias") || !strings.Contains(text, "rewrite") {
			t.Errorf("the node gets %s, %v", text, err)
		}
		if p := d.Inspect().Problems; len(p) != 2 || !strings.Contains(p[1].Text, "quay.io") {
			t.Errorf("strict %v: problems %v", strict, p)
		}
		checkRestored(t, d, before)
	}
}

func TestSetupLeavesRewrittenRegistry(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{certsD + "quay.io/hosts.toml": "[host.'https://m.example'.rewrite]\na = 'b'\n"})
	d, o := hostDirs{read: []string{filepath.Join(root, certsD)}}, Options{Root: root, Registry: "127.0.0.1:5000"}
	var p Plan
	if err := d.edit(&p, "quay.io", o, record{}); err != nil || p.Files != nil || len(p.Notes) != 1 {
		t.Errorf("%+v, %v", p, err)
	}
	if err := d.planStrict(&p, o, record{}); !strings.Contains(fmt.Sprint(err), `"rewrite"`) {
		t.Errorf("strict: %v", err)
	}
}
