package setup

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/dockchains/dockchain/node/api/pushredirect"
)

const (
	quayHosts    = "etc/containerd/certs.d/quay.io/hosts.toml"
	plainNode    = "http://127.0.0.1:5000"
	listenerAddr = pushredirect.ListenerIP + ":12345"
)

// withPushListener returns o for a node whose push listener is at listenerAddr.
func withPushListener(t *testing.T, o Options) Options {
	public, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: listenerAddr}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	must(t, err)
	o.OpenPushListener = func() ([]byte, error) {
		return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), nil
	}
	return o
}

// pushEntryIn returns quay.io's entry for pushes, if any, and checks that no http:// entry has TLS settings.
func pushEntryIn(t *testing.T, root string) (push hostEntry) {
	t.Helper()
	text := read(t, filepath.Join(root, quayHosts))
	h, err := parseHostsConfig([]byte(text))
	must(t, err)
	for _, e := range append(h.hosts, hostEntry{h.server(), h.topLevel}) {
		if e.isHTTP() && e.hasTLSSettings() {
			t.Errorf("%s has TLS settings:\n%s", e.url, text)
		}
		if slices.Contains(stringList(e.settings["capabilities"]), "push") {
			push = e
		}
	}
	return push
}

func pushesIn(t *testing.T, root string) Pushes {
	t.Helper()
	all := Surroundings{}.Pushes(Options{Root: root})
	if len(all) != 1 {
		t.Fatalf("Pushes = %+v, want one client", all)
	}
	return all[0]
}

// Pushes keep their destination and TLS settings, and the node is the only host.
func TestStrictPushHost(t *testing.T) {
	t.Parallel()
	const plain, secure, pushCA = plainNode + "/_push", "https://" + listenerAddr + "/_push", "../" + pushCAFile
	for _, tt := range []struct{ before, url, registry, ca, fallback string }{
		{"", plain + "/v2", "https://quay.io", "", ""},
		{"server = 'b.example/base'\nca = 'b.crt'", secure + "/base/v2", "https://b.example", "b.crt " + pushCA, ""},
		{"[host.'https://quay.io']\nca = '/q.crt'", secure + "/v2", "https://quay.io", "/q.crt " + pushCA, ""},
		{"client = 'q.pem'", secure + "/v2", "https://quay.io", pushCA, ""},
		{"skip_verify = true", secure + "/v2", "https://quay.io", pushCA, ""},
		{"skip_verify = false", secure + "/v2", "https://quay.io", pushCA, ""},
		{"[host.'http://quay.io']\nskip_verify = true", secure + "/v2", "https://quay.io", pushCA, "http"},
		{"[host.'http://quay.io:80']\nskip_verify = true", secure + "/v2", "http://quay.io:80", pushCA, ""},
		{"[host.'https://m.example']\ncapabilities = ['pull']\nca = 'm.crt'", plain + "/v2", "https://quay.io", "", ""},
		{"[host.'http://b.example/v2/quay']\noverride_path = true", plain + "/v2/quay", "http://b.example", "", ""},
		{"[host.'" + plainNode + "']\nca = 'node.crt'", plain + "/v2", "https://quay.io", "", ""},
	} {
		root := lay(t, map[string]string{quayHosts: tt.before})
		before := tree(t, root)
		p := apply(t, "containerd", withPushListener(t, strictly(root)))
		if !strings.Contains(strings.Join(p.Notes, ""), "running node") {
			t.Errorf("notes: %q", p.Notes)
		}
		push := pushEntryIn(t, root)
		registry, _ := lookup(push.settings, "header", pushredirect.Header).(string)
		fallback, _ := lookup(push.settings, "header", pushredirect.FallbackHeader).(string)
		ca := strings.Join(stringList(push.settings["ca"]), " ")
		if push.url != tt.url || registry != tt.registry || ca != tt.ca || fallback != tt.fallback {
			t.Errorf("%q became:\n%s", tt.before, read(t, filepath.Join(root, quayHosts)))
		}
		if got := pushesIn(t, root); got.Unsafe != nil || got.LackTLS != nil || (got.Listener == nil) != (tt.ca == "") {
			t.Errorf("%q: Pushes = %+v", tt.before, got)
		}
		if s := Stands(Options{Root: root}); len(s) != 1 || !s[0].Strict || s[0].Node != "127.0.0.1:5000" {
			t.Errorf("%q: stands as %+v", tt.before, s)
		}
		undo(t, "containerd", root)
		if d := cmp.Diff(before, tree(t, root)); d != "" {
			t.Errorf("%q after undo: %s", tt.before, d)
		}
	}
}

