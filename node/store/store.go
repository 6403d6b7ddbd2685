package store

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/internal/fsck"
)

// Errors of the store, other than I/O errors.
var (
	// ErrNotFound says that there is no such record.
	ErrNotFound = sentinel.ErrNoRecord
	// ErrCorrupt says that a record cannot be read back.
	ErrCorrupt = errors.New("corrupt record")
	// ErrLocked says that another process has the data directory open; the
	// error is a [*LockedError].
	ErrLocked = errors.New("data directory is in use")
	// ErrVersion says that a newer program wrote the data directory. Nothing in it
	// was changed. The error is a [*VersionError] where the format is known.
	ErrVersion = errors.New("data directory was written by a newer version")
	// ErrInvalid says that a value cannot be stored: it is out of bounds.
	ErrInvalid = errors.New("invalid value")
	// ErrClosed says that the store was closed.
	ErrClosed = kv.ErrClosed
)

// LockedError is the error of [OpenSmall] when another process has the directory.
type LockedError struct {
	Dir string
	PID int // process that holds the lock; 0 if unknown
}

func (e *LockedError) Error() string {
	if e.PID == 0 {
		return fmt.Sprintf("%v: %s", ErrLocked, e.Dir)
	}
	return fmt.Sprintf("%v: %s is open in process %d", ErrLocked, e.Dir, e.PID)
}

// Is makes errors.Is(err, ErrLocked) true.
func (e *LockedError) Is(target error) bool { return target == ErrLocked }

// Store is an open database. Its methods may be called concurrently.
type Store struct {
	disk diskReserve
	log  *slog.Logger
	lock *dirLock
	db   *badger.DB // the open database; replaced under useMu when it is reopened for compaction

	self      ledger.AuthorID // the node's own author, once it is known
	marker    pureCacheMarker
	watermark watermark
	readahead readaheadGuard
	checker   *fsck.Checker

	failOnce sync.Once
	failed   chan struct{} // closed when damage is set
	damage   error

	profile profile

	commits   *committer                // batches ledger commits
	witnessed *kv.GroupCommitter[*swap] // batches writes of the checkpoints that this node cosigns

	useMu   sync.RWMutex // read-locked by acquire, so that db is not closed while in use
	closed  bool         // the store is closed; guarded by useMu
	closing chan error   // result of closing Badger, non-nil while that is pending; guarded by useMu

	compactedSize int64        // database size in bytes after the last compaction; used only by reclaim
	deletedBytes  atomic.Int64 // size of the log records that were deleted since then

	unsynced     atomic.Pointer[changeSet] // nil if all is committed; replaced under buckets.upstream
	syncRequests chan struct{}

	writes memo.Counter

	buckets buckets
	writeMu sync.Mutex // serializes read-modify-write operations
}

// OpenSmall opens or creates the database in dir, and migrates older formats. If the format is too new, it returns a
// [*VersionError] and changes nothing. To save memory, a transaction holds only about 1 MB.
func OpenSmall(dir string, log *slog.Logger) (*Store, error) {
	return openAs(dir, profile{memTable: smallMemTable}, log, currentSchema())
}

// OpenQuiet is like [OpenSmall], but a small database uses almost no CPU while it is idle. In return, reads get slow
// after many writes unless [Store.Run] is running.
func OpenQuiet(dir string, log *slog.Logger) (*Store, error) {
	return openAs(dir, profile{memTable: smallMemTable, isQuiet: true}, log, currentSchema())
}

