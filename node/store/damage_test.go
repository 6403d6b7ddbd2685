package store

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/damage/damagetest"
	"github.com/dockchains/dockchain/node/store/internal/fsck"
)

func succeed(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func setRecord(b kv.Bucket, key, value string) error {
	return b.Update(func(tx kv.Txn) error { return tx.Set(key, []byte(value)) })
}

// closedCache returns the directory of a pure cache that has a table and a value log.
func closedCache(t *testing.T) string {
	t.Helper()
	s := open(t)
	succeed(t, s.MarkIfPureCache(ledger.AuthorIDOf(nil), true), setRecord(s.Upstream(), "small", "value"),
		setRecord(s.Upstream(), "large", strings.Repeat("x", 2*valueThreshold)), s.Close())
	return s.disk.dir
}

func TestWhichDatabasesHealByThemselves(t *testing.T) {
	t.Parallel()
	cache := closedCache(t)
	writing := func(key, value string) func(*Store) error {
		return func(s *Store) error { return setRecord(s.Storage(), key, value) }
	}
	for name, tc := range map[string]struct {
		use   func(*Store) error
		heals bool
	}{
		"a time of use":      {writing("used/x", ""), true},
		"a stranger's claim": {writing("claimed/example.com", `{"means":"x"}`), true},
		"a name in use":      {writing("claimed/example.com", `{"means":"x","used":true}`), false},
		"an unknown record":  {writing("new/x", ""), false},
		"a private network":  {(*Store).MarkPrivate, false},
		"an older program": {func(s *Store) error {
			return errors.Join(s.Close(), os.Truncate(filepath.Join(s.disk.dir, "lock"), 0))
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := damagetest.Copy(t, cache)
			s := openAt(t, dir)
			succeed(t, tc.use(s), s.Close(), openAt(t, dir).Close())
			records := s.disk.records()
			damagetest.Apply(t, "missing", filepath.Join(records, "MANIFEST"))
			if tc.heals {
				openAt(t, dir)
				damagetest.Largest(t, records, setAsideDir+"/*/*.sst")
				return
			}
			before := tree(t, records)
			if _, err := OpenSmall(dir, testLog(t)); !errors.Is(err, ErrCorrupt) || tree(t, records) != before {
				t.Errorf("got %v, want ErrCorrupt and unchanged files", err)
			}
		})
	}
}

func TestWhatIsNotDamage(t *testing.T) {
	t.Parallel()
	cache := closedCache(t)
	for name, prepare := range map[string]func(t *testing.T, dir string) string{
		"a lock": func(t *testing.T, dir string) string { return openAt(t, dir).disk.dir },
		"a file that cannot be opened": func(t *testing.T, dir string) string {
			table := damagetest.Largest(t, dir, "records/*.sst")
			succeed(t, os.Remove(table), os.Symlink(table, table)) // unlike a mode, this also stops root
			return dir
		},
		"a deletion as the last write": func(t *testing.T, dir string) string {
			s := openAt(t, dir)
			succeed(t, s.Upstream().Update(func(tx kv.Txn) error { return tx.Delete("large") }))
			succeed(t, s.view(func(*badger.Txn) error { return nil }), s.Close())
			return dir
		},
		"an interrupted compaction": func(t *testing.T, dir string) string {
			succeed(t, copyFile(damagetest.Largest(t, dir, "records/*.sst"), filepath.Join(dir, "records", "000099.sst")))
			return dir
		},
		"an interrupted flush": func(t *testing.T, dir string) string {
			s := openAt(t, dir)
			succeed(t, setRecord(s.Upstream(), "new", "value"))
			crashed := damagetest.Copy(t, dir)
			succeed(t, s.Close())
			succeed(t, copyFile(damagetest.Largest(t, dir, "records/*.sst"), filepath.Join(crashed, "records", "000099.sst")))
			return crashed
		},
		"a torn write": func(t *testing.T, dir string) string {
			s := openAt(t, dir)
			before := encodeWatermark(readWatermark(dir))
			succeed(t, setRecord(s.Upstream(), "large", strings.Repeat("y", 4*valueThreshold)))
			dir = damagetest.Copy(t, dir)
			write(t, filepath.Join(dir, watermarkFile), string(before))
			damagetest.Apply(t, "cut short", damagetest.Largest(t, dir, "records/*.mem"))
			damagetest.Apply(t, "cut short", damagetest.Largest(t, dir, "records/*.vlog"))
			write(t, filepath.Join(dir, "records", "000099.sst"), "half a table")
			return dir
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := prepare(t, damagetest.Copy(t, cache))
			s, err := OpenSmall(dir, testLog(t))
			if err == nil {
				succeed(t, s.Close())
			}
			_, aside := os.Stat(filepath.Join(dir, "records", setAsideDir))
			if damage.In(err) != nil || !errors.Is(aside, fs.ErrNotExist) {
				t.Errorf("it counts as damage: %v", err)
			}
		})
	}
}

