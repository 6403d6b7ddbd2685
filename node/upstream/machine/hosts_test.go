package machine

import (
	"net/http"
	"net/url"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

const allKeys = `
server = "server.example/cache/"
ca = "ca.pem"

[host."http://z.example:5000"]
capabilities = ["PULL"]
skip_verify = true
dial_timeout = "200ms"

[host."http://z.example:5000".header]
x-one = "1"
x-two = ["1", "2"]

[host."https://a.example/v2/hub"]
override_path = true
client = ["both.pem", ["a.cert", "a.key"]]

[host."http://m.example/v2"]
capabilities = ["push"]
`

func TestParseHosts(t *testing.T) {
	t.Parallel()
	want := []Host{{
		URL:         &url.URL{Scheme: "http", Host: "z.example:5000", Path: "/v2"},
		TryTLS:      true,
		Pull:        true,
		Header:      http.Header{"X-One": {"1"}, "X-Two": {"1", "2"}},
		DialTimeout: 200 * time.Millisecond,
		TLS:         TLS{SkipVerify: true},
	}, {
		URL:     &url.URL{Scheme: "https", Host: "a.example", Path: "/v2/hub"},
		Pull:    true,
		Resolve: true,
		TLS:     TLS{Clients: []KeyPair{{"both.pem", "both.pem"}, {"a.cert", "a.key"}}},
	}, {
		URL: &url.URL{Scheme: "http", Host: "m.example", Path: "/v2"},
	}, {
		URL:     &url.URL{Scheme: "https", Host: "server.example", Path: "/cache/v2"},
		Pull:    true,
		Resolve: true,
		TLS:     TLS{CAs: []string{"ca.pem"}},
	}}
	got, err := parseHosts([]byte(allKeys), ".")
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestFolderOfRegistry(t *testing.T) {
	t.Parallel()
	d := Dir(machinetest.Write(t, t.TempDir(), map[string]string{
		"certs.d/a_5000_/hosts.toml":  `server = "escaped"`,
		"certs.d/a:5000/hosts.toml":   `server = "hidden"`,
		"certs.d/b:5000/hosts.toml":   `server = "literal"`,
		"certs.d/_default/hosts.toml": `server = "default"`,
	}))
	for registry, want := range map[string]string{"a:5000": "escaped", "b:5000": "literal", "[::1]:5000": "default"} {
		if got, err := d.Hosts(registry); err != nil || len(got) != 1 || got[0].URL.Host != want {
			t.Errorf("%s: got %v, %v, want %s", registry, got, err, want)
		}
	}
}

func TestDockerLayoutReplacesUnusableFile(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "[host", `capabilities = ["fly"]`, "ca = 1", "client = [[]]", "header.a = 1"} {
		root := t.TempDir()
		dir := machinetest.Write(t, filepath.Join(root, "certs.d", "hub.example"), map[string]string{
			"hosts.toml": text, "ca.crt": "x", "a.cert": "x", "a.key": "x", "b.cert": "x",
		})
		in := func(name string) string { return filepath.Join(dir, name) }
		want := []Host{{Pull: true, Resolve: true, TLS: TLS{
			CAs:     []string{in("ca.crt")},
			Clients: []KeyPair{{in("a.cert"), in("a.key")}, {in("b.cert"), in("b.cert")}},
		}}}
		got, err := Dir(root).Hosts("hub.example")
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%q: %v (-want +got):\n%s", text, err, diff)
		}
	}
}

func FuzzHosts(f *testing.F) {
	f.Add([]byte(allKeys))
	f.Add([]byte("[host]\n[host.'']\n[host.'http://']"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if hosts, err := parseHosts(text, "."); err == nil && len(hosts) == 0 {
			t.Errorf("%q has no server", text)
		}
	})
}
