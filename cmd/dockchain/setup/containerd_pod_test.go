package setup

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// newPodDropIn returns the drop-in of a containerd that rejects a configuration with the word "invalid".
func newPodDropIn(t *testing.T, config string) DropIn {
	root := lay(t, map[string]string{"etc/containerd/config.toml": config, "etc/containerd/gpu.toml": "# empty\n"})
	return DropIn{Root: root, MountsDir: "/mounts", Containerd: func(args ...string) (string, error) {
		if args[0] == "--version" {
			return "containerd v2.1.9", nil
		}
		c, err := openCRI(args[1], root, record{})
		dump := fmt.Sprint(containerdConfig{criConfig: c}.merged(nil))
		if strings.Contains(dump, "invalid") {
			err = errors.New("rejected")
		}
		return dump, err
	}}
}

func TestPodDropIn(t *testing.T) {
	t.Parallel()
	for config, needsImport := range map[string]bool{
		"version = 2":                 true,
		"version = 3\nimports = []\n": true,
		"version = 3\n'imports' = [ # [a]\n  'gpu.toml'\n]\n[debug]\n": true,
		"version = 3\nimports = ['/etc/containerd/conf.d/*.toml']\n":   false,
	} {
		d := newPodDropIn(t, config)
		before := tree(t, d.Root)
		for _, want := range []bool{false, true} {
			if got, err := d.IsCurrent(); got != want || err != nil {
				t.Errorf("%q: IsCurrent = %t, %v; want %t", config, got, err, want)
			}
			_, err := d.Write()
			must(t, err)
		}
		if got := textAt(d.Root, "etc/containerd/config.toml"); (got != config) != needsImport {
			t.Errorf("%q has become %q", config, got)
		}
		must(t, d.Remove(), d.Remove())
		if diff := cmp.Diff(before, tree(t, d.Root)); diff != "" {
			t.Errorf("%q is not restored:\n%s", config, diff)
		}
	}
}

func TestPodDropInLeavesManualSetupAlone(t *testing.T) {
	t.Parallel()
	if _, err := newPodDropIn(t, "version = 3\n[proxy_plugins.dockchain]\ntype = 'snapshot'\n").IsCurrent(); err == nil {
		t.Error("the drop-in would build on the lines in config.toml")
	}
}

func TestRejectedPodDropIn(t *testing.T) {
	t.Parallel()
	good := newPodDropIn(t, "version = 3\n")
	bad := good
	bad.MountsDir = "/invalid"
	for _, step := range []string{"installation", "update"} {
		before := tree(t, good.Root)
		_, err := bad.Write()
		if diff := cmp.Diff(before, tree(t, good.Root)); diff != "" || err == nil {
			t.Errorf("a rejected %s returns %v, and leaves:\n%s", step, err, diff)
		}
		_, err = good.Write()
		must(t, err)
	}
}
