package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/testnet/released"
)

// The variable accepts a released key for CI, and the name of its file. TestReleasedKeeper publishes with that key.
func TestReleasedCIKey(t *testing.T) {
	t.Parallel()
	file := filepath.Join(released.Unpack(t, promises+"35ef913/keeper"), "ci.key")
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	key := strings.TrimSpace(string(b))
	for form, value := range map[string]string{"text": key, "a file": file} {
		g := &global{env: lookupIn(map[string]string{"DOCKCHAIN_CI_KEY": value})}
		if _, err := g.readCIKey(); err != nil || strings.TrimSpace(g.ciKey) != key {
			t.Errorf("the key is not read as %s: %v", form, err)
		}
	}
}

// addKeeperOutput adds what a new keeper and its author print for the commands that are new in 35ef913.
func addKeeperOutput(t *testing.T, documents map[string][]byte, layout string) {
	t.Helper()
	keeper, author := filepath.Join(t.TempDir(), "keeper"), filepath.Join(t.TempDir(), "author")
	words := []string{"LAYOUT", layout}
	run := func(home, line string) []byte {
		args := append(strings.Fields(strings.NewReplacer(words...).Replace(line)), "--home", home, "-o", "json")
		code, out, stderr := executeIn(t.Context(), nil, args...)
		if code != 0 {
			t.Fatalf("%s: exit code %d: %s", line, code, stderr)
		}
		return []byte(out)
	}
	status := func(home string) (s api.Status) {
		if err := json.Unmarshal(run(home, "status"), &s); err != nil {
			t.Fatal(err)
		}
		return s
	}
	defer startIsolatedNode(t, keeper)()
	defer startIsolatedNode(t, author, "--work=16")() // the keeper refuses a log without proof of work
	words = append(words, "KEEPER", status(keeper).Addresses.Peer[0], "AUTHOR", status(author).Author)
	for _, c := range []struct{ home, line string }{
		{keeper, "status --outage"},
		{keeper, "pin --follow AUTHOR/* --keep 1"},
		{author, "publish oci:LAYOUT --as me/app:1 --keeper KEEPER"},
		{author, "author ci-key --keeper KEEPER"},
	} {
		documents["dockchain "+c.line] = run(c.home, c.line)
	}
}
