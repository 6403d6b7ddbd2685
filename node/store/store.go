// Package store is the one database of a node: ledgers, petnames, torrents,
// images, peers and reputation, in Badger v4.
//
// Its directory holds
//
//	lock        held while a node (or a command that needs none) has the directory open; the pid inside is advisory
//	format      the number of its format; where there is none it is 1
//	records/    Badger's own files
//	put-back    there while this is the copy from before an update, see migration
//	reserve     room for what makes room on a full disk, see disk
//
// Every owner has one file in this package and one key prefix, written at its
// top. Keys are readable, values are JSON unless said otherwise:
//
//	alias/alice                       -> {"author":"bafkrei…"}
//	torrent/32ba7b976f9e753b…         -> {"digest":"sha256:…","kind":"layer","size":1048576}
//
// Writes are synced before they return: what was acknowledged survives a crash
// of the machine, not only of the process. Each exported call writes one
// Badger transaction where it says "atomic". Readers of a damaged record get
// [ErrCorrupt].
package store

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
)

// What can go wrong, besides the disk.
var (
	// ErrNotFound says that there is no such record.
	ErrNotFound = errors.New("not found")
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
	ErrClosed = errors.New("store is closed")
)

// LockedError is the error of [Open] when another process has the directory.
type LockedError struct {
	Dir string
	PID int // of the process that holds it; 0 when it did not say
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
	db   *badger.DB // reopen makes another one of it, while nobody holds it

	commits   *committer            // of ledgers
	witnessed *groupCommitter[swap] // what this node cosigns

	useMu   sync.RWMutex // read-locked by hold, so that Close takes nothing from under a reader
	closed  bool         // under use
	closing chan error   // under use; nil unless the database is being closed, see shut

	compactedSize int64 // bytes of the database when it was last put in order; of Run alone

	buckets buckets
	writeMu sync.Mutex // held by calls that read before they write, so that two of them do not cross
}

// Open opens the database of a data directory, making it where there is none.
// Where the data is of a newer format it gives a [*VersionError] and changes nothing;
// data of an older one is brought to that of this program, see migration.
func Open(dir string, log *slog.Logger) (*Store, error) { return openAs(dir, log, currentSchema()) }

// openAs is Open for a program with these formats.
func openAs(dir string, log *slog.Logger, l schema) (_ *Store, err error) {
	if err := checkFiles(dir, l.newest()); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("making data directory: %w", err)
	}
	s := &Store{disk: diskReserve{dir: dir}, log: log}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if s.lock, err = lockDir(dir); err != nil {
		return nil, err
	}
	if err := s.disk.releaseForOpen(); err != nil { // reading takes room too, in some file systems
		return nil, fmt.Errorf("opening records: %w", err)
	}
	if err := checkRecords(dir, l.newest()); err != nil {
		return nil, err
	}
	if err := s.lock.sign(); err != nil {
		return nil, err
	}
	if s.db, err = s.openRecords(); err != nil {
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
			log.Warn("cannot reserve room for a full disk", "err", err)
		}
	}
	s.commits = newCommitter(s)
	s.witnessed = newGroupCommitter(func(group []*swap) { writeSwaps(s.update, group) })
	return s, nil
}

// update writes one transaction, if there is room for it.
func (s *Store) update(fn func(*badger.Txn) error) error {
	if err := s.disk.checkSpace(); err != nil {
		return err
	}
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	return s.db.Update(fn)
}

// view reads in one transaction.
func (s *Store) view(fn func(*badger.Txn) error) error {
	defer s.acquire()()
	if s.closed {
		return ErrClosed
	}
	return s.db.View(fn)
}

// acquire keeps the database open until the function it returns is called. It must
// not be called again meanwhile: Close waits.
func (s *Store) acquire() (release func()) {
	s.useMu.RLock()
	return s.useMu.RUnlock
}

const (
	memTableSize   = 16 << 20
	valueThreshold = 1 << 10  // bytes of values that are kept apart
	valueLogSize   = 64 << 20 // bytes, about, of the logs that these are in
)

// badgerOptions keep an idle node small: Badger's own defaults reserve 64 MiB
// memtables, a 256 MiB block cache and a value log of 2 GB apparent size.
func badgerOptions(dir string, log *slog.Logger) badger.Options {
	return badger.DefaultOptions(dir).
		WithSyncWrites(true).
		WithValueThreshold(valueThreshold). // entries are written once, into the value log, and not again with every compaction
		WithDetectConflicts(false).         // Store.writing and the committer order what reads before it writes
		WithMemTableSize(memTableSize).
		WithNumMemtables(2).
		WithNumCompactors(2).
		WithCompactL0OnClose(true). // which finds out what is stale, see reclaim
		WithValueLogFileSize(valueLogSize).
		WithBlockCacheSize(32 << 20).
		WithIndexCacheSize(16 << 20).
		WithCompression(options.Snappy).
		WithMetricsEnabled(false).
		WithBypassLockGuard(locks). // its lock outlives it where a child is being forked, see dirLock.release
		WithLogger(badgerLog{log})
}

// Close undoes Open. It waits for what is being read and written; whatever comes
// later gets ErrClosed.
func (s *Store) Close() error {
	var errs []error
	if s.commits != nil {
		s.commits.close()
	}
	if s.witnessed != nil {
		s.witnessed.close()
	}
	s.useMu.Lock() // waits for those who read
	defer s.useMu.Unlock()
	if s.db != nil && !s.closed {
		errs = append(errs, s.closeRecords())
	}
	s.closed = true
	if s.lock != nil && s.closing == nil { // else the end of the process releases it
		errs = append(errs, s.lock.release())
		s.lock = nil
	}
	return errors.Join(errs...)
}

// closeRecords leaves the logs to the next Open where there is no room for moving them.
func (s *Store) closeRecords() error {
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

// badgerLog passes Badger's messages on. They hold nothing of peers.
type badgerLog struct{ log *slog.Logger }

func (l badgerLog) Errorf(f string, a ...any) { l.log.Error("badger", "message", fmt.Sprintf(f, a...)) }
func (l badgerLog) Warningf(f string, a ...any) {
	l.log.Warn("badger", "message", fmt.Sprintf(f, a...))
}
func (l badgerLog) Infof(f string, a ...any) { l.log.Debug("badger", "message", fmt.Sprintf(f, a...)) }
func (l badgerLog) Debugf(string, ...any)    {}
