package store

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// A newer format is rejected without modifying the data, wherever the version is recorded.
func TestNewerFormatIsLeftAlone(t *testing.T) {
	t.Parallel()
	for name, raise := range map[string]func(t *testing.T, dir string){
		"the next format": func(t *testing.T, dir string) {
			s := openAt(t, dir)
			if err := s.setFormat(Format() + 1); err != nil {
				t.Fatal(err)
			}
			s.Close()
		},
		"after a crash": func(t *testing.T, dir string) {
			write(t, filepath.Join(dir, formatFile), "3\n")
			write(t, filepath.Join(dir, "lock"), "12345\n")
			write(t, filepath.Join(dir, "records", "00001.mem"), "whatever a newer program keeps there")
		},
		"in the records alone": func(t *testing.T, dir string) {
			s := openAt(t, dir)
			put(t, s, versionKey, `{"version":3}`)
			s.Close()
		},
		"of the database itself": func(t *testing.T, dir string) {
			openAt(t, dir).Close()
			manifest := filepath.Join(dir, "records", "MANIFEST")
			b, err := os.ReadFile(manifest)
			if err != nil {
				t.Fatal(err)
			}
			b[7]++ // the low byte of its version
			write(t, manifest, string(b))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			raise(t, dir)
			before := tree(t, dir)
			for range 2 {
				if _, err := Open(dir, testLog(t)); !errors.Is(err, ErrVersion) {
					t.Fatalf("error %v, want ErrVersion", err)
				}
			}
			if after := tree(t, dir); after != before {
				t.Errorf("the directory changed:\n%s\nit was:\n%s", after, before)
			}
		})
	}
}

// Format 1 has no format file, and opening does not create one.
func TestFirstFormatHasNoFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for range 2 {
		openAt(t, dir).Close()
		if _, err := os.Stat(filepath.Join(dir, formatFile)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the file of the format: %v, want none", err)
		}
	}
	write(t, filepath.Join(dir, formatFile), "1\n")
	openAt(t, dir)
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// tree is everything in a directory: names, modes, times and content.
func tree(t *testing.T, dir string) string {
	t.Helper()
	var all []byte
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		all = fmt.Appendf(all, "%s %s %v", path, info.Mode(), info.ModTime())
		if info.Mode().IsRegular() {
			b, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			all = fmt.Appendf(all, " %d %x", len(b), sha256.Sum256(b))
		}
		all = append(all, '\n')
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return string(all)
}
