package setup

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func strictly(root string) Options {
	o := options(root)
	o.Strict = true
	return o
}

// policies are those that are found, and what becomes of them.
var policies = []string{
	"{\n    \"default\": [\n        {\n            \"type\": \"insecureAcceptAnything\"\n        }\n    ]\n}\n",
	`{"default":[{"type":"insecureAcceptAnything"}],"transports":{"docker":{"quay.io":[{"type":"signedBy","keyType":"GPGKeys","keyPath":"/k"}]},"docker-daemon":{"":[{"type":"insecureAcceptAnything"}]}}}`,
	`{"default":[{"type":"reject"}],"transports":{"docker":{"":[{"type":"reject"}]}}}`,
	"{\r\n\t\"default\": [{\"type\": \"insecureAcceptAnything\"}],\r\n\t\"transports\": {}\r\n}",
}

// Switching between plain and strict setups leaves no residue, and undo restores the files byte for byte.
func TestStrictAndBack(t *testing.T) {
	t.Parallel()
	cases := map[string][]map[string]string{"containerd": found["containerd"], "podman": found["podman"]}
	for _, text := range policies {
		cases["podman"] = append(cases["podman"], map[string]string{"etc/containers/policy.json": text})
	}
	cases["containerd"] = append(cases["containerd"],
		map[string]string{"etc/containerd/certs.d/registry.lan_5001_/ca.crt": "x"},
		map[string]string{"etc/rancher/k3s/registries.yaml": "mirrors:\n  docker.io:\n    endpoint:\n      - https://m.example\nconfigs:\n  m.example:\n    auth:\n      username: me"})
	for client, all := range cases {
		for _, files := range all {
			root := lay(t, files)
			before := tree(t, root)
			apply(t, client, options(root))
			apply(t, client, strictly(root))
			strict := tree(t, root)
			for _, f := range apply(t, client, strictly(root)).Files {
				if f.Action != Keep {
					t.Errorf("%s: %s once more: %s", client, f.Path, f.Action)
				}
			}
			if s := Stands(Options{Root: root}); len(s) != 1 || !s[0].Strict || s[0].Node == "" {
				t.Errorf("%s in %q: stands as %+v", client, files, s)
			}
			apply(t, client, options(root))
			if s := Stands(Options{Root: root}); len(s) != 1 || s[0].Strict || client == "podman" && !slices.Contains(s[0].Hosts, "docker.io") {
				t.Errorf("%s in %q, plain again: stands as %+v", client, files, s)
			}
			apply(t, client, strictly(root))
			if d := cmp.Diff(strict, tree(t, root)); d != "" {
				t.Errorf("%s in %q: strict again is another one: %s", client, files, d)
			}
			undo(t, client, root)
			if d := cmp.Diff(before, tree(t, root)); d != "" {
				t.Errorf("%s in %q: undone is not as before: %s", client, files, d)
			}
		}
	}
}

// Undo of a strict setup keeps later edits, and restores the commented-out lines.
func TestStrictUndoneAfterEdits(t *testing.T) {
	t.Parallel()
	const hosts, pol = "etc/containerd/certs.d/quay.io/hosts.toml", "etc/containers/policy.json"
	was := map[string]string{hosts: "server = \"https://quay.io\"\r\n[host.\"https://m.example\"]\r\n", pol: policies[1]}
	root := lay(t, was)
	for _, client := range []string{"containerd", "podman"} {
		apply(t, client, strictly(root))
	}
	write(t, filepath.Join(root, hosts), read(t, filepath.Join(root, hosts))+"# mine\n")
	write(t, filepath.Join(root, pol), strings.Replace(read(t, filepath.Join(root, pol)), `"docker-daemon":{`, `"oci":{"":[{"type":"reject"}]},"docker-daemon":{`, 1))
	for _, client := range []string{"containerd", "podman"} {
		undo(t, client, root)
	}
	if got, want := read(t, filepath.Join(root, hosts)), was[hosts]+"# mine\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	want := strings.Replace(was[pol], `"docker-daemon":{`, `"oci":{"":[{"type":"reject"}]},"docker-daemon":{`, 1)
	if got := read(t, filepath.Join(root, pol)); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Every per-registry directory gets a strict hosts.toml, because it would shadow _default.
func TestStrictLeavesNoFolder(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{"etc/containerd/certs.d/registry.lan/ca.crt": "x"})
	o := options(root)
	o.Hosts = []string{"ghcr.io"}
	apply(t, "containerd", o)
	apply(t, "containerd", withPushListener(t, strictly(root)))
	certs := filepath.Join(root, "etc/containerd/certs.d")
	for _, name := range []string{defaultHostDir, "registry.lan", "ghcr.io", "quay.io", "localhost:5000"} {
		doc, err := parseTOML([]byte(read(t, filepath.Join(certs, name, "hosts.toml"))))
		if err != nil || doc["server"] != "http://127.0.0.1:5000" {
			t.Errorf("%s says %v, %v", name, doc, err)
		}
		for url, settings := range doc["host"].(map[string]any) {
			if can := stringList(lookup(settings, "capabilities")); url != doc["server"] && (len(can) != 1 || can[0] != "push") {
				t.Errorf("%s: %s can %q", name, url, can)
			}
		}
	}
	lan, _ := parseTOML([]byte(read(t, filepath.Join(certs, "registry.lan/hosts.toml"))))
	ca := stringList(lookup(lan, "host", "https://"+listenerAddr+"/_push/v2", "ca"))
	if len(ca) != 2 || ca[0] != "ca.crt" {
		t.Errorf("pushes go by %v", lan)
	}
}

