package datadir

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/keeperstate"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upkeep/backup"
	"github.com/dockchains/dockchain/node/upkeep/healing"
)

var (
	// ErrHasData means that the target of a restore is not empty.
	ErrHasData = errors.New("there is already data")
	// ErrHalfRestored means that an interrupted restore left incomplete data.
	ErrHalfRestored = errors.New("restoring a backup was interrupted here")
)

// RestoringDir is the subdirectory of a data directory into which a backup is unpacked. While it exists, the restore
// is unfinished, and the other files in the data directory came from the backup and are not in use. Unpacking there
// works even if the data directory is a mount point or has a read-only parent.
//
// Empty folders that the data directory has beforehand may be on other disks. RestoringDir has a link to each, so
// that their files are unpacked in place.
const RestoringDir = ".restoring"

// CheckComplete returns [ErrHalfRestored] if a restore into home has not finished.
func CheckComplete(home string) error {
	if _, err := os.Lstat(filepath.Join(home, RestoringDir)); err == nil {
		return fmt.Errorf("%w: %s", ErrHalfRestored, home)
	}
	return nil
}

// MayRestore returns [ErrHasData] if home holds anything but empty folders or an interrupted restore.
func MayRestore(home string) error {
	if CheckComplete(home) != nil {
		return nil
	}
	if err := CheckLinks(home); err != nil {
		return err
	}
	entries, err := filesys.ListDir(home)
	for _, e := range entries {
		if !isFolder(e.Name()) || !filesys.IsEmpty(filepath.Join(home, e.Name())) {
			return fmt.Errorf("%w: %s", ErrHasData, home)
		}
	}
	return err
}

// Restore unpacks a backup into the data directory home, or leaves nothing behind. The restored author signs nothing
// until the current size of its log is known, unless nobodyElse states that no one else has the log.
func Restore(
	ctx context.Context, archive io.Reader, home string, nobodyElse bool, log *slog.Logger,
) (_ backup.Summary, err error) {
	if err := MayRestore(home); err != nil {
		return backup.Summary{}, err
	}
	_, missing := os.Stat(home)
	if err := Create(home); err != nil {
		return backup.Summary{}, fmt.Errorf("making the data directory: %w", err)
	}
	if err := clearRestored(home); err != nil {
		return backup.Summary{}, fmt.Errorf("removing an interrupted restore: %w", err)
	}
	if err := MayRestore(home); err != nil { // a disk with data may have been attached since the interruption
		return backup.Summary{}, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, clearRestored(home))
			if missing != nil {
				err = errors.Join(err, os.Remove(home))
			}
		}
	}()
	part := filepath.Join(home, RestoringDir)
	if err := beginRestore(home); err != nil {
		return backup.Summary{}, err
	}
	s, err := backup.Unpack(ctx, archive, part, log)
	if err != nil {
		return s, err
	}
	if s.Mainline {
		if err := durable.Write(MainlineFile(part), nil, 0o600); err != nil {
			return s, err
		}
	}
	if !s.Images {
		if err := durable.Write(filepath.Join(part, withoutImagesFile), nil, 0o600); err != nil {
			return s, err
		}
	}
	if err := healing.In(part, log).RequireDatabase(true); err != nil {
		return s, err
	}
	if err := SetExpectsBlobs(part, s.Files > 0); err != nil {
		return s, err
	}
	if s.Unclaimed {
		if err := keepAllContent(part, log); err != nil {
			return s, fmt.Errorf("listing the files whose records may be lost: %w", err)
		}
	}
	if err := keeperstate.In(part).Migrate(s.Keeper); err != nil { // the first start must not guess
		return s, fmt.Errorf("recording whether the node is a keeper: %w", err)
	}
	if s.Keeper && !s.KeeperPresumed {
		if err := keeperstate.In(part).MarkKeeper(); err != nil {
			return s, fmt.Errorf("marking the node as a keeper: %w", err)
		}
	}
	if !nobodyElse {
		if err := errors.Join(authorkeys.In(part).MarkRestored(), keeperstate.In(part).MarkRestored()); err != nil {
			return s, fmt.Errorf("marking the keys as restored: %w", err)
		}
	}
	if err := chownLike(home, part); err != nil {
		return s, fmt.Errorf("changing the files' owner to that of %s: %w", home, err)
	}
	return s, moveUp(part, home)
}

// withoutImagesFile marks a directory that was restored from a backup without images.
const withoutImagesFile = "restored-without-images"

// ImagesLostAt returns when home was restored from a backup without images, or the zero time.
func ImagesLostAt(home string) time.Time {
	info, err := os.Stat(filepath.Join(home, withoutImagesFile))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime().UTC()
}

func keepAllContent(home string, log *slog.Logger) error {
	content, err := blobs.Open(home)
	if err != nil {
		return err
	}
	return healing.In(home, log).KeepAllContent(content)
}

// Create creates dir and any missing parents. Each gets the owner of its parent.
func Create(dir string) error {
	err := os.Mkdir(dir, 0o700)
	if errors.Is(err, fs.ErrNotExist) {
		if err := Create(filepath.Dir(dir)); err != nil {
			return err
		}
		err = os.Mkdir(dir, 0o700)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return chownLike(filepath.Dir(dir), dir)
}

// beginRestore creates the directory in home into which a backup is unpacked. It adds a symlink to each existing
// folder of home, so that files for a folder on another disk are written straight to that disk.
func beginRestore(home string) error {
	folders, err := filesys.ListDir(home)
	if err != nil {
		return err
	}
	part := filepath.Join(home, RestoringDir)
	if err := os.Mkdir(part, 0o700); err != nil {
		return err
	}
	for _, e := range folders {
		folder := filepath.Join(home, e.Name())
		if err := walkTrusted(folder, func(string, fs.DirEntry) error { return nil }); err != nil {
			return err
		}
		if err := os.Symlink(filepath.Join("..", e.Name()), filepath.Join(part, e.Name())); err != nil {
			return err
		}
	}
	return errors.Join(durable.SyncDir(part), durable.SyncDir(home))
}

// clearRestored removes the remains of an interrupted restore. Links and mount points stay.
func clearRestored(home string) error {
	if CheckComplete(home) == nil {
		return nil
	}
	entries, err := filesys.ListDir(home)
	if err != nil {
		return err
	}
	for _, e := range entries {
		switch path := filepath.Join(home, e.Name()); {
		case filesys.IsLink(filepath.Join(home, RestoringDir, e.Name())):
			err = walkTrusted(path, removeFile)
		case e.Name() == RestoringDir, filesys.IsLink(path), e.IsDir() && filesys.OnDifferentMounts(home, path):
		default:
			err = os.RemoveAll(path)
		}
		if err != nil {
			return err
		}
	}
	return os.RemoveAll(filepath.Join(home, RestoringDir))
}

func removeFile(path string, e fs.DirEntry) error {
	if e.IsDir() {
		return nil
	}
	return os.Remove(path)
}

// moveUp moves an unpacked backup, except its top-level symlinks, from the directory from into the data directory to.
// It then removes from, which marks the restore as complete.
func moveUp(from, to string) error {
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Type() == fs.ModeSymlink {
			continue
		}
		if err := os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	if err := durable.SyncDir(to); err != nil {
		return err
	}
	if err := os.RemoveAll(from); err != nil {
		return err
	}
	return durable.SyncDir(to)
}