func TestEveryFlipInATableIsNoticedOrHarmless(t *testing.T) {
	t.Parallel()
	dir := closedCache(t)
	table := damagetest.Largest(t, dir, "records/*.sst")
	info, err := os.Stat(table)
	succeed(t, err)
	dump := func() (all []byte) {
		s := openAt(t, damagetest.Copy(t, dir))
		_, err := s.Copy(allBlobs, func() error { return nil }, func(key string, value []byte) error {
			all = append(append(all, key...), value...)
			return nil
		})
		succeed(t, err, s.Close())
		return all
	}
	want := dump()
	for offset := range info.Size() {
		damagetest.Flip(t, table, offset)
		if err := fsck.New(filepath.Dir(table)).All(0); damage.In(err) == nil && !bytes.Equal(dump(), want) {
			t.Errorf("a flip at %d changes the records: %v", offset, err)
		}
		damagetest.Flip(t, table, offset)
	}
}

func TestDamageWhileOpen(t *testing.T) {
	t.Parallel()
	cache := closedCache(t)
	for name, tc := range map[string]struct {
		file string
		use  func(*Store) error
	}{
		"verifying": {"*.sst", (*Store).Verify},
		"closing":   {"*.sst", func(s *Store) error { return errors.Join(s.Close(), s.failure()) }},
		"a value":   {"*.vlog", func(s *Store) error { return s.get(upstreamPrefix+"large", new(any)) }},
		"cosigning": {"*.sst", func(s *Store) error {
			return s.Witness().Swap(t.Context(), "log", witness.Record{}, witness.Record{})
		}},
		"signing": {"*.sst", func(s *Store) error {
			head := ledger.Head{Size: 1, Checkpoint: []byte("x")}
			return s.Ledgers().Commit(t.Context(), s.self, 0, [][]byte{{1}}, nil, nil, head)
		}},
		"a backup": {"*.sst", func(s *Store) error {
			_, err := s.Copy(allBlobs, func() error { return nil }, func(string, []byte) error { return nil })
			return err
		}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := damagetest.Copy(t, cache)
			s := openAt(t, dir)
			defer s.db.Close()
			succeed(t, s.MarkIfPureCache(ledger.AuthorIDOf(nil), false))
			damagetest.Flip(t, damagetest.Largest(t, s.disk.records(), tc.file), 40)
			if err := tc.use(s); damage.In(err) == nil {
				t.Fatalf("got %v, want damage", err)
			}
			if err := setRecord(s.Upstream(), "later", ""); err == nil {
				t.Error("the store still writes")
			}
			if err := s.Run(t.Context()); !errors.Is(err, ErrCorrupt) {
				t.Errorf("Run returned %v", err)
			}
			succeed(t, s.Close())
			if _, err := OpenSmall(dir, testLog(t)); !errors.Is(err, ErrCorrupt) {
				t.Errorf("the next Open returned %v", err)
			}
		})
	}
}

func FuzzDecodeWatermark(f *testing.F) {
	f.Add(encodeWatermark(7))
	f.Fuzz(func(t *testing.T, b []byte) {
		if version := decodeWatermark(b); version != 0 && !bytes.HasPrefix(b, encodeWatermark(version)) {
			t.Errorf("%x counts as %d", b, version)
		}
	})
}