// openAs is OpenSmall with an explicit profile and schema.
func openAs(dir string, p profile, log *slog.Logger, l schema) (_ *Store, err error) {
	if err := checkFiles(dir, l.newest()); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("making data directory: %w", err)
	}
	split := filesys.OnDifferentMounts(dir, filepath.Join(dir, "records"))
	s := &Store{disk: diskReserve{dir: dir, logs: new(sync.Map), split: split}, log: log, profile: p}
	s.checker, s.failed = fsck.New(s.disk.records()), make(chan struct{})
	s.syncRequests = make(chan struct{}, 1)
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if s.lock, err = lockDir(dir); err != nil {
		return nil, err
	}
	if err := s.disk.releaseForOpen(); err != nil { // on some file systems, even reading needs free space
		return nil, fmt.Errorf("opening records: %w", err)
	}
	if err := s.readMarker(); err != nil {
		return nil, err
	}
	if err := s.verifyOrRepair(); err != nil {
		return nil, err
	}
	s.discardSetAside()
	if err := errors.Join(removeBadAuxiliaryFiles(s.disk.records()), removeEmptyFiles(s.disk.records())); err != nil {
		return nil, fmt.Errorf("opening records: %w", err)
	}
	// After a crash, Badger cannot open read-only, and the attempt would leak its goroutines and caches.
	if _, logs := s.disk.unflushed(); logs == 0 {
		if err := checkRecords(dir, l.newest()); err != nil {
			return nil, err
		}
	}
	if err := s.lock.writePID(); err != nil {
		return nil, err
	}
	if s.db, err = s.openRecords(); err != nil {
		return nil, err
	}
	s.releaseForHealing()
	if err := s.watermark.open(dir); err != nil {
		log.Warn("cannot record how far the database is written", "err", err)
	}
	if err := s.recoverUnsynced(); err != nil {
		return nil, err
	}
	if err := s.migrate(l); err != nil {
		return nil, err
	}
	if err := s.finishForgetAll(); err != nil {
		return nil, err
	}
	if err := s.finishSwaps(); err != nil {
		return nil, err
	}
	if !s.disk.tight {
		if err := s.disk.refill(); err != nil {
			log.Warn("cannot reserve emergency disk space", "err", err)
		}
	}
	s.commits = newCommitter(s)
	s.witnessed = kv.NewGroupCommitter(maxGroup, func(group []*swap) { writeSwaps(s.updateWitnessed, group) })
	return s, nil
}

// update runs a read-write transaction, unless the disk is nearly full. The node is then no pure cache any more.
func (s *Store) update(fn func(*badger.Txn) error) error {
	return s.updateDisposable(func(txn *badger.Txn) error {
		if err := fn(txn); err != nil {
			return err
		}
		return s.UnmarkPureCache()
	})
}

// updateDisposable is update for records of a disposable kind.
func (s *Store) updateDisposable(fn func(*badger.Txn) error) error {
	return s.transact(func(txn *badger.Txn) (bool, error) { return true, fn(txn) })
}

// transact runs a read-write transaction, and commits it if fn has written something.
func (s *Store) transact(fn func(*badger.Txn) (wrote bool, err error)) error {
	if err := s.disk.checkSpace(); err != nil {
		s.writes.Add() // some services keep a refused change in memory
		return err
	}
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	if s.db.IsClosed() { // a reopen failed
		return badger.ErrDBClosed
	}
	txn := s.db.NewTransaction(true)
	defer txn.Discard()
	wrote, err := fn(txn)
	if err != nil || !wrote {
		return cmp.Or(s.failure(), err)
	}
	return s.commit(txn)
}

// commit commits txn, unless it may have read damaged records.
func (s *Store) commit(txn *badger.Txn) error {
	defer s.writes.Add()
	if err := s.failure(); err != nil {
		return err
	}
	s.readahead.update(s.disk.records())
	return s.watermark.commit(txn)
}

// Version changes with each write, before that returns. Only [Store.SaveUsage] and [Store.SaveReputation] do not
// count, because they save state whose owners read it once, at the start.
func (s *Store) Version() memo.Version { return s.writes.Version() }

// view reads in one transaction.
func (s *Store) view(fn func(*badger.Txn) error) error {
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	if err := s.failure(); err != nil {
		return err
	}
	err := s.db.View(fn)
	return cmp.Or(s.failure(), err)
}

