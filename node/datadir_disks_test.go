package node

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upkeep/healing"
)

// withDataDir calls use with an offline node.
func withDataDir(t *testing.T, home string, use func(*Node) error) {
	t.Helper()
	n, err := OpenOffline(Config{Home: home, WorkBits: -1}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(use(n), n.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestGroupRightsAreRemoved(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	key := filepath.Join(home, "author", "signing.key")
	withDataDir(t, home, func(n *Node) error {
		return errors.Join(os.Chmod(key, 0o660), os.Chmod(n.cfg.WitnessKeyFile(), 0o660))
	})
	withDataDir(t, home, func(*Node) error { return nil })
	if info, err := os.Stat(key); err != nil || info.Mode() != 0o600 {
		t.Errorf("the key is %v, %v", info, err)
	}
}

func TestLinkToMissingDisk(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	if err := os.Symlink("unmounted", filepath.Join(home, "networks")); err != nil {
		t.Fatal(err)
	}
	_, err := OpenOffline(Config{Home: home, WorkBits: -1}, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "networks is a link to unmounted") {
		t.Errorf("got %v", err)
	}
}

// Version 2027-01-05 repairs the database in the same way, but does not know db.required.
func TestRepairedDatabaseIsStillTheRequiredOne(t *testing.T) {
	t.Parallel()
	home, log := t.TempDir(), slog.New(slog.DiscardHandler)
	withDataDir(t, home, func(n *Node) error { return n.primary.Store.UnmarkPureCache() })
	damaged := os.WriteFile(filepath.Join(home, "db", "records", "MANIFEST"), make([]byte, 64), 0o600)
	if err := errors.Join(damaged, store.Repair(filepath.Join(home, "db"), log)); err != nil {
		t.Fatal(err)
	}
	if err := healing.In(home, log).CheckMounted(); err != nil {
		t.Error(err)
	}
}

func TestRestoreIntoLinkedFolders(t *testing.T) {
	t.Parallel()
	var archive bytes.Buffer
	blob := digest.FromString("x")
	withDataDir(t, t.TempDir(), func(n *Node) error {
		err := n.primary.Blobs.Put(t.Context(), blob, 1, strings.NewReader("x"))
		return errors.Join(err, n.primary.Backup(t.Context(), &archive, api.AllImages))
	})
	home, disks := t.TempDir(), map[string]string{}
	for _, name := range []string{"author", "blobs", "db", "index"} {
		disks[name] = t.TempDir()
		if err := os.Symlink(disks[name], filepath.Join(home, name)); err != nil {
			t.Fatal(err)
		}
	}
	restore := func(b []byte) error {
		_, err := datadir.Restore(t.Context(), bytes.NewReader(b), home, true, slog.New(slog.DiscardHandler))
		return err
	}
	if err := restore(archive.Bytes()[:archive.Len()-2048]); err == nil || !datadir.IsNew(home) || !filesys.IsEmpty(home) {
		t.Fatalf("a truncated backup must fail and leave no files: %v", err)
	}
	if err := restore(archive.Bytes()); err != nil {
		t.Fatal(err)
	}
	if err := restore(archive.Bytes()); !errors.Is(err, datadir.ErrHasData) {
		t.Errorf("restoring twice: %v", err)
	}
	withDataDir(t, home, func(n *Node) error { return n.primary.Blobs.Verify(t.Context(), blob) })
	for name, disk := range disks {
		if filesys.IsEmpty(disk) {
			t.Errorf("%s is not on its disk", name)
		}
	}

	foreign := filepath.Join(disks["blobs"], "photo")
	if err := errors.Join(os.WriteFile(foreign, nil, 0o600), datadir.Remove(home)); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(foreign); err != nil || !filesys.IsEmpty(disks["blobs"]) {
		t.Errorf("Remove must delete the blobs and keep other files: %v", err)
	}
}
