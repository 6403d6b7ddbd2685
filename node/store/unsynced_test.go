package store

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
)

func setting(key, value string) func(kv.Txn) error {
	return func(tx kv.Txn) error { return tx.Set(key, []byte(value)) }
}

func wantRecords(t *testing.T, b kv.Bucket, want string) {
	t.Helper()
	var all []string
	err := b.View(func(tx kv.Txn) error {
		for key, value := range tx.Each("", "") {
			all = append(all, key+"="+string(value))
		}
		return nil
	})
	if got := strings.Join(all, " "); got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestUnsyncedRecordsAfterCrash(t *testing.T) {
	t.Parallel()
	nothing := func(*Store) error { return nil }
	update := func(s *Store) error { return s.Upstream().Update(setting("a", "2")) }
	for name, tt := range map[string]struct {
		then    func(*Store) error
		percent int // of the log that survives, even if it was deleted
		want    string
	}{
		"kill":            {nothing, 100, "a=1 b="},
		"power cut":       {nothing, 0, "old=0"},
		"torn log":        {nothing, 50, "a=1 old=0"},
		"sync":            {(*Store).Sync, 0, "a=1 b="},
		"update":          {update, 0, "a=2 b="},
		"log comes back":  {update, 100, "a=2 b="},
		"reserve":         {func(s *Store) error { return kv.MakeRoom(s.Upstream(), setting("a", "2")) }, 100, "a=2 b="},
		"another bucket":  {func(s *Store) error { return s.Notify().Update(setting("a", "2")) }, 100, "a=1 b="},
		"earlier release": {func(s *Store) error { return s.upstream().bucket.Update(setting("a", "2")) }, 100, "a=2 old=0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t)
			b := s.Upstream()
			err := errors.Join(
				b.Update(setting("old", "0")),
				kv.UpdateUnsynced(b, setting("a", "1")),
				kv.UpdateUnsynced(b, setting("b", "")),
				kv.UpdateUnsynced(b, func(tx kv.Txn) error { return tx.Delete("old") }),
			)
			_ = kv.UpdateUnsynced(b, func(tx kv.Txn) error { return errors.Join(tx.Delete("a"), ErrInvalid) })
			wantRecords(t, b, "a=1 b=")
			log, readErr := os.ReadFile(s.unsyncedPath())
			err = errors.Join(err, readErr, tt.then(s))
			s.unsynced.Store(nil)
			err = errors.Join(err, s.Close(), os.WriteFile(s.unsyncedPath(), log[:len(log)*tt.percent/100], 0o600))
			if err != nil {
				t.Fatal(err)
			}
			wantRecords(t, openAt(t, s.disk.dir).Upstream(), tt.want)
		})
	}
}

func TestUnsyncedRecordsAreBounded(t *testing.T) {
	t.Parallel()
	s := open(t)
	for i := range maxUnsyncedKeys + 1 {
		err := kv.UpdateUnsynced(s.Upstream(), setting(fmt.Sprint(i), ""))
		if isSynced := s.unsynced.Load() == nil; err != nil || isSynced != (i == maxUnsyncedKeys) {
			t.Fatalf("write %d: synced = %v, %v", i, isSynced, err)
		}
	}
}

func FuzzDecodeChanges(f *testing.F) {
	f.Add((&changeSet{Since: 1, Values: map[string][]byte{"a": {1}, "b": nil}}).line())
	f.Fuzz(func(t *testing.T, log []byte) {
		if c := decodeChanges(log); c != nil && (c.logSize > len(log) || decodeChanges(c.line()) == nil) {
			t.Errorf("got %+v", c)
		}
	})
}
