package setup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// program is a client's own that says no to files with a word in them.
func program(t *testing.T, word string) func(string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	script := "#!/bin/sh\ncase \"$1\" in --help) echo '--validate config'; exit;; esac\nfor f; do if [ -f \"$f\" ] && grep -q '" + word + "' \"$f\"; then echo 'it will not do'; exit 1; fi; done\n"
	if err := os.WriteFile(path, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	return func(string) (string, error) { return path, nil }
}

// Nothing is written if the client's own program rejects a file.
func TestValidatorRejects(t *testing.T) {
	t.Parallel()
	for client, file := range map[string]string{"docker": daemonJSON, "containerd": mainConfig} {
		root := lay(t, map[string]string{file: "\n"})
		before := tree(t, root)
		for word, refused := range map[string]bool{"certs.d\\|5005": true, "": false, "no such word": false} {
			o := options(root)
			o.Look = program(t, word)
			p, err := For(client, o)
			if err != nil {
				t.Fatal(err)
			}
			if err = p.Apply(); errors.Is(err, ErrWouldFail) != refused || refused != (err != nil && strings.Contains(err.Error(), "it will not do")) {
				t.Errorf("%s, %q: %v", client, word, err)
			}
			if !refused {
				undo(t, client, root)
			}
			if d := cmp.Diff(before, tree(t, root)); d != "" {
				t.Errorf("%s, %q: %s", client, word, d)
			}
		}
	}
}
