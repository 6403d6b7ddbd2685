package setup

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

func differList(t *testing.T, text string) string {
	t.Helper()
	doc, err := parseTOML([]byte(text))
	must(t, err)
	return fmt.Sprint(stringList(lookup(doc, differListKey(doc)...)))
}

func TestDifferList(t *testing.T) {
	t.Parallel()
	const table, usual = "version = 3\n[plugins.'" + diffService + "']\n", "[dockchain-diff walking]"
	for _, tt := range []struct{ config, want string }{
		{"", usual},
		{"version = 2\n", usual},
		{"disabled_plugins = ['cri']\n", usual},
		{"[plugins]\ndiff-service.default = ['own']\n", "[dockchain-diff own]"},
		{"[plugins]\ndiff-service = {default = ['own']}\n", "[dockchain-diff own]"},
		{"[plugins]\ndiff-service = {sync_fs = true}\n", "[]"},
		{table + "sync_fs = true\n", usual},
		{table + "default = [ # [a]\n'erofs', 'walking']\n", "[dockchain-diff erofs walking]"},
		{"version = 3\nimports = ['own.toml']\n", "[]"},
	} {
		o := earlyRoot(t, earlyDaemonJSON, tt.config)
		path := filepath.Join(o.Root, "etc/containerd/config.toml")
		write(t, filepath.Join(o.Root, "etc/containerd/own.toml"), table+"default = ['own']\n")
		for range 2 {
			must(t, applyEarly("docker", o))
			has, err := HasDiffer(o.Root, "docker")
			if got := differList(t, textAt(path)); got != tt.want || has != (got != "[]") || err != nil {
				t.Errorf("%+v: got %s, %t, %v", tt, got, has, err)
			}
		}
		must(t, revertEarly("docker", o.Root))
		if got := textAt(path); got != tt.config {
			t.Errorf("%q has become %q", tt.config, got)
		}
	}
}

func TestDifferUndoWithoutMarkers(t *testing.T) {
	t.Parallel()
	o := earlyRoot(t, earlyDaemonJSON, earlyConfigTOML)
	path := filepath.Join(o.Root, "etc/containerd/config.toml")
	must(t, applyEarly("docker", o))
	doc, err := parseTOML([]byte(textAt(path)))
	must(t, err)
	rewritten, err := toml.Marshal(doc)
	must(t, err)
	write(t, path, string(rewritten))
	must(t, revertEarly("docker", o.Root))
	if got := differList(t, textAt(path)); got != "[walking]" {
		t.Errorf("the differs are %s", got)
	}
}

func TestRepeatedSetupAddsDiffer(t *testing.T) {
	t.Parallel()
	plugin, err := differPlugin(nil)
	must(t, err)
	for _, client := range []string{"docker", "containerd"} {
		o := earlyRoot(t, earlyDaemonJSON, earlyConfigTOML)
		path := filepath.Join(o.Root, "etc/containerd/config.toml")
		must(t, applyEarly(client, o))
		released, _, _ := strings.Cut(textAt(path), differBlock)
		write(t, path, strings.NewReplacer(plugin, "", "'dockchain-diff'", "'walking'").Replace(released))
		for _, want := range []bool{false, true} {
			if got, err := HasDiffer(o.Root, client); got != want || err != nil {
				t.Errorf("%s: HasDiffer = %t, %v", client, got, err)
			}
			must(t, applyEarly(client, o))
			checkEarlyClients(t, o.Root, []string{client})
		}
	}
}
