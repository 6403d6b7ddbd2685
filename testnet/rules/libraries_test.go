package rules_test

import (
	"bytes"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// confined lists the heavy libraries, the folders that may use each, and its packages that anyone may import.
var confined = []struct {
	prefix string
	users  []string
	exempt []string
}{
	{"github.com/libp2p/", []string{"p2p"}, []string{
		"github.com/libp2p/go-libp2p/core/peer", "github.com/libp2p/go-libp2p/core/crypto",
	}},
	{"github.com/multiformats/go-multiaddr", []string{"p2p"}, nil},
	// The benchmarks compare with the library's own client.
	{"github.com/anacrolix/", []string{"p2p/swarm", "testnet/bench"}, nil},
	{"github.com/dgraph-io/badger", []string{"node/store"}, nil},
	{"github.com/moby/", []string{"node/transport/engine"}, []string{"github.com/moby/sys/mountinfo"}},
	{"github.com/docker/", []string{"node/transport/engine"}, nil},
	{"github.com/google/go-containerregistry", []string{
		"node/transport", "cmd/release", "testnet/internal", "testnet/bench",
	}, nil},
	{"github.com/spf13/", []string{"cmd"}, nil},
	{"github.com/vbauerster/mpb", []string{"cmd"}, nil},
	{"github.com/blevesearch/", []string{"index", "testnet/internal/sim"}, nil},
	{"github.com/yuin/goldmark", []string{"internal/markdown"}, nil},
}

// oracles are the confined libraries that any test may use: to compare with them, or as peers that ignore our rules.
var oracles = []string{
	"github.com/google/go-containerregistry", "github.com/anacrolix/", "github.com/libp2p/", "github.com/multiformats/",
}

func TestHeavyLibrariesAreConfined(t *testing.T) {
	t.Parallel()
	packages := allPackages(t)
	for _, library := range confined {
		isConfined := func(imported string) bool {
			return strings.HasPrefix(imported, library.prefix) && !slices.Contains(library.exempt, imported)
		}
		isOracle := slices.ContainsFunc(oracles, func(o string) bool { return strings.HasPrefix(library.prefix, o) })
		unused := slices.Clone(library.users)
		for _, p := range packages {
			files := p.files
			if !isOracle {
				files = slices.Concat(p.files, p.tests)
			}
			holdsPackage := func(folder string) bool { return within(p.dir, folder) }
			for _, imported := range importsOf(files) {
				if !isConfined(imported) {
					continue
				}
				unused = slices.DeleteFunc(unused, holdsPackage)
				if !slices.ContainsFunc(library.users, holdsPackage) {
					t.Errorf("%s imports %s, which only %v may use", p.dir, imported, library.users)
				}
			}
		}
		if len(unused) > 0 {
			t.Errorf("remove %v from the users of %s: they do not import it", unused, library.prefix)
		}
	}
}

// maxClientModules limits the modules, including this one, that a program compiles if it imports only node/api.
const maxClientModules = 30

func TestClientIsSmall(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f={{with .Module}}{{.Path}}{{end}}", module+"/node/api")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("listing the client's modules: %v\n%s", err, stderr.Bytes())
	}
	modules := strings.Fields(string(out))
	slices.Sort(modules)
	modules = slices.Compact(modules)
	t.Logf("node/api needs %d modules", len(modules))
	if len(modules) == 0 || len(modules) > maxClientModules {
		t.Errorf("node/api needs %d modules, want 1 to %d: %v", len(modules), maxClientModules, modules)
	}
	for _, name := range modules {
		if strings.HasPrefix(name, "github.com/dgraph-io/") || strings.HasPrefix(name, "github.com/blevesearch/") {
			t.Errorf("node/api needs %s, want neither Badger nor Bleve", name)
		}
	}
}
