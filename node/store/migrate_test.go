package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"
)

// renamed is a program with another format, in which petnames are under another prefix.
func renamed(do func(*Store) error) schema {
	return schema{format: 2, migrations: []migration{{from: 1, to: 2, do: do}}}
}

// rename moves one record a transaction, and fails before the last where it is told to.
func rename(cut *bool) func(*Store) error {
	return func(s *Store) error {
		for _, name := range []string{"alice", "bob"} {
			err := s.update(func(txn *badger.Txn) error {
				b, err := getBytes(txn, "alias/"+name)
				if errors.Is(err, ErrNotFound) {
					return nil // it was moved before
				}
				return errors.Join(err, txn.Set([]byte("petname/"+name), b), txn.Delete([]byte("alias/"+name)))
			})
			if err != nil {
				return err
			}
			if *cut {
				*cut = false
				return errors.New("killed")
			}
		}
		return nil
	}
}

// Older data is copied and then migrated, even after an interruption. The older program rejects the result, names the
// copy, and can open the copy.
func TestMigration(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	dir, kept := filepath.Join(home, "db"), filepath.Join(home, "backup-format-1")
	s := openAt(t, dir)
	put(t, s, "alias/alice", `{"author":"a"}`)
	put(t, s, "alias/bob", `{"author":"b"}`)
	s.Close()

	cut := true
	l := renamed(rename(&cut))
	if _, err := openAs(dir, profile{memTable: smallMemTable}, testLog(t), l); err == nil || err.Error() == "" || cut {
		t.Fatalf("a migration that is cut short: error %v", err)
	}
	var newer *VersionError
	if _, err := openAs(dir, profile{memTable: smallMemTable}, testLog(t), schema{format: 1}); !errors.As(err, &newer) || newer.Copy != kept || newer.Found != 2 {
		t.Fatalf("the older program says %v, want ErrVersion with %s", err, kept)
	}
	for range 2 {
		s, err := openAs(dir, profile{memTable: smallMemTable}, testLog(t), l)
		if err != nil {
			t.Fatalf("going on: %v", err)
		}
		for key, want := range map[string]error{"petname/alice": nil, "petname/bob": nil, "alias/alice": ErrNotFound, "alias/bob": ErrNotFound, migratingKey: ErrNotFound} {
			var v any
			if err := s.get(key, &v); !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", key, err, want)
			}
		}
		if err := s.PutBack(func() error { return errors.New("called") }); err != nil {
			t.Errorf("the data was not put back: %v", err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}

	if err := errors.Join(os.RemoveAll(dir), os.Rename(kept, dir)); err != nil {
		t.Fatal(err)
	}
	s = openAt(t, dir)
	if a, err := s.Aliases(); err != nil || len(a) != 2 {
		t.Errorf("the copy has the names %v, %v, want two", a, err)
	}
	heard := 0
	hear := func() error { heard++; return nil }
	if err := errors.Join(s.PutBack(hear), s.PutBack(hear)); err != nil || heard != 1 {
		t.Errorf("that the data was put back is heard %d times, %v, want once", heard, err)
	}
}

// The pre-upgrade copy is unaffected when Badger later deletes tables.
func TestCopyOutlivesTables(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	dir := filepath.Join(home, "db")
	s := openAt(t, dir)
	put(t, s, "alias/alice", `{"author":"a"}`)
	s.Close()
	s, err := openAs(dir, profile{memTable: smallMemTable}, testLog(t), renamed(func(s *Store) error {
		return errors.Join(s.db.DropAll(), s.setFormat(2))
	}))
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	var v any
	if err := openAt(t, filepath.Join(home, "backup-format-1")).get("alias/alice", &v); err != nil {
		t.Errorf("the copy lost it: %v", err)
	}
}

// A new database starts in the newest format, without a copy.
func TestNothingToMigrate(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	s, err := openAs(filepath.Join(home, "db"), profile{memTable: smallMemTable}, testLog(t), renamed(func(*Store) error { return errors.New("called") }))
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	if _, err := os.Stat(filepath.Join(home, "backup-format-1")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a copy of nothing: %v", err)
	}
}
