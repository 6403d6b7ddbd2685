package setup

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/pushredirect"
)

// Pushes keep their destination and certificates, and the node is the only host.
func TestStrictPushHost(t *testing.T) {
	t.Parallel()
	const file, node = "etc/containerd/certs.d/quay.io/hosts.toml", "http://127.0.0.1:5000"
	for _, tt := range []struct{ before, registry, path, ca string }{
		{"", "https://quay.io", "/v2", ""},
		{"server = 'b.example/base'\nca = 'b.crt'", "https://b.example", "/base/v2", "b.crt"},
		{"[host.'https://quay.io']\nca = '/q.crt'", "https://quay.io", "/v2", "/q.crt"},
		{"[host.'https://m.example']\ncapabilities = ['pull']\nca = 'm.crt'", "https://quay.io", "/v2", ""},
		{"[host.'http://b.example/v2/quay']\noverride_path = true", "http://b.example", "/v2/quay", ""},
		{"ca = 'q.crt'\n[host.'" + node + "']\nca = 'node.crt'", "https://quay.io", "/v2", "q.crt node.crt"},
	} {
		root := lay(t, map[string]string{file: tt.before})
		if p := apply(t, "containerd", strictly(root)); !strings.Contains(strings.Join(p.Notes, ""), "running node") {
			t.Errorf("notes: %q", p.Notes)
		}
		text := read(t, filepath.Join(root, file))
		doc, err := parseTOML([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		push := lookup(doc, "host", node+pushredirect.Prefix+tt.path)
		if len(doc["host"].(map[string]any)) != 2 || lookup(push, "header", pushredirect.Header) != tt.registry ||
			strings.Join(stringList(lookup(push, "ca")), " ") != tt.ca {
			t.Errorf("%q became:\n%s", tt.before, text)
		}
	}
}

func TestStrictPushLimits(t *testing.T) {
	t.Parallel()
	for before, want := range map[string]string{
		"ca = 'q.crt'":                   "fall back to plain HTTP",
		"header = {authorization = 'x'}": "log in to push",
	} {
		root := lay(t, map[string]string{"etc/containerd/certs.d/quay.io/hosts.toml": before})
		if p := apply(t, "containerd", strictly(root)); !strings.Contains(strings.Join(p.Notes, ""), want) {
			t.Errorf("%s: notes %q lack %q", before, p.Notes, want)
		}
	}
}
