package store

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/damage/damagetest"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/storage/loss"
)

func TestOnlyCopiesOfOpenDatabasesAreBehind(t *testing.T) {
	t.Parallel()
	s := open(t)
	dir, canTell := s.disk.dir, fileIdentity(s.lock.f) != ""
	succeed(t, s.MarkIfPureCache(ledger.AuthorIDOf(nil), true))
	cache := damagetest.Copy(t, dir)
	succeed(t, setRecord(s.Registry(), "tag", "1"))
	running, damaged, older := damagetest.Copy(t, dir), damagetest.Copy(t, dir), damagetest.Copy(t, dir)
	lock, err := os.ReadFile(filepath.Join(dir, "lock"))
	succeed(t, err, s.Close())
	stopped, moved := damagetest.Copy(t, dir), filepath.Join(t.TempDir(), "db")
	succeed(t, os.WriteFile(filepath.Join(dir, "lock"), lock, 0o600), os.Rename(dir, moved))
	copy(lock, "99999999")
	succeed(t, os.WriteFile(filepath.Join(older, "lock"), lock, 0o600))
	damagetest.Apply(t, "missing", filepath.Join(damaged, "records", "MANIFEST"))
	for name, c := range map[string]struct {
		dir  string
		want bool
	}{
		"running":                  {running, canTell},
		"running and damaged":      {damaged, canTell},
		"a pure cache":             {cache, false},
		"stopped":                  {stopped, false},
		"killed and moved":         {moved, false},
		"used by an older program": {older, false},
	} {
		succeed(t, Repair(c.dir, testLog(t)))
		if lost, err := loss.Read(c.dir); err != nil || lost.IsBehind != c.want {
			t.Errorf("%s: got %+v, %v", name, lost, err)
		}
	}
}
