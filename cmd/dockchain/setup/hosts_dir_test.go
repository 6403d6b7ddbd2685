package setup

import (
	"encoding/pem"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	certsD  = "etc/containerd/certs.d/"
	tlsNode = "https://127.0.0.1:5000"
)

// testCA returns the certificate of all httptest servers.
var testCA = sync.OnceValue(func() []byte {
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
})

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func newHostsDir(t *testing.T, files map[string]string) HostsDir {
	d := HostsDir{Root: lay(t, files), Dir: defaultCerts, ConfigDir: "/etc/containerd", Registry: "127.0.0.1:5000"}
	must(t, os.MkdirAll(d.at(""), 0o755))
	return d
}

func (d HostsDir) at(name string) string { return filepath.Join(d.Root, d.Dir, name) }

func mirror(t *testing.T, d HostsDir) {
	t.Helper()
	skipped, err := d.Mirror(testCA())
	must(t, append(skipped, err)...)
}

func checkRestored(t *testing.T, d HostsDir, want map[string]string) {
	t.Helper()
	must(t, d.Restore(), d.RemoveCA())
	if diff := cmp.Diff(want, tree(t, d.Root)); diff != "" {
		t.Error(diff)
	}
}

// route lists the hosts that containerd would try for a registry, with their CAs.
func route(t *testing.T, d HostsDir, registry string) string {
	t.Helper()
	for _, name := range append(foldersOfHost(registry), defaultHostDir) {
		if !exists(d.at(name)) {
			continue
		}
		h, err := parseHostsConfig([]byte(read(t, d.at(name+"/hosts.toml"))))
		must(t, err)
		var out string
		for _, e := range h.hosts {
			out += fmt.Sprintf("%s%v ", e.url, asList(e.settings["ca"]))
		}
		server, ok := h.topLevel["server"]
		if !ok {
			server = "registry"
		}
		out += fmt.Sprintf("%s%v", server, asList(h.topLevel["ca"]))
		return strings.NewReplacer(tlsNode, "node", "../"+nodeCAFile, "CA", "[]", "").Replace(out)
	}
	return "registry"
}

// Each case is mirrored, made strict, excepted and restored, each time as if the process before had been killed.
func TestHostsDir(t *testing.T) {
	t.Parallel()
	const own, docker = certsD + "r.lan:5001/", "../../../docker/certs.d/r.lan:5001/ca.crt"
	for name, c := range map[string]struct{ file, text, mirrored, excepted string }{
		"nothing":    {mainConfig, "", "node[CA] registry", "registry"},
		"empty file": {own + hostsTOML, "", "node[CA] registry", "registry"},
		"plain HTTP": {
			certsD + "r.lan_5001_/hosts.toml", "\ufeffserver = 'http://r.lan'", "node[CA] http://r.lan", "http://r.lan",
		},
		"mirrors": {
			own + hostsTOML, "[host.z]\r\nca = '/z.pem'\r\n[host.a]\r\n",
			"node[CA /z.pem] z[/z.pem] a registry", "z[/z.pem] a registry",
		},
		"only a certificate": {own + "ca.crt", "x", "node[CA ca.crt] registry[ca.crt]", ""},
		"a default": {
			certsD + "_default/hosts.toml", "[host.m]\nca = 'm.pem'\n",
			"node[CA m.pem] m[m.pem] registry", "m[../_default/m.pem] registry",
		},
		"Docker's directory": {
			"etc/docker/certs.d/r.lan:5001/ca.crt", "x",
			"node[CA " + docker + "] registry[" + docker + "]", "registry[" + docker + "]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newHostsDir(t, map[string]string{c.file: c.text})
			must(t, os.Mkdir(d.at("empty.lan"), 0o750))
			before := tree(t, d.Root)
			exported, _ := d.Export()
			strict, excepting := d, d
			strict.Strict, excepting.Except = true, []string{"r.lan:5001"}
			for range 2 {
				mirror(t, d)
				if got := route(t, d, "r.lan:5001"); got != c.mirrored {
					t.Errorf("mirrored: %s, want %s", got, c.mirrored)
				}
				mirror(t, strict)
				must(t, record{Files: []recordedFile{{Path: d.at("_default/hosts.toml")}}}.checkStrict(d.Registry))
				if again, _ := d.Export(); !cmp.Equal(exported, again) {
					t.Errorf("the export changed from %s to %s", exported, again)
				}
				mirror(t, excepting)
				if c.excepted != "" && route(t, d, "r.lan:5001") != c.excepted {
					t.Errorf("excepted: %s, want %s", route(t, d, "r.lan:5001"), c.excepted)
				}
			}
			checkRestored(t, d, before)
		})
	}
}

// Earlier pods ran "setup containerd --watch", and lost their undo record.
func TestHostsDirAfterSetup(t *testing.T) {
	t.Parallel()
	for _, strict := range []bool{false, true} {
		d := newHostsDir(t, map[string]string{
			mainConfig:                     "version = 3\n[" + v3 + ".registry]\nconfig_path = '" + defaultCerts + "'\n",
			certsD + "quay.io/hosts.toml":  "[host.q]\n",
			certsD + "_default/hosts.toml": "[host.m]\n",
		})
		before, o := tree(t, d.Root), options(d.Root)
		o.Strict = strict
		apply(t, "containerd", o)
		must(t, os.RemoveAll(filepath.Join(d.Root, "etc/dockchain")))
		mirror(t, d)
		if got := fmt.Sprint(tree(t, d.Root)); strings.Contains(got, "http://") {
			t.Errorf("the node is still named without TLS: %s", got)
		}
		checkRestored(t, d, before)
	}
}

