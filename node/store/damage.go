package store

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/store/damage"
	"github.com/dockchains/dockchain/node/store/loss"
)

// verifyRate limits the periodic check of a large database, in bytes per second on average.
const verifyRate = 1 << 20

// releaseForHealing frees reserved space on a full disk, so that a cache can write the first records of its new
// database. Run takes back what is left.
func (s *Store) releaseForHealing() {
	const need = 2 * minFreeBytes
	if free, known := s.disk.freeBytes(); !known || free >= need || !s.IsPureCache() {
		return
	}
	if lost, err := loss.Read(s.disk.dir); err == nil && lost.Stage != loss.Done {
		s.disk.tight = true
		_ = s.disk.release(need) // less may be enough
	}
}

// Verify checks that the database has not been damaged since it was opened. Badger reports the records of a damaged
// block as missing, so call Verify between reading and any step that cannot be undone. After damage, it and all other
// methods return [ErrCorrupt].
func (s *Store) Verify() error {
	if err := s.failure(); err != nil {
		return err
	}
	err := s.checker.Tables()
	if found := damage.In(err); found != nil {
		return s.fail(found)
	}
	return err
}

// verifyInterval returns the time between two periodic calls of Verify.
func (s *Store) verifyInterval() time.Duration {
	return max(time.Minute, time.Duration(s.disk.tableBytes()/verifyRate)*time.Second)
}

// fail takes the store out of use, and returns the first damage that was found.
func (s *Store) fail(found *damage.Error) error {
	s.failOnce.Do(func() {
		s.damage = &damage.Error{Path: found.Path, Cause: fmt.Errorf("%w: %w", ErrCorrupt, found.Cause)}
		close(s.failed)
	})
	return s.damage
}

// failure returns the damage that took the store out of use, or nil.
func (s *Store) failure() error {
	select {
	case <-s.failed:
		return s.damage
	default:
		return nil
	}
}

// valueWatcher notices values that Badger cannot read. Badger only logs that, and returns an empty value.
type valueWatcher struct {
	badgerLog
	store *Store
}

func (w valueWatcher) Errorf(format string, args ...any) {
	if strings.HasPrefix(format, "Unable to read: Key") {
		_ = w.store.fail(&damage.Error{Path: w.store.disk.records(), Cause: errors.New("a value cannot be read")})
	}
	w.badgerLog.Errorf(format, args...)
}
