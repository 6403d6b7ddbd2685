//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/ledger/openpgp/gpgtest"
)

func TestLoadRefusesPrivateKeyring(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	private := filepath.Join(dir, "private.asc")
	g := gpgtest.New(t)
	id := g.Key("alice", "ed25519", "sign", "never")
	if err := os.WriteFile(private, g.Run(nil, "--armor", "--export-secret-keys", id), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, err := loaded(t, dir, nil, "--keyring", private, "nothing.tar")
	if code != 2 || out != "" || !strings.Contains(err, "a private OpenPGP key") {
		t.Errorf("exit code %d, %q, %s", code, out, err)
	}
}
