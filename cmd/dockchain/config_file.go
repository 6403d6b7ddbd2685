package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/retry"
)

// A configFile reads and replaces a configuration file on disk.
type configFile struct {
	path       string
	secret     bool   // the new content has a password, which other users must not read
	sharedWith string // a directory whose group must be able to read the file, or ""
}

// read returns the file's text, in UTF-8 with \n line endings, and its bytes. A missing file is empty.
func (f configFile) read() (text string, raw []byte, err error) {
	text, raw, err = readConfigFile(f.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", nil, fmt.Errorf("reading the configuration: %w", err)
	}
	return text, raw, nil
}

// decode returns the file's keys and values.
func (f configFile) decode() (fileConfig, error) {
	text, _, err := f.read()
	if err != nil {
		return fileConfig{}, err
	}
	file, err := decodeConfig(text)
	if err != nil {
		return file, invalidSetting(errInvalidConfig, fmt.Errorf("%s: %w", f.path, withMoveHint(err, f.path, text)))
	}
	return file, nil
}

// update atomically replaces the file's text with the result of edit, and reports whether it has changed.
func (f configFile) update(ctx context.Context, edit func(string) (string, error)) (changed bool, err error) {
	if f.path == "" {
		return false, errNoConfigPath
	}
	f.path = linkTarget(f.path)
	if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
		return false, fmt.Errorf("saving %s: %w", f.path, err)
	}
	unlock, err := lockDir(ctx, filepath.Dir(f.path))
	if err != nil {
		return false, err
	}
	defer unlock()
	before, raw, err := f.read()
	if err != nil {
		return false, err
	}
	after, err := edit(before)
	if err != nil || after == before {
		return false, err
	}
	if err := f.write(encodeLike(raw, after)); err != nil {
		return false, fmt.Errorf("saving %s: %w", f.path, err)
	}
	return true, nil
}

// errNoConfigPath means that neither HOME nor XDG_CONFIG_HOME is set.
var errNoConfigPath = errors.New("cannot find your home directory: choose a configuration file with --config FILE")

// write replaces the file, and keeps its owner and mode. A new file is private.
func (f configFile) write(content string) error {
	mode, uid, gid := fs.FileMode(0o600), -1, -1
	if f.sharedWith != "" {
		mode = 0o644
	}
	if info, err := os.Stat(f.path); err == nil {
		if !info.Mode().IsRegular() {
			return errors.New("it is not a regular file")
		}
		mode = info.Mode().Perm()
		uid, gid = fileOwner(info)
	}
	if f.secret && mode&0o004 != 0 {
		if mode &= 0o700; f.sharedWith != "" {
			info, err := os.Stat(f.sharedWith)
			if err != nil {
				return fmt.Errorf("finding the service's group: %w", err)
			}
			_, gid = fileOwner(info)
			mode |= 0o040
		}
	}
	return durable.WriteFunc(f.path, mode, func(w io.Writer) error {
		tmp := w.(*os.File)
		info, err := tmp.Stat()
		if err != nil {
			return err
		}
		if u, g := fileOwner(info); gid != -1 && (u != uid || g != gid) { // some file systems reject every chown
			if err := tmp.Chown(uid, gid); err != nil {
				return err
			}
		}
		_, err = tmp.WriteString(content)
		return err
	})
}

func fileOwner(info fs.FileInfo) (uid, gid int) {
	s := info.Sys().(*syscall.Stat_t)
	return int(s.Uid), int(s.Gid)
}

// linkTarget follows a symbolic link at path, even if its target does not exist yet.
func linkTarget(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	target, err := os.Readlink(path)
	switch {
	case err != nil:
		return path
	case filepath.IsAbs(target):
		return target
	}
	return filepath.Join(filepath.Dir(path), target)
}

// encodeLike gives the edited text the line endings and the byte order mark of raw. UTF-16 becomes UTF-8, which TOML
// requires.
func encodeLike(raw []byte, edited string) string {
	if bytes.Contains(raw, []byte("\r\n")) {
		edited = strings.ReplaceAll(edited, "\n", "\r\n")
	}
	if bytes.HasPrefix(raw, []byte("\ufeff")) {
		return "\ufeff" + edited
	}
	return edited
}

// lockDir waits for an advisory lock on a directory. Where there is no directory or no locking, it succeeds at once.
func lockDir(ctx context.Context, path string) (unlock func(), err error) {
	dir, err := os.Open(path)
	if err != nil {
		return func() {}, nil
	}
	for errors.Is(syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
		if !retry.Sleep(ctx, 20*time.Millisecond) {
			return nil, errors.Join(ctx.Err(), dir.Close())
		}
	}
	return func() { _ = dir.Close() }, nil
}
