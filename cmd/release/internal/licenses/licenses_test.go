package licenses

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

// A new dependency without a licence fails here, before it can stop a release.
func TestProgram(t *testing.T) {
	t.Parallel()
	env := append(os.Environ(), "CGO_ENABLED=0")
	text, err := Collect(t.Context(), env, "github.com/dockchains/dockchain/cmd/dockchain")
	if err != nil {
		t.Fatal(err)
	}
	for part, want := range map[string]bool{
		"Source: https://github.com/anacrolix/torrent\n\n--- LICENSE ---\n\nMozilla Public License": true,

		"Source: https://github.com/anacrolix/dht\n": true,
		"--- zstd/internal/xxhash/LICENSE.txt ---":   true,
		"--- NOTICE ---":      true,
		"\ngolang.org/x/sys@": true,  // the preface refers to it
		"chromedp":            false, // only tests link it
		"anacrolix/go-utp":    false,
	} {
		if got := strings.Contains(string(text), part); got != want {
			t.Errorf("contains %q: %t, want %t", part, got, want)
		}
	}
}

func TestLegalFiles(t *testing.T) {
	t.Parallel()
	want := []string{"LICENCE", "LICENSES/MIT.txt", "NOTICE.txt", "a/COPYING", "a/b/LICENSE_list"}
	source := fstest.MapFS{"README.md": {}, "license.go": {}, "a/b/testdata/LICENSE": {}, "unlinked/LICENSE": {}}
	for _, name := range want {
		source[name] = &fstest.MapFile{}
	}
	got, err := legalFiles(source, []string{"a/b"})
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestModuleWithoutLicense(t *testing.T) {
	t.Parallel()
	m := module{Path: "example.com/m", packageDirs: []string{"a"}}
	if err := m.writeSection(new(bytes.Buffer), fstest.MapFS{"NOTICE": {}, "a/LICENSE": {}}); err == nil {
		t.Error("a module without a licence of its own was accepted")
	}
}
