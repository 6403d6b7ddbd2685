package main

import (
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Every command refuses data in a newer format, explains how to roll back, and leaves the data unchanged.
func TestNewerDataIsLeftAlone(t *testing.T) {
	t.Parallel()
	home := filepath.Join(t.TempDir(), "home")
	env := loopbackEnv(home)
	say := func(args ...string) (code int, stdout, stderr string) {
		var out, err strings.Builder
		code = execute(t.Context(), args, newUI(&out, &err), env)
		return code, out.String(), err.String()
	}
	if code, _, stderr := say("author", "create", "--work", "-1"); code != 0 {
		t.Fatalf("making data: exit code %d: %s", code, stderr)
	}
	if err := os.WriteFile(filepath.Join(home, "db", "format"), []byte("3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	before := tree(t, home)
	for _, line := range []string{
		"run", "run --network public", "author show", "author create", "author rotate", "author recover", "search debian", "alias add me-too bafkrei",
		"ledger log me", "index rebuild", "gc", "pin ls", "revoke me/app:1 --reason x", "doctor",
	} {
		code, stdout, stderr := say(strings.Fields(line)...)
		if code != 1 {
			t.Errorf("%s: exit code %d, want 1", line, code)
		}
		for _, want := range []string{"newer", "format 3", "run the newer program", "copy of"} {
			if !strings.Contains(stdout+stderr, want) {
				t.Errorf("%s does not say %q:\n%s%s", line, want, stdout, stderr)
			}
		}
		if strings.Contains(stdout+stderr, "anew") || strings.Contains(stdout+stderr, "new author") {
			t.Errorf("%s advises to give the data up:\n%s%s", line, stdout, stderr)
		}
		if after := tree(t, home); after != before {
			t.Fatalf("%s changed the data:\n%s\nit was:\n%s", line, after, before)
		}
	}
	kept := filepath.Join(home, "backup-format-1")
	if err := os.Mkdir(kept, 0o700); err != nil {
		t.Fatal(err)
	}
	if _, _, stderr := say("run"); !strings.Contains(stderr, "mv "+kept+" ") {
		t.Errorf("the copy from before the update is not named: %s", stderr)
	}
}

// loopbackEnv is the environment of a node without neighbours, on whatever ports are
// free.
func loopbackEnv(home string) func(string) (string, bool) {
	return func(key string) (string, bool) {
		v, ok := map[string]string{
			"DOCKCHAIN_HOME": home, "DOCKCHAIN_REGISTRY": "127.0.0.1:0", "DOCKCHAIN_API": "127.0.0.1:0", "DOCKCHAIN_BITTORRENT": "127.0.0.1:0",
			"DOCKCHAIN_PEER": "/ip4/127.0.0.1/tcp/0", "DOCKCHAIN_MDNS": "false", "DOCKCHAIN_PORT_MAPPING": "false",
		}[key]
		return v, ok
	}
}

// tree is everything in a directory: names, modes, times and content.
func tree(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		fmt.Fprint(&all, path, " ", info.Mode(), " ", info.ModTime())
		if info.Mode().IsRegular() {
			f, err := os.Open(path)
			if err != nil {
				return err
			}
			defer f.Close()
			sum := crc32.NewIEEE()
			if _, err := io.Copy(sum, f); err != nil {
				return err
			}
			fmt.Fprintf(&all, " %x", sum.Sum32())
		}
		fmt.Fprintln(&all)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}
