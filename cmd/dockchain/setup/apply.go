package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/dockchains/dockchain/internal/durable"
)

// Apply writes all of the plan's files or none. It first validates them with dockerd or containerd, if installed, and
// rolls back after a write error.
func (p Plan) Apply() error {
	if err := p.apply(); err != nil {
		return fmt.Errorf("changing the configuration of %s: %w", p.Client, wrapPermission(err))
	}
	return nil
}

func (p Plan) apply() error {
	old := p.old
	for _, f := range p.Files {
		if err := p.validate(f); err != nil {
			return err
		}
	}
	r := p.record()
	if len(r.Files) > 0 {
		if err := r.merge(old).save(p.Files); err != nil {
			return err
		}
	}
	for i, f := range p.Files {
		if err := f.write(); err != nil {
			return errors.Join(err, p.rollback(p.Files[:i], r, old))
		}
		if err := f.openToNode(r.Made); err != nil {
			return errors.Join(err, p.rollback(p.Files[:i+1], r, old))
		}
	}
	switch {
	case len(r.Files) > 0:
		// An empty per-registry directory would shadow _default.
		return errors.Join(r.save(p.Files), removeEmpty(r.Made))
	case old.dir != "":
		return old.remove()
	}
	return nil
}

// record returns the data needed to undo p: the files that it changes and the directories that it creates.
func (p Plan) record() record {
	r := record{Version: recordVersion, Made: slices.Clone(p.old.Made), dir: p.dir}
	for _, f := range p.Files {
		if f.after != nil && !bytes.Equal(f.after, f.before) {
			r.addOriginal(f)
		}
	}
	if len(r.Files) > 0 {
		r.addMissingDirs(r.dir)
	}
	return r
}

// rollback reverts a failed Apply. It restores files, which were already written. It also replaces r, the undo record
// of the failed setup, with old, that of the previous one.
func (p Plan) rollback(files []File, r, old record) error {
	for _, f := range slices.Backward(files) {
		f.Action, f.after = Change, f.current
		if f.current == nil {
			f.Action = Remove
		}
		if err := f.write(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if old.dir != "" {
		made := slices.DeleteFunc(r.Made, func(dir string) bool { return slices.Contains(old.Made, dir) })
		return errors.Join(removeEmpty(made), old.save(nil))
	}
	return r.remove()
}

func (f File) write() error {
	switch f.Action {
	case Create, Change:
		if err := os.MkdirAll(filepath.Dir(f.Path), 0o755); err != nil {
			return err
		}
		return writeAtomic(f.Path, f.after, f.Path)
	case Remove:
		return os.Remove(resolveSymlink(f.Path))
	}
	return nil
}

// writeAtomic atomically replaces the file at path, or its target if it is a symlink. Mode and owner are copied from
// the file named by like, usually path itself.
func writeAtomic(path string, content []byte, like string) (err error) {
	path = resolveSymlink(path)
	f, err := os.CreateTemp(filepath.Dir(path), ".dockchain-*")
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	_, err = f.Write(content)
	if err = errors.Join(err, copyModeAndOwner(f, like), f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}

// resolveSymlink follows up to 8 symlinks from path. The target need not exist.
func resolveSymlink(path string) string {
	for range 8 {
		to, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(to) {
			to = filepath.Join(filepath.Dir(path), to)
		}
		path = to
	}
	return path
}

func copyModeAndOwner(f *os.File, path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return f.Chmod(0o644)
	}
	if err != nil {
		return err
	}
	if s, ok := info.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
		if err := f.Chown(int(s.Uid), int(s.Gid)); err != nil {
			return err
		}
	}
	return f.Chmod(info.Mode().Perm())
}