// Without a node, pushes lose their TLS settings, unless an earlier setup got the listener's certificate.
func TestStrictPushWithStoppedNode(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{quayHosts: "ca = 'q.crt'"})
	stopped := strictly(root)
	stopped.OpenPushListener = func() ([]byte, error) { return nil, errors.New("start the node") }
	if p := apply(t, "containerd", stopped); !strings.Contains(strings.Join(p.Notes, ""), "start the node") {
		t.Errorf("notes %q lack the next step", p.Notes)
	}
	if push, got := pushEntryIn(t, root), pushesIn(t, root); !push.isHTTP() || len(got.LackTLS) != 1 {
		t.Errorf("pushes go to %s, and Pushes = %+v", push.url, got)
	}
	apply(t, "containerd", withPushListener(t, strictly(root)))
	running := tree(t, root)
	apply(t, "containerd", stopped)
	if d := cmp.Diff(running, tree(t, root)); d != "" {
		t.Errorf("a setup without the node changes working files: %s", d)
	}
	stopped.NodeElsewhere = true // it runs with another data directory
	apply(t, "containerd", stopped)
	if push := pushEntryIn(t, root); push.isHTTP() {
		t.Errorf("a setup that does not find the node sends pushes to %s", push.url)
	}
}

// A node on another machine without TLS gets only the pushes that have no TLS anyway.
func TestStrictPushWithRemoteNode(t *testing.T) {
	t.Parallel()
	for before, want := range map[string]string{
		"":             "",
		"ca = 'q.crt'": "",
		"server = 'http://quay.io'\nca = 'q.crt'": "",
		"server = 'http://quay.io'":               "http://192.0.2.7:5000/_push/v2",
	} {
		o := withPushListener(t, strictly(lay(t, map[string]string{quayHosts: before})))
		o.Registry, o.Plain = "192.0.2.7:5000", true
		apply(t, "containerd", o)
		if got := pushEntryIn(t, o.Root).url; got != want {
			t.Errorf("%q: pushes go to %q, want %q", before, got, want)
		}
	}
}

// The entries of earlier versions are found, and the next setup replaces them.
func TestUnsafePushEntries(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ node, setting, flags string }{
		{"127.0.0.1:5000", "ca = ['q.crt']", ""},
		{"127.0.0.1:5000", "client = [['q.cert', 'q.key']]", ""},
		{"127.0.0.1:5000", "skip_verify = true", ""},
		{"192.0.2.7:5000", "", " --node 192.0.2.7:5000"},
	} {
		o := strictly(t.TempDir())
		o.Registry, o.Plain = tt.node, tt.flags != ""
		apply(t, "containerd", o)
		old := strictMarker + "server = \"http://" + tt.node + "\"\n[host.'http://" + tt.node + "/_push/v2']\n" +
			"header = {dockchain-push = 'https://quay.io'}\n" + tt.setting + "\n"
		must(t, os.WriteFile(filepath.Join(o.Root, quayHosts), []byte(wrapInMarkers(old)), 0o644))
		want := Pushes{
			Client: "containerd",
			Fix:    "sudo dockchain setup containerd --strict" + tt.flags,
			Unsafe: []string{"quay.io"},
		}
		if d := cmp.Diff(want, pushesIn(t, o.Root)); d != "" {
			t.Errorf("%v: %s", tt, d)
		}
		apply(t, "containerd", o)
		if got := pushesIn(t, o.Root); got.Unsafe != nil {
			t.Errorf("%v: still unsafe after a new setup", tt)
		}
	}
}

func TestStrictPushDropsAuthorization(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{quayHosts: "header = {authorization = 'x'}"})
	if p := apply(t, "containerd", strictly(root)); !strings.Contains(strings.Join(p.Notes, ""), "log in to push") {
		t.Errorf("notes %q do not say to log in", p.Notes)
	}
}