// acquire keeps the database open until release is called. Calls must not nest, or a concurrent Close would deadlock.
func (s *Store) acquire() (release func()) {
	s.useMu.RLock()
	return s.useMu.RUnlock
}

const (
	valueThreshold = 1 << 10  // values of at least this many bytes go to Badger's value log
	valueLogSize   = 64 << 20 // approximate size of a Badger value log file, in bytes
)

// badgerOptions keep an idle node small: Badger's own defaults reserve 64 MiB
// memtables, a 256 MiB block cache and a value log of 2 GB apparent size.
func badgerOptions(dir string, log *slog.Logger) badger.Options {
	o := badger.DefaultOptions(dir).
		WithSyncWrites(true).
		WithValueThreshold(valueThreshold). // entries are written once, into the value log, and not again with every compaction
		WithDetectConflicts(false).         // writeMu and the committer serialize read-modify-write
		WithMemTableSize(memTableSizeFor(dir)).
		WithNumMemtables(2).
		WithNumCompactors(2).
		WithCompactL0OnClose(true). // lets Badger find stale values; see reclaim
		WithValueLogFileSize(valueLogSize).
		WithBlockCacheSize(32 << 20).
		WithIndexCacheSize(16 << 20).
		WithCompression(options.Snappy).
		WithChecksumVerificationMode(options.OnBlockRead).
		WithVerifyValueChecksum(true).
		WithMetricsEnabled(false).
		WithBypassLockGuard(locks). // a forked child could keep Badger's lock; see dirLock.release
		WithLogger(badgerLog{log})
	if is32Bit {
		return withBoundedTables(o)
	}
	return o
}

// Close waits for operations in progress and closes the database. Later operations return ErrClosed.
func (s *Store) Close() error {
	var errs []error
	if s.commits != nil {
		errs = append(errs, s.Sync())
		s.commits.groups.Close()
	}
	if s.witnessed != nil {
		s.witnessed.Close()
	}
	s.useMu.Lock() // waits for readers
	defer s.useMu.Unlock()
	if s.db != nil && !s.closed {
		errs = append(errs, s.closeRecords())
	}
	s.closed = true
	s.watermark.close()
	if s.lock != nil && s.closing == nil { // else the end of the process releases it
		errs = append(errs, s.lock.release())
		s.lock = nil
	}
	return errors.Join(errs...)
}

// closeRecords closes Badger. If the disk is full or not writable, it leaves the write-ahead logs for the next Open to
// replay. It also leaves a damaged database, because closing compacts it, which would hide the damage.
func (s *Store) closeRecords() error {
	if err := s.Verify(); errors.Is(err, ErrCorrupt) {
		s.log.Error("the database is damaged", "err", err)
		return nil
	}
	err := s.disk.releaseForClose()
	if err == nil {
		err = s.disk.checkWritable()
	}
	if err != nil {
		s.log.Warn("cannot finish writing records; the next start does it", "err", err)
		return nil
	}
	if err = s.closeDB(); s.closing != nil {
		s.log.Warn("cannot finish writing records; the next start does it", "err", err)
		return nil
	}
	if err != nil {
		return fmt.Errorf("closing records: %w", err)
	}
	return s.disk.refill()
}

// badgerLog forwards Badger's log messages to slog. They contain no data from peers.
type badgerLog struct{ log *slog.Logger }

func (l badgerLog) Errorf(f string, a ...any) { l.log.Error("badger", "message", fmt.Sprintf(f, a...)) }
func (l badgerLog) Warningf(f string, a ...any) {
	l.log.Warn("badger", "message", fmt.Sprintf(f, a...))
}
func (l badgerLog) Infof(f string, a ...any) { l.log.Debug("badger", "message", fmt.Sprintf(f, a...)) }
func (l badgerLog) Debugf(string, ...any)    {}
