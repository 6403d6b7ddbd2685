package store

import (
	"errors"
	"path/filepath"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/internal/fsck"
	"github.com/dockchains/dockchain/node/store/loss"
	"github.com/dockchains/dockchain/node/store/recordkind"
	"github.com/dockchains/dockchain/node/store/salvaged"
)

// salvage writes the readable records to a new database in dir.
func (s *Store) salvage(dir string) (lost loss.Loss, err error) {
	committed := readWatermark(s.disk.dir)
	old, err := fsck.Survey(s.disk.records(), committed, watermarkKey)
	if err != nil {
		return lost, err
	}
	defer old.Close()
	lost.Gaps, lost.IsBehind = old.Gaps(), old.IsBehind
	if lost.IsBehind && s.lacksLog() {
		lost = loss.Loss{Set: loss.All(), HasOutdated: true}
	}
	var size int64
	newest := max(committed, 1)
	err = old.Walk(func(r fsck.Record) error {
		newest = max(newest, r.Version)
		if !isKept(r) {
			lost.Keys = append(lost.Keys, r.Key)
			return nil
		}
		lost.Records, size = lost.Records+1, size+int64(len(r.Key)+len(r.Value))
		if r.State == fsck.MaybeOutdated && !recordkind.Of(r.Key).Has(recordkind.Disposable) {
			lost.HasOutdated = true
		}
		return nil
	})
	if err != nil {
		return lost, err
	}
	const maxTemporary = 128 << 20 // write-ahead logs, and tables during a compaction
	if err := s.disk.release(size + min(2*size, maxTemporary) + minFreeBytes); err != nil {
		return lost, err
	}
	if err := s.writeSalvaged(filepath.Join(dir, "records"), old, lost.Set, newest+1); err != nil {
		return lost, err
	}
	return lost, fsck.New(filepath.Join(dir, "records")).All(committed) // the disk may still be failing
}

func isKept(r fsck.Record) bool {
	return r.State < fsck.Outdated ||
		(r.State == fsck.Outdated && recordkind.Of(r.Key).Has(recordkind.Restricts|recordkind.Verified))
}

// writeSalvaged creates a database whose newest version is given. Records keep their versions, to which the
// unsyncedFile refers.
func (s *Store) writeSalvaged(records string, old *fsck.Salvage, lost loss.Set, newest uint64) (err error) {
	db, err := badger.OpenManaged(badgerOptions(records, s.log).WithBlockCacheSize(1 << 20).WithIndexCacheSize(0))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	batch := db.NewManagedWriteBatch()
	defer batch.Cancel()
	batch.SetMaxPendingTxns(2)
	dropsLookups, isDamaged := lost.TouchesLogs(), damagedLogs(lost)
	err = old.Walk(func(r fsck.Record) error {
		key, value := r.Key, r.Value
		if author, isLog := logOf(key); isLog && isDamaged(author) {
			key, value = asSalvaged(key, value)
		}
		if key == "" || !isKept(r) || (dropsLookups && recordkind.Of(key).Has(recordkind.Lookup)) {
			return nil
		}
		return batch.SetEntryAt(badger.NewEntry([]byte(key), value), r.Version)
	})
	if err != nil {
		return err
	}
	return errors.Join(batch.SetEntryAt(badger.NewEntry([]byte(watermarkKey), nil), newest), batch.Flush())
}

// logOf returns the author of whose log the record key is a part. The evidence of a fault is none.
func logOf(key string) (_ ledger.AuthorID, isLog bool) {
	rest, isLog := strings.CutPrefix(key, recordkind.Ledger)
	_, rest, _ = strings.Cut(rest, "/")
	author, _ := salvaged.ParseSuffix(rest)
	return author, isLog && !strings.HasPrefix(key, faultPrefix)
}

// damagedLogs returns a function that reports whether a part of an author's log may be lost.
func damagedLogs(lost loss.Set) func(ledger.AuthorID) bool {
	var last ledger.AuthorID // keys come in order
	var isDamaged bool
	return func(author ledger.AuthorID) bool {
		if author != last {
			last, isDamaged = author, lost.Touches(logPrefixes(author)...)
			for _, prefix := range []string{headPrefix, applyPrefix, forgetPrefix, stagePrefix, targetPrefix, swappingPrefix} {
				isDamaged = isDamaged || lost.MayHave(prefix+string(author))
			}
		}
		return isDamaged
	}
}

// asSalvaged converts a log's record to one of package salvaged. The key is "" if the ledger can derive the record.
func asSalvaged(key string, value []byte) (string, []byte) {
	if suffix, isLeaf := strings.CutPrefix(key, leafPrefix); isLeaf {
		return storagePrefix + salvaged.LeafKey(salvaged.ParseSuffix(suffix)), value
	}
	author, _ := logOf(key)
	isHead := strings.HasPrefix(key, headPrefix) || strings.HasPrefix(key, swappingPrefix)
	if h, err := decodeHead(author, value); err == nil && isHead {
		return storagePrefix + salvaged.HeadKey(author, h.Size), h.Checkpoint
	}
	return "", nil
}
