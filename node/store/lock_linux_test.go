package store

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/store/damage/damagetest"
)

func TestWasCopiedOpen(t *testing.T) {
	t.Parallel()
	s := open(t)
	dir, canTell := s.disk.dir, fileIdentity(s.lock.f) != ""
	running, older := damagetest.Copy(t, dir), damagetest.Copy(t, dir)
	lock, err := os.ReadFile(filepath.Join(dir, "lock"))
	succeed(t, err, s.Close())
	stopped, moved := damagetest.Copy(t, dir), filepath.Join(t.TempDir(), "db")
	succeed(t, os.WriteFile(filepath.Join(dir, "lock"), lock, 0o600), os.Rename(dir, moved))
	copy(lock, "99999999")
	succeed(t, os.WriteFile(filepath.Join(older, "lock"), lock, 0o600))
	for name, c := range map[string]struct {
		dir  string
		want bool
	}{
		"running":                  {running, canTell},
		"stopped":                  {stopped, false},
		"killed and moved":         {moved, false},
		"used by an older program": {older, false},
	} {
		if got := WasCopiedOpen(c.dir); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
