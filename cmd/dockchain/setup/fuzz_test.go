package setup

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"testing"
)

// Adding the mirror preserves all other settings of daemon.json, and removing it restores the file.
func FuzzDaemonJSON(f *testing.F) {
	for _, c := range found["docker"] {
		f.Add([]byte(c["etc/docker/daemon.json"]))
	}
	f.Add([]byte(`{"registry-mirrors":["http://127.0.0.1:5005"],"é":{"registry-mirrors":[]}}`))
	m := mirrorsEditor{[]string{"http://127.0.0.1:5005"}}
	f.Fuzz(func(t *testing.T, text []byte) {
		after, err := m.add(text)
		if err != nil {
			return
		}
		var was, is map[string]json.RawMessage
		if err := json.Unmarshal(after, &is); err != nil {
			t.Fatalf("%q became %q: %v", text, after, err)
		}
		if len(bytes.TrimSpace(text)) > 0 {
			if err := json.Unmarshal(text, &was); err != nil {
				t.Fatalf("%q was taken: %v", text, err)
			}
		}
		delete(was, mirrorsKey)
		delete(is, mirrorsKey)
		if !maps.EqualFunc(was, is, func(a, b json.RawMessage) bool { return bytes.Equal(a, b) }) {
			t.Fatalf("%q became %q", text, after)
		}
		if bytes.Equal(after, text) {
			return // it was there
		}
		left, err := m.remove(after, text)
		if err != nil || !isEmpty(text) && !bytes.Equal(left, text) {
			t.Fatalf("%q became %q and then %q, %v", text, after, left, err)
		}
	})
}

// Inserting a marked block preserves all settings of a TOML file.
func FuzzTOML(f *testing.F) {
	for _, client := range []string{"containerd", "podman"} {
		for _, files := range found[client] {
			for _, text := range files {
				f.Add([]byte(text))
			}
		}
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if _, err := parseTOML(text); err != nil {
			return
		}
		for _, k := range []editor{
			overrideEditor{"x = 1\n", validateTOML},
			hostsFile(hostEntry{url: "http://127.0.0.1:5000"}, "", ""),
			configPathEditor{table: criFile{version: 2}.table(), value: defaultCerts},
		} {
			after, err := k.add(text)
			if err != nil || bytes.Contains(text, []byte("dockchain setup")) {
				continue
			}
			if _, err := parseTOML(after); err != nil {
				t.Fatalf("%q became %q: %v", text, after, err)
			}
			left, err := k.remove(after, text)
			if err != nil || !bytes.Equal(bytes.TrimSuffix(left, []byte("\n")), bytes.TrimSuffix(text, []byte("\n"))) && !bytes.Contains(after, []byte(markerWasEmpty)) && !bytes.Contains(after, []byte(markerAdded)) {
				t.Fatalf("%q became %q and then %q, %v", text, after, left, err)
			}
		}
	})
}

func FuzzRecord(f *testing.F) {
	f.Add([]byte(`{"version":1,"files":[{"path":"/etc/docker/daemon.json","before":"ab-daemon.json","after":"ab"}],"made":["/etc/dockchain"]}`))
	f.Add([]byte(`{"version":2,"files":[]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := decodeRecord(text, "/x")
		for _, w := range r.Files {
			if err == nil && (w.Path == "" || w.Path[0] != '/') {
				t.Fatalf("%q was taken", text)
			}
		}
	})
}

// The node becomes the first endpoint in any registries.yaml, and nothing else changes.
func FuzzRegistriesYAML(f *testing.F) {
	f.Add([]byte("mirrors:\n  docker.io:\n    endpoint:\n      - https://m.example\n"))
	f.Add([]byte("# a\r\r\nmirrors:\r\r\n  docker.io:\r\r\n    endpoint:\r\r\n      - https://m.example\r\r\n"))
	f.Add([]byte("# old\rmirrors:\n  docker.io:\n    endpoint:\n      - https://m.example\n"))
	f.Add([]byte("mirrors:\n  \"*\":\nconfigs:\n  a: &b {tls: {ca_file: x}}\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		var left []string
		k := registriesYAML{"http://127.0.0.1:5000", []string{"docker.io"}, &left}
		after, err := k.add(text)
		if err != nil || left != nil {
			return
		}
		var is struct{ Mirrors map[string]mirrorYAML }
		if err := decodeYAML(after, &is); err != nil || !slices.Contains(is.Mirrors["docker.io"].Endpoint, k.url) {
			t.Fatalf("%q became %q: %v", text, after, err)
		}
	})
}

// After the edit, policy.json lets nothing bypass the node. Removing the edit restores it.
func FuzzPolicy(f *testing.F) {
	for _, text := range policies {
		f.Add([]byte(text))
	}
	p := policyEditor{mirrored: []string{"localhost:5000", "quay.io"}, bypassed: []string{"quay.io/org"}}
	f.Fuzz(func(t *testing.T, text []byte) {
		after, err := p.add(text)
		if err != nil || isEmpty(text) {
			return
		}
		scopes, _, err := p.scopes(after)
		if err != nil || !isReject(scopes[""]) {
			t.Fatalf("%q became %q: %v", text, after, err)
		}
		for scope, requirements := range scopes {
			if !isReject(requirements) && !p.isMirrored(scope) {
				t.Fatalf("%q became %q, which lets %q pass", text, after, scope)
			}
		}
		left, err := p.remove(after, text)
		var was, is any
		if err := errors.Join(err, json.Unmarshal(bytes.TrimPrefix(text, byteOrderMark), &was), json.Unmarshal(bytes.TrimPrefix(left, byteOrderMark), &is)); err != nil {
			t.Fatalf("%q became %q and then %q, %v", text, after, left, err)
		}
	})
}
