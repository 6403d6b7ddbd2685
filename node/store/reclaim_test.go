package store

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/reputation"
)

// rewrite replaces the records of twenty peers, of so many bytes each.
func rewrite(t testing.TB, s *Store, size int) (last []byte) {
	t.Helper()
	changes := make([]reputation.Change, 20)
	for i := range changes {
		last = make([]byte, size)
		for j := range last {
			last[j] = byte(rand.Uint32())
		}
		changes[i] = reputation.Change{Subject: reputation.Subject{Kind: reputation.Peer, ID: fmt.Sprint("peer", i)}, Record: last}
	}
	if err := s.SaveReputation(changes); err != nil {
		t.Fatal(err)
	}
	return last
}

func sizeOf(t testing.TB, s *Store) int64 {
	t.Helper()
	n, err := dirUsage(filepath.Join(s.disk.dir, "records"))
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func readLast(t testing.TB, s *Store) []byte {
	t.Helper()
	var got []byte
	err := s.Notify().View(func(kv.Txn) error { return nil })
	if err == nil {
		err = bucket{s, reputationPrefix, nil}.View(func(tx kv.Txn) (err error) {
			got, err = tx.Get("peer/peer19")
			return err
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// Compaction reclaims overwritten records, both in tables and in value logs.
func TestStaleRecordsTakeNoRoom(t *testing.T) {
	t.Parallel()
	for _, size := range []int{900, 30_000} {
		t.Run(fmt.Sprint(size, " bytes"), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			s, err := Open(dir, testLog(t))
			if err != nil {
				t.Fatal(err)
			}
			held, most := int64(20*size), int64(0)
			var last []byte
			for written := int64(0); written < 24<<20; written += held {
				last = rewrite(t, s, size)
				if written%(1<<20) < held {
					if err := s.Reclaim(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
				most = max(most, sizeOf(t, s))
			}
			if most > 2*held+3*compactMinGrowth {
				t.Errorf("%d bytes on the disk for %d", most, held)
			}
			if got := readLast(t, s); !bytes.Equal(got, last) {
				t.Errorf("the last record is another one, of %d bytes", len(got))
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if s, err = Open(dir, testLog(t)); err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			if got := readLast(t, s); !bytes.Equal(got, last) {
				t.Errorf("after a restart the last record is another one, of %d bytes", len(got))
			}
		})
	}
}

// A database that was never compacted shrinks after the next start.
func TestGrownDatabaseGetsSmall(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := Open(dir, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	var last []byte
	for range 100 {
		last = rewrite(t, s, 30_000)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if s, err = Open(dir, testLog(t)); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	grown := sizeOf(t, s)
	if err := s.Reclaim(t.Context()); err != nil {
		t.Fatal(err)
	}
	if n := sizeOf(t, s); grown < 40<<20 || n > 2<<20 {
		t.Errorf("%d bytes of %d are left", n, grown)
	}
	if got := readLast(t, s); !bytes.Equal(got, last) {
		t.Errorf("the last record is another one, of %d bytes", len(got))
	}
}
