//go:build e2e

package gpg

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
)

// someone has a key with a passphrase, which pinentry gives or not. GnuPG's own variables
// name the home, so these tests are not run side by side.
func someone(t *testing.T, pinentry string) {
	t.Helper()
	home := gpgtest.New(t).Home
	t.Setenv("GNUPGHOME", home)
	script := filepath.Join(home, "pinentry")
	if err := os.WriteFile(script, []byte(pinentry), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, "gpg-agent.conf"), []byte("pinentry-program "+script+"\nmax-cache-ttl 0\ndefault-cache-ttl 0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("gpg", "--batch", "--pinentry-mode", "loopback", "--passphrase", "secret", "--quick-generate-key", "alice", "ed25519", "sign", "never").CombinedOutput()
	if err != nil {
		t.Fatalf("making a key: %v: %s", err, out)
	}
}

// Pinentries speak the Assuan protocol.
const (
	gives   = "#!/bin/sh\necho OK\nwhile read -r word rest; do\n[ \"$word\" = GETPIN ] && echo 'D secret'\necho OK\n[ \"$word\" = BYE ] && exit\ndone\n"
	cancels = "#!/bin/sh\necho OK\nwhile read -r word rest; do\nif [ \"$word\" = GETPIN ]; then echo 'ERR 83886179 Operation cancelled'; else echo OK; fi\n[ \"$word\" = BYE ] && exit\ndone\n"
)

func TestSign(t *testing.T) {
	someone(t, gives)
	s, err := Sign(t.Context(), "alice", strings.NewReader("text"))
	if err != nil {
		t.Fatal(err)
	}
	if f := s.Check([]byte("text"), time.Now()); f != nil {
		t.Errorf("the signature: %v", f)
	}
	if f := s.Check([]byte("text\n"), time.Now()); f == nil {
		t.Error("it is good for another text")
	}
	again, err := Read(s.Bytes())
	if err != nil || len(again) != 1 || !again[0].Signature.By(s.Key) {
		t.Errorf("read again: %v, %v", again, err)
	}
	for _, key := range []string{"bob", "", "--version", "00000000"} {
		if _, err := Sign(t.Context(), key, strings.NewReader("text")); !errors.Is(err, ErrNoKey) {
			t.Errorf("key %q: %v", key, err)
		}
	}
}

func TestSignCancelled(t *testing.T) {
	someone(t, cancels)
	if _, err := Sign(t.Context(), "alice", strings.NewReader("text")); !errors.Is(err, ErrCancelled) {
		t.Errorf("no passphrase: %v", err)
	}
	t.Setenv("PATH", t.TempDir())
	if _, err := Sign(t.Context(), "alice", strings.NewReader("text")); !errors.Is(err, ErrNoProgram) {
		t.Errorf("no gpg: %v", err)
	}
}
