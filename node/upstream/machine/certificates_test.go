package machine

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/upstream/hoststoml"
	"github.com/dockchains/dockchain/node/upstream/machine/machinetest"
)

// A CA file that other users can change adds no trust, but the copy counts only for what the file still holds.
func TestUnprotectedCAFileEndsTrust(t *testing.T) {
	t.Parallel()
	certificate := func(name string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(name)}))
	}
	a, b, other := certificate("a"), certificate("b"), certificate("other")
	for name, c := range map[string]struct {
		ca, text string
		want     []string
	}{
		"unchanged":   {"ca.pem", "# ours\n" + b + a, []string{a, b}},
		"one removed": {"ca.pem", b, []string{b}},
		"one added":   {"ca.pem", a + b + other, []string{a, b}},
		"replaced":    {"ca.pem", other, nil},
		"emptied":     {"ca.pem", "", nil},
		"missing":     {"gone.pem", "", []string{a, b}},
		"unreadable":  {"folder", "", []string{a, b}},
	} {
		etc := t.TempDir()
		copied := hoststoml.FolderPrefix + etc + "/docker/certs.d/r.example\nca = 'copy.pem'"
		machinetest.Write(t, etc, map[string]string{
			"dockchain/registries/docker/r.example.toml": copied,
			"dockchain/registries/docker/copy.pem":       a + b,
			"docker/certs.d/r.example/hosts.toml":        "ca = '" + filepath.Join(etc, "open", c.ca) + "'",
			"open/ca.pem":                                c.text,
			"open/folder/file":                           "",
		})
		if err := os.Chmod(filepath.Join(etc, "open"), 0o777); err != nil {
			t.Fatal(err)
		}
		hosts, err := PassedOn{hoststoml.PassedOnDir(etc)}.Hosts("r.example")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := hosts[0].TLS.CopiedCAs
		for _, file := range hosts[0].TLS.CAs {
			certs, _ := readCertificates(file)
			got = append(got, certs...)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the node trusts %q, want %q", name, got, c.want)
		}
	}
}