func TestHostsDirKeepsChangesOfOthers(t *testing.T) {
	t.Parallel()
	d := newHostsDir(t, map[string]string{certsD + "a/hosts.toml": "[host.a]\n", certsD + "b/hosts.toml": "[host.b]\n"})
	mirror(t, d)
	write(t, d.at("a/hosts.toml"), read(t, d.at("a/hosts.toml"))+"[host.added]\n")
	write(t, d.at("b/hosts.toml"), "[host.replaced]")
	write(t, d.at("_default/.hosts.toml.123.part"), "of a killed process")
	mirror(t, d)
	want := newHostsDir(t, map[string]string{
		certsD + "a/hosts.toml": "[host.a]\n[host.added]\n",
		certsD + "b/hosts.toml": "[host.replaced]",
	})
	checkRestored(t, d, tree(t, want.Root))
}

func TestHostsDirWithLinksAndBrokenFolders(t *testing.T) {
	t.Parallel()
	d := newHostsDir(t, map[string]string{certsD + "a/hosts.toml": "[host.m]\n", certsD + "broken/hosts.toml": "["})
	must(t, os.Symlink("a", d.at("alias")), os.Symlink("/not/mounted", d.at("elsewhere")),
		os.Mkdir(d.at("b"), 0o755), os.Symlink(defaultCerts+"/a/hosts.toml", d.at("b/hosts.toml")))
	before := tree(t, d.Root)
	if skipped, err := d.Mirror(testCA()); len(skipped) != 2 || err != nil {
		t.Fatalf("skipped %v, %v", skipped, err)
	}
	for _, registry := range []string{"a", "alias", "b"} {
		if got := route(t, d, registry); got != "node[CA] m registry" {
			t.Errorf("%s: %s", registry, got)
		}
	}
	d.Strict = true
	if skipped, err := d.Mirror(nil); len(skipped) != 1 || err != nil {
		t.Fatalf("strict: skipped %v, %v", skipped, err)
	}
	must(t, checkOnlyHost(d.at("broken/hosts.toml"), d.Registry))
	checkRestored(t, d, before)
}

func TestNodeIsAlwaysVerified(t *testing.T) {
	t.Parallel()
	d := newHostsDir(t, map[string]string{certsD + "a/hosts.toml": "skip_verify = true\n"})
	d.Strict = true
	if _, err := d.Mirror(nil); err == nil || exists(d.at(defaultHostDir)) {
		t.Errorf("the node is listed without a certificate: %v", err)
	}
	mirror(t, d)
	if doc, err := parseTOML([]byte(read(t, d.at("a/hosts.toml")))); strings.Contains(fmt.Sprint(doc), "skip_verify") {
		t.Errorf("%v, %v", doc, err)
	}
}

func TestHostsDirExport(t *testing.T) {
	t.Parallel()
	files, err := newHostsDir(t, map[string]string{
		certsD + "a/hosts.toml": "[host.z]\nca = ['/opt/ca', '/not/mounted']\n[host.a]\nclient = [['pair', '']]\n",
		certsD + "a/pair":       "pair",
		certsD + "a/unused.key": "secret",
		"opt/ca":                "ca",
	}).Export()
	if !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the missing file is not reported: %v", err)
	}
	ca, pair := hash([]byte("ca"))[:16]+".pem", hash([]byte("pair"))[:16]+".pem"
	want := map[string][]byte{
		"a/hosts.toml": []byte("\n[host.z]\n  ca = ['" + ca + "']\n\n[host.a]\n  client = [['" + pair + "', '']]\n"),
		"a/" + ca:      []byte("ca"),
		"a/" + pair:    []byte("pair"),
	}
	if !cmp.Equal(files, want) {
		t.Errorf("got %s, want %s", files, want)
	}
}

func TestSetupWithCA(t *testing.T) {
	t.Parallel()
	for _, strict := range []bool{false, true} {
		d := newHostsDir(t, map[string]string{certsD + "quay.io/ca.crt": "x", "node.crt": string(testCA())})
		before, o := tree(t, d.Root), options(d.Root)
		o.CA, o.Strict = filepath.Join(d.Root, "node.crt"), strict
		if _, err := For("podman", o); !errors.Is(err, errNoHostsFiles) {
			t.Errorf("podman: %v", err)
		}
		apply(t, "containerd", o)
		if got := route(t, d, "quay.io"); !strings.HasPrefix(got, "node[CA ca.crt] ") {
			t.Errorf("strict %v: %s", strict, got)
		}
		if s := Stands(o); len(s) != 1 || s[0].Node != o.Registry || s[0].Strict != strict {
			t.Errorf("strict %v: %+v", strict, s)
		}
		p, err := Undo("containerd", d.Root)
		must(t, err, p.Apply())
		if diff := cmp.Diff(before, tree(t, d.Root)); diff != "" || !p.Files[len(p.Files)-1].isNodeCA() {
			t.Errorf("undone by %v: %s", p.Files, diff)
		}
	}
}

func FuzzHostsDir(f *testing.F) {
	f.Add("server = 'x'\n[host.a]\nclient = [['a', 'b'], 'c']", false)
	f.Add("host = 1\nca = {}", true)
	f.Fuzz(func(t *testing.T, text string, strict bool) {
		if strings.Contains(text, "dockchain setup") {
			return
		}
		d := newHostsDir(t, map[string]string{certsD + "a/hosts.toml": text})
		d.Strict = strict
		before := tree(t, d.Root)
		_, err := d.Mirror(testCA())
		must(t, err)
		_, _ = d.Export()
		checkRestored(t, d, before)
	})
}