// policy.json rejects images that would bypass the node.
func TestStrictPolicy(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{
		"etc/containers/registries.conf":           "[[registry]]\nlocation = \"docker.io\"\ninsecure = true\n[[registry]]\nlocation = \"blocked.example\"\nblocked = true\n",
		"etc/containers/registries.conf.d/60.conf": "[[registry]]\nprefix = \"quay.io/org\"\nlocation = \"m.example\"\n[[registry]]\nprefix = \"*.lan\"\ninsecure = true\n",
		"etc/containers/policy.json":               policies[0],
	})
	o := strictly(root)
	o.Hosts = append(o.Hosts, "a.lan", "b.example:5000", "blocked.example")
	apply(t, "podman", o)
	var is struct {
		Transports map[string]map[string][]struct{ Type string }
	}
	if err := json.Unmarshal([]byte(read(t, filepath.Join(root, "etc/containers/policy.json"))), &is); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for scope, all := range is.Transports["docker"] {
		got[scope] = all[0].Type
	}
	const yes = "insecureAcceptAnything"
	want := map[string]string{"": "reject", "localhost:5000": yes, "127.0.0.1:5000": yes, "docker.io": yes, "quay.io": yes, "quay.io/org": "reject"}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	for _, text := range []string{
		`{"default":[{"type":"reject"}],"transports":{"docker":{"":[{"type":"insecureAcceptAnything"}]}}}`,
		`{"default":[{"type":"reject"}],"transports":{"docker":{"registry.lan:5000":[{"type":"insecureAcceptAnything"}]}}}`,
		`{"default":[}`, "{}",
	} {
		if _, err := For("podman", strictly(lay(t, map[string]string{"etc/containers/policy.json": text}))); !errors.Is(err, ErrUnreadable) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if _, err := For("docker", strictly(root)); !errors.Is(err, ErrNotHeld) {
		t.Errorf("docker: %v", err)
	}
}

// Without a policy in /etc, the requirements of the distribution's policy are kept.
func TestStrictKeepsShippedPolicy(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{"usr/share/containers/policy.json": `{"default":[{"type":"insecureAcceptAnything"}],"transports":{"docker":{"quay.io":[{"type":"signedBy","keyType":"GPGKeys","keyPath":"/k"}],"docker.io":[{"type":"reject"}]}}}`})
	before := tree(t, root)
	apply(t, "podman", strictly(root))
	text, err := readConfig(filepath.Join(root, "etc/containers/policy.json"))
	if err != nil {
		t.Fatal(err)
	}
	scopes, _, err := policyEditor{}.scopes(text)
	if err != nil || !strings.Contains(string(scopes["quay.io"]), "signedBy") || !isReject(scopes["docker.io"]) || !isReject(scopes[""]) {
		t.Errorf("%s, %v", text, err)
	}
	undo(t, "podman", root)
	if d := cmp.Diff(before, tree(t, root)); d != "" {
		t.Error(d)
	}
}

// A new per-user policy inherits the system-wide requirements.
func TestStrictForUser(t *testing.T) {
	t.Parallel()
	root := lay(t, map[string]string{"etc/containers/policy.json": policies[1], "home/x": ""})
	o := strictly(root)
	o.User = &User{Home: filepath.Join(root, "home"), Config: filepath.Join(root, "home", ".config")}
	apply(t, "podman", o)
	if got := read(t, filepath.Join(root, "home/.config/containers/policy.json")); !strings.Contains(got, `"signedBy"`) || !strings.Contains(got, `"": [{"type": "reject"}]`) {
		t.Errorf("the policy is %s", got)
	}
}
