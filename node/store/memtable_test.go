package store

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/kv"
)

func TestReplaysTheLargerLogOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	running, crashed := t.TempDir(), t.TempDir()
	db, err := badger.Open(badgerOptions(running, testLog(t)).WithMemTableSize(16 << 20).WithValueLogFileSize(1 << 20))
	must(err)
	defer db.Close()
	const records = 14_000
	value := bytes.Repeat([]byte("x"), 1000)
	batch := db.NewWriteBatch()
	for i := range records {
		must(batch.Set(fmt.Append(nil, standingPrefix, i), value))
	}
	must(batch.Flush())
	must(os.CopyFS(filepath.Join(crashed, "records"), os.DirFS(running)))

	for _, want := range []int64{largeMemTable, smallMemTable} {
		s, found := openAt(t, crashed), 0
		must(s.Standing().View(func(tx kv.Txn) error {
			for range tx.Each("", "") {
				found++
			}
			return tx.Err()
		}))
		if size := s.db.Opts().MemTableSize; found != records || size != want {
			t.Errorf("%d records and a memtable of %d bytes, want %d and %d", found, size, records, want)
		}
		must(s.Close())
	}
}

// A log's head and state must fit into the transaction that is open, or they would not be written atomically.
func TestLedgerLimitsFitATransaction(t *testing.T) {
	t.Parallel()
	db := open(t).db
	const recordOverhead, keyPrefix = 12, 80
	records := int64(txnFlushRecords + maxDirect + 2)
	size := txnFlushBytes + valueThreshold + maxDirectBytes + maxDirect*keyPrefix + records*recordOverhead
	if records >= db.MaxBatchCount() || size >= db.MaxBatchSize() {
		t.Errorf("%d records and %d bytes, but Badger allows %d and %d", records, size, db.MaxBatchCount(), db.MaxBatchSize())
	}
}

func TestOpenAllowsTransactionsOfTwoMegabytes(t *testing.T) {
	t.Parallel()
	s, err := Open(t.TempDir(), testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	err = s.Standing().Update(func(tx kv.Txn) error {
		for i := range 2000 {
			if err := tx.Set(fmt.Sprint(i), make([]byte, 1000)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
