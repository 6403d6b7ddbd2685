package authorkeys

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
)

// restoredFile names the file that marks the author's keys as restored from a backup. Such keys sign nothing until the
// current size of the author's log is known.
const restoredFile = "restored"

// MarkRestored records that the keys come from a backup. Call it before moving them into place, so that a crash
// cannot leave them unmarked.
func (d Dir) MarkRestored() error {
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return fmt.Errorf("marking the author as restored: %w", err)
	}
	if err := durable.Write(d.path(restoredFile), nil, 0o600); err != nil {
		return fmt.Errorf("marking the author as restored: %w", err)
	}
	return nil
}

// IsRestored reports whether the keys are marked as restored from a backup.
func (d Dir) IsRestored() (bool, error) {
	_, err := os.Stat(d.path(restoredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (d Dir) clearRestoredMark() error {
	if err := os.Remove(d.path(restoredFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return durable.SyncDir(d.dir)
}

// RestoredAt returns when the keys were marked as restored, or the zero time if they are not.
func (d Dir) RestoredAt() (time.Time, error) {
	info, err := os.Stat(d.path(restoredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, err
	}
	return info.ModTime().UTC(), nil
}
