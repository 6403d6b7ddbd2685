package store

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
)

// Empty files left by a kill neither prevent opening nor lose data.
func TestOpensAfterAKillBetweenSteps(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := Open(dir, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Notify().Update(func(tx kv.Txn) error { return tx.Set("said", []byte("yes")) }); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, unmade := range []string{"00999.mem", "000999.vlog"} {
		if err := os.WriteFile(filepath.Join(dir, "records", unmade), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if s, err = Open(dir, testLog(t)); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	err = s.Notify().View(func(tx kv.Txn) error {
		b, err := tx.Get("said")
		if string(b) != "yes" {
			t.Errorf("what was said is %q", b)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
