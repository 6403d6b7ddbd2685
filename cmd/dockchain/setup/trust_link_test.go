package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestLinkTrust(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{"trust.toml": "own", "a": "a", "b": "b"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		file, rules, old string
		err              error
	}{
		{"missing", "own", "", fs.ErrNotExist},
		{"trust.toml", "own", "", nil},
		{"a", "a", "own", nil},
		{"a", "a", "own", nil},
		{"b", "b", "own", nil},
	} {
		err := LinkTrust(dir, filepath.Join(dir, step.file))
		rules, _ := os.ReadFile(filepath.Join(dir, "trust.toml"))
		old, _ := os.ReadFile(filepath.Join(dir, "trust.toml.old"))
		if !errors.Is(err, step.err) || string(rules) != step.rules || string(old) != step.old {
			t.Errorf("got rules %q, old rules %q, error %v; want %+v", rules, old, err, step)
		}
	}
}
