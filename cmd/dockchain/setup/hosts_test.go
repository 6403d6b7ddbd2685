package setup

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/internal/tomlfile"
)

// A registry's existing settings stay in effect after the node is added as first host.
func TestHostsKeepSettings(t *testing.T) {
	t.Parallel()
	const certs, ours = "etc/containerd/certs.d/", "http://127.0.0.1:5000"
	company := "server = 'https://all.corp'\nca = 'corp.pem'\n[host.'https://b.corp']\noverride_path = true\nclient = [['/c.cert', 'c.key']]\n[host.'https://b.corp'.header]\nx-team = 'a'\n[host.'https://a.corp']\n"
	for name, c := range map[string]struct {
		host  string
		files map[string]string
		at    string // the folder of the hosts.toml that counts
		hosts []string
		says  map[string]any // above the hosts
	}{
		"nothing":         {"quay.io", nil, certs + "quay.io", []string{ours}, map[string]any{}},
		"a certificate":   {"registry.lan", map[string]string{certs + "registry.lan/ca.crt": ""}, certs + "registry.lan", []string{ours}, map[string]any{"ca": []any{"ca.crt"}}},
		"a client's":      {"registry.lan", map[string]string{certs + "registry.lan/me.cert": "", certs + "registry.lan/me.key": ""}, certs + "registry.lan", []string{ours}, map[string]any{"client": []any{[]any{"me.cert", "me.key"}}}},
		"a port":          {"registry.lan:5000", map[string]string{certs + "registry.lan_5000_/ca.crt": ""}, certs + "registry.lan_5000_", []string{ours}, map[string]any{"ca": []any{"ca.crt"}}},
		"Docker's":        {"registry.lan", map[string]string{"etc/docker/certs.d/registry.lan/ca.crt": ""}, certs + "registry.lan", []string{ours}, map[string]any{"ca": []any{"../../../docker/certs.d/registry.lan/ca.crt"}}},
		"one for all":     {"quay.io", map[string]string{certs + "_default/hosts.toml": company}, certs + "quay.io", []string{ours, "https://b.corp", "https://a.corp"}, map[string]any{"server": "https://all.corp", "ca": "../_default/corp.pem"}},
		"not for its own": {"quay.io", map[string]string{certs + "_default/hosts.toml": company, certs + "quay.io/ca.crt": ""}, certs + "quay.io", []string{ours}, map[string]any{"ca": []any{"ca.crt"}}},
		"hosts":           {"quay.io", map[string]string{certs + "quay.io/hosts.toml": "# mine\n" + company, certs + "quay.io/ca.crt": ""}, certs + "quay.io", []string{ours, "https://b.corp", "https://a.corp"}, map[string]any{"server": "https://all.corp", "ca": "corp.pem"}},
		"a server alone":  {"quay.io", map[string]string{certs + "quay.io/hosts.toml": "server = 'https://x'"}, certs + "quay.io", []string{ours}, map[string]any{"server": "https://x"}},
		"a second folder": {"quay.io", map[string]string{
			mainConfig: "version = 2\n[" + v2 + ".registry]\nconfig_path = '/a:/b'\n", "b/quay.io/hosts.toml": "[host.'https://b.corp']\n",
		}, "b/quay.io", []string{ours, "https://b.corp"}, map[string]any{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := lay(t, c.files)
			before := tree(t, root)
			o := options(root)
			o.Hosts = []string{c.host}
			apply(t, "containerd", o)
			for _, f := range apply(t, "containerd", o).Files { // as it is, with what we wrote in sight
				if f.Action != Keep {
					t.Errorf("once more: %s %s", f.Action, f.Path)
				}
			}
			text := read(t, filepath.Join(root, c.at, "hosts.toml"))
			doc, err := parseTOML([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			outline, err := tomlfile.ParseOutline([]byte(text))
			if err != nil {
				t.Fatal(err)
			}
			hosts, _ := doc["host"].(map[string]any)
			if got := hostsInOrder(outline, hosts); !slices.Equal(got, c.hosts) {
				t.Errorf("hosts %q in %s", got, text)
			}
			if b, ok := hosts["https://b.corp"].(map[string]any); ok && strings.Contains(c.files[certs+"_default/hosts.toml"], "b.corp") {
				want := map[string]any{"override_path": true, "client": []any{[]any{"/c.cert", "../_default/c.key"}}, "header": map[string]any{"x-team": "a"}}
				if d := cmp.Diff(want, b); d != "" {
					t.Error(d)
				}
			}
			delete(doc, "host")
			if d := cmp.Diff(c.says, doc); d != "" {
				t.Error(d)
			}
			undo(t, "containerd", root)
			if d := cmp.Diff(before, tree(t, root)); d != "" {
				t.Error(d)
			}
		})
	}
}
