package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// restoredFile lies beside an author's keys while they come from a backup, and nobody has
// said yet how long the log is by now. Nothing is signed with them until then.
const restoredFile = "restored"

// MarkRestored says of a data directory that it was unpacked from a backup. It is called
// before the keys are in their place, so that no crash leaves them there without it.
func MarkRestored(home string) error {
	f := authorFiles{Config{Home: home}.authorDir()}
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return fmt.Errorf("marking the author as restored: %w", err)
	}
	if err := writeFileSynced(f.path(restoredFile), nil); err != nil {
		return fmt.Errorf("marking the author as restored: %w", err)
	}
	return nil
}

// IsRestored reports whether the mark is there.
func IsRestored(home string) (bool, error) {
	return authorFiles{Config{Home: home}.authorDir()}.isRestored()
}

func (f authorFiles) isRestored() (bool, error) {
	_, err := os.Stat(f.path(restoredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// clearRestoredMark takes the mark away.
func (f authorFiles) clearRestoredMark() error {
	if err := os.Remove(f.path(restoredFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return syncDir(filepath.Dir(f.path(restoredFile)))
}
