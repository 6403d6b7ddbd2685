package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/testnet/released"
)

// at runs commands on one data directory.
type at struct {
	t    *testing.T
	home string
}

func (a at) sayAt(line ...string) (code int, stdout, stderr string) {
	var out, err strings.Builder
	env := loopbackEnv(a.home)
	code = execute(a.t.Context(), line, newUI(&out, &err), func(key string) (string, bool) {
		if key == "HOME" {
			return filepath.Dir(a.home), true
		}
		return env(key)
	})
	return code, out.String(), err.String()
}

func (a at) mustSay(line string, more ...string) string {
	a.t.Helper()
	code, out, err := a.sayAt(append(strings.Fields(line), more...)...)
	if code != 0 {
		a.t.Fatalf("%s %s: exit code %d: %s", line, more, code, err)
	}
	return out
}

// runNode has a node until it is stopped.
func (a at) runNode() (stop func()) {
	a.t.Helper()
	ctx, cancel := context.WithCancel(a.t.Context())
	ready, done := filepath.Join(a.t.TempDir(), "ready.json"), make(chan struct{})
	go func() {
		defer close(done)
		var out, err strings.Builder
		if code := execute(ctx, []string{"run", "--ready-file", ready, "--log-level", "error"}, newUI(&out, &err), loopbackEnv(a.home)); code != 0 && code != 130 {
			a.t.Errorf("run: exit code %d: %s", code, err.String())
		}
	}()
	for deadline := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(ready); err == nil {
			return func() { cancel(); <-done }
		} else if time.Now().After(deadline) {
			a.t.Fatal(err)
		}
	}
}

// sayAll is what the data says of itself.
func (a at) sayAll() map[string]string {
	a.t.Helper()
	all := map[string]string{}
	for _, line := range []string{"ledger log me -o json", "author show -o name", "alias ls -o json", "pin ls -o name", "stats -o json", "repo ls -o name", "trust -o json"} {
		all[line] = a.mustSay(line)
	}
	all["trust -o json"] = strings.ReplaceAll(all["trust -o json"], a.home, "HOME")
	return all
}

// Data of a released version can be backed up from a running node and fully restored. A failed restore changes
// nothing.
func TestBackup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := at{t, filepath.Join(released.Unpack(t, promises+"8170be9"), "a")}
	secret, file := filepath.Join(dir, "passphrase"), filepath.Join(dir, "dockchain.age")
	if err := os.WriteFile(secret, []byte("correct horse battery\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	stop := a.runNode()
	a.mustSay("alias add friend", strings.TrimSpace(a.mustSay("author show -o name")))
	a.mustSay("pin me/one:2")
	want := a.sayAll()
	a.mustSay("backup --passphrase-file", secret, file)
	stop()
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("the backup has mode %v, %v", info.Mode(), err)
	}
	if code, _, stderr := a.sayAt("backup", "--passphrase-file", secret, file); code != 1 || !strings.Contains(stderr, "--force") {
		t.Errorf("a file that is there: exit code %d: %s", code, stderr)
	}

	b := at{t, filepath.Join(dir, "below", "restored")}
	wrong := filepath.Join(dir, "wrong")
	if err := os.WriteFile(wrong, []byte("something else"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := b.sayAt("restore", "--passphrase-file", wrong, file); code != 4 || !strings.Contains(stderr, "passphrase") {
		t.Errorf("a wrong passphrase: exit code %d: %s", code, stderr)
	}
	if code, _, stderr := a.sayAt("restore", "--passphrase-file", secret, file); code != 4 || !strings.Contains(stderr, "mv ") {
		t.Errorf("restoring over data: exit code %d: %s", code, stderr)
	}
	if _, err := os.Stat(b.home); err == nil {
		t.Error("what was refused left a data directory")
	}
	b.mustSay("restore --passphrase-file", secret, file)
	got := b.sayAll()
	for line, text := range want {
		if got[line] != text {
			t.Errorf("%s says\n%s\nafter restoring, and said\n%s", line, got[line], text)
		}
	}
	for name, there := range map[string]bool{"author/restored": true, "peer.key": false, ".restoring": false} {
		if _, err := os.Stat(filepath.Join(b.home, name)); (err == nil) != there {
			t.Errorf("%s: %v, want it there: %v", name, err, there)
		}
	}
}

// A backup with images works as a cron job would run it, without a node or a terminal.
func TestBackupWithoutNode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	a := at{t, filepath.Join(released.Unpack(t, promises+"8170be9"), "b")}
	secret, file := filepath.Join(dir, "passphrase"), filepath.Join(dir, "dockchain.age")
	for name, text := range map[string]string{secret: "correct horse battery", file: "yesterday's"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out := a.mustSay("backup --images --force -o json --passphrase-file", secret, file)
	if !strings.Contains(out, `"images": true`) {
		t.Errorf("no images in %s", out)
	}
	b := at{t, filepath.Join(dir, "restored")}
	if err := os.Mkdir(b.home, 0o750); err != nil { // as of a service
		t.Fatal(err)
	}
	b.mustSay("restore --passphrase-file", secret, file)
	for _, sub := range []string{"blobs/sha256"} {
		want, err := os.ReadDir(filepath.Join(a.home, sub))
		if err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadDir(filepath.Join(b.home, sub))
		if err != nil || len(got) != len(want) || len(want) == 0 {
			t.Errorf("%s has %d files, %v, want %d", sub, len(got), err, len(want))
		}
	}
	b.mustSay("verify", strings.Fields(b.mustSay("search -o name"))[0])
}

// usersWork is what the program has before TestMain takes less.
var usersWork = scryptWorkFactor

func TestBackupWorkFactor(t *testing.T) {
	t.Parallel()
	if usersWork < 18 {
		t.Errorf("backups are sealed with work %d, want 18 at the least", usersWork)
	}
}
