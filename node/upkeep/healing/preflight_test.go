package healing

import (
	"errors"
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
)

func TestOnlyCopiedKeepersAreGuarded(t *testing.T) {
	home, log := t.TempDir(), slog.New(slog.DiscardHandler)
	db, err := store.OpenSmall(filepath.Join(home, "db"), log)
	if err != nil {
		t.Fatal(err)
	}
	other := damagetest.Copy(t, home)
	err = keeperstate.In(home).MarkKeeper()
	running := damagetest.Copy(t, home)
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	canTell := store.WasCopiedOpen(filepath.Join(running, "db")) // it depends on the file system
	for dir, want := range map[string]bool{running: canTell, other: false, damagetest.Copy(t, home): false} {
		err := In(dir, log).GuardCopiedKeeper()
		if got := !keeperstate.In(dir).IsConfirmed("alice"); err != nil || got != want {
			t.Errorf("%s is guarded: %v, %v", dir, got, err)
		}
	}
}
