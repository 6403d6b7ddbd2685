//go:build e2e

package store

import (
	"bytes"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
)

// Reopening the database is invisible to concurrent readers and writers.
func TestReopenUnderReadersAndWriters(t *testing.T) {
	t.Parallel()
	s := open(t)
	var work sync.WaitGroup
	var done atomic.Bool
	var rounds atomic.Int64
	for n := range 4 {
		work.Go(func() {
			for i := 0; !done.Load(); i++ {
				key, value := fmt.Sprint(n, "/", i), []byte(fmt.Sprint("value ", i))
				err := s.Storage().Update(func(tx kv.Txn) error { return tx.Set(key, value) })
				if err == nil {
					err = s.Storage().View(func(tx kv.Txn) error {
						got, err := tx.Get(key)
						if err == nil && !bytes.Equal(got, value) {
							err = fmt.Errorf("%s is %q", key, got)
						}
						return err
					})
				}
				if err != nil {
					t.Errorf("%s: %v", key, err)
					return
				}
				rounds.Add(1)
			}
		})
	}
	for range 5 {
		before := s.db
		for s.db == before && !t.Failed() {
			if err := s.reopen(t.Context()); err != nil {
				t.Error(err)
			}
		}
		for seen := rounds.Load(); rounds.Load() == seen && !t.Failed(); {
			runtime.Gosched()
		}
	}
	done.Store(true)
	work.Wait()
	if err := s.db.Close(); err != nil { // as when it could not be opened again
		t.Fatal(err)
	}
	if err := s.Reclaim(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := s.Storage().View(func(tx kv.Txn) error { _, err := tx.Get("0/0"); return err }); err != nil {
		t.Errorf("once it is open again: %v", err)
	}
}
