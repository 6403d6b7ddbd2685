package access

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// Waiting for the database to sync would slow down every download. So a download does not wait if losing its change in
// a power cut cannot give anybody more access. There are two such changes:
//
//   - The origin of a complete blob. Without it, the blob needs a proof.
//   - The first origin of a partial file, if it needs no login. Without it, only local clients can resume the file.
//
// These changes are appended to the originLog. Any other change to a blob in the log first moves the whole log into the
// database. Otherwise, replaying the log at the next start could undo that change.

// maxLogged limits the blobs whose origins wait in the unsynced log file. Further origins go straight to the database.
const maxLogged = 4096

// OpenLog reads the origins that an earlier run has left in the log file at path. From now on, new origins may wait in
// that file until [Origins.Sync] writes them to the database. Call it before any other method.
func (s *Origins) OpenLog(path string) error {
	s.log = originLog(path)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	entries := parseLog(string(text))
	if err != nil || len(entries) == 0 || s.NeedsMigration() { // the log does not belong to a new or older database
		return s.log.remove()
	}
	for _, e := range entries {
		s.apply(e)
	}
	return nil
}

// AddUnsynced records an origin of blob d, whose digest has been verified. Unlike [Origins.Add], it usually does not
// wait for the disk, so a power cut may lose the origin. See [kv.UpdateUnsynced].
func (s *Origins) AddUnsynced(d digest.Digest, o Origin) error {
	isNew := s.insert(d, o)
	if !isNew {
		return nil
	}
	if s.isLogged(d) {
		return s.save(d)
	}
	return kv.UpdateUnsynced(s.records, func(tx kv.Txn) error { return s.write(tx, d) })
}

// apply records in memory the origin that e gives to a blob or to its partial file. The caller holds logMu.
func (s *Origins) apply(e logEntry) {
	s.logged[e.digest] = true
	if e.isStored {
		s.insert(e.digest, e.origin)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, hasPartial := s.partial[e.digest]
	if e.isStored {
		delete(s.partial, e.digest)
	} else if !hasPartial {
		s.partial[e.digest] = e.origin
	}
}

// tryLog appends e to the log file of unsaved origins, and records its origin in memory. If it returns false, it has
// not recorded the origin, and the caller must do so and save it in the database.
func (s *Origins) tryLog(e logEntry) bool {
	s.logMu.Lock()
	defer s.logMu.Unlock()
	if !s.mayLog(e) {
		return false
	}
	s.logged[e.digest] = true // even a failed write may leave the line
	if err := s.log.append(e); err != nil {
		return false
	}
	s.apply(e)
	return true
}

// mayLog reports whether the origin in e may go to the unsynced log file instead of the database. That needs space in
// the log, and that losing e in a power cut is harmless. The caller holds logMu.
func (s *Origins) mayLog(e logEntry) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	hasRoom := s.log != "" && len(s.logged) < maxLogged
	if !hasRoom || !isResumable(e.origin) || s.unsaved[e.digest] {
		return false
	}
	_, hasPartial := s.partial[e.digest]
	isFirstOrigin := !hasPartial && !s.logged[e.digest]
	return e.isStored || (isFirstOrigin && !e.origin.NeedsLogin())
}

// isLogged reports whether the log file of unsaved origins has an entry for any of the given blobs.
func (s *Origins) isLogged(all ...digest.Digest) bool {
	s.logMu.Lock()
	defer s.logMu.Unlock()
	return slices.ContainsFunc(all, func(d digest.Digest) bool { return s.logged[d] })
}

// Sync makes all origins durable, by moving those in the unsynced log file into the database. If the database fails, as
// on a full disk, it syncs that file instead.
func (s *Origins) Sync() error {
	err := s.drainLog()
	if err == nil {
		return nil
	}
	if logErr := s.log.sync(); logErr != nil {
		return errors.Join(err, logErr)
	}
	return nil
}

// drainLog writes the origins that wait in the log file to the database, and then deletes the file.
func (s *Origins) drainLog() error {
	s.logMu.Lock()
	defer s.logMu.Unlock()
	if len(s.logged) == 0 {
		return nil
	}
	if err := s.writeAll(slices.Collect(maps.Keys(s.logged))); err != nil {
		return err
	}
	if err := s.log.remove(); err != nil {
		return fmt.Errorf("removing the log of origins: %w", err)
	}
	clear(s.logged)
	return nil
}
