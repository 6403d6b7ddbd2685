package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dockchains/dockchain/cmd/internal/rootfs"
	"github.com/dockchains/dockchain/internal/durable"
)

const (
	// originalLink is a hard link to the hosts.toml that was replaced. Renaming it restores the content, mode and
	// owner without any capability, and on a full disk.
	originalLink = ".hosts.toml.original"
	// keepFolderMarker is in a new hosts.toml whose folder belongs to the machine.
	keepFolderMarker = "# the folder existed before\n"
	// stagingFolder is where folders are filled and emptied, because an empty one would hide _default.
	stagingFolder = ".dockchain-staging"
)

// hostFolder is a snapshot of one registry's folder in a [HostsDir].
type hostFolder struct {
	dir     string // the path on the machine
	path    string // the path in this process
	exists  bool
	ours    bool   // it is missing, or holds only what dockchain wrote
	current []byte // hosts.toml; nil if it is missing
	own     []byte // hosts.toml without dockchain's edits; nil if the machine has none
	linked  bool   // originalLink has the content own
	mode    fs.FileMode
}

// readHostFolder reads the folder that the machine at root calls dir. The folder need not exist.
func readHostFolder(root, dir string) (hostFolder, error) {
	parent, err := rootfs.Resolve(root, filepath.Dir(dir))
	if err != nil {
		return hostFolder{}, err
	}
	f := hostFolder{dir: dir, path: filepath.Join(parent, filepath.Base(dir)), mode: 0o644}
	if _, err := os.Lstat(f.path); errors.Is(err, fs.ErrNotExist) {
		f.ours = true
		return f, nil
	}
	if f.path, err = rootfs.Resolve(root, dir); err != nil {
		return f, err
	}
	entries, err := os.ReadDir(f.path)
	if err != nil {
		return f, err
	}
	others := false
	for _, e := range entries {
		if e.Name() != hostsTOML {
			others = others || !isTemporary(e.Name())
		} else if err := f.readHosts(root); err != nil {
			return f, fmt.Errorf("%s: %w", filepath.Join(dir, hostsTOML), err)
		}
	}
	f.exists = true
	f.ours = f.current != nil && f.own == nil && !others && !bytes.Contains(f.current, []byte(keepFolderMarker))
	return f, nil
}

// readHosts reads hosts.toml, and works out what it was before dockchain's edits.
func (f *hostFolder) readHosts(root string) error {
	path, err := rootfs.Resolve(root, filepath.Join(f.dir, hostsTOML))
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	f.mode = info.Mode().Perm()
	if f.current, err = readConfig(path); err != nil {
		return err
	}
	if f.own, err = (tomlBlock{}).remove(f.current, nil); err != nil {
		return err
	}
	if isSymlink(filepath.Join(f.path, hostsTOML)) {
		f.current = f.own // the edits belong to the folder of the link's target
	}
	if !f.edited() {
		return nil
	}
	original, err := rootfs.ReadFile(root, filepath.Join(f.dir, originalLink))
	switch {
	case err == nil && (sameLines(original, f.own) || isSymlink(filepath.Join(f.path, originalLink))):
		f.linked = true
		f.own, err = tomlBlock{}.remove(original, nil)
		return err
	case len(f.own) == 0:
		f.own = nil
	}
	return nil
}

func (f hostFolder) edited() bool { return !bytes.Equal(f.current, f.own) }

// config returns the machine's own settings. Without a [host] table containerd 1.x ignores hosts.toml and uses the
// folder's certificate files, so these then count too.
func (f hostFolder) config() (hostsConfig, error) {
	h, err := parseHostsConfig(f.own)
	if err != nil {
		return h, fmt.Errorf("%s: %w", filepath.Join(f.dir, hostsTOML), err)
	}
	if f.ours || len(h.hosts) > 0 {
		return h, nil
	}
	files, err := certificates(f.path)
	for key, value := range files {
		if h.topLevel[key] == nil {
			h.topLevel[key] = value
		}
	}
	return h, err
}

// write replaces hosts.toml with text, which has marker comments.
func (f hostFolder) write(text []byte) error {
	if !f.ours && f.own == nil {
		text = bytes.Replace(text, []byte(blockEnd), []byte(keepFolderMarker+blockEnd), 1)
	}
	file, link := filepath.Join(f.path, hostsTOML), filepath.Join(f.path, originalLink)
	switch {
	case bytes.Equal(text, f.current):
		return nil
	case !f.exists:
		return f.create(text)
	case !f.edited():
		if err := removeIfExists(link); err != nil {
			return err
		}
		if err := os.Link(file, link); err != nil && f.current != nil {
			return err
		}
	}
	return durable.Write(file, text, f.mode)
}

func (f hostFolder) create(text []byte) error {
	staging := filepath.Join(filepath.Dir(f.path), stagingFolder)
	if err := os.MkdirAll(staging, 0o755); err != nil {
		return err
	}
	if err := durable.Write(filepath.Join(staging, hostsTOML), text, f.mode); err != nil {
		return err
	}
	if err := os.Rename(staging, f.path); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(f.path))
}

// restore removes dockchain's edits, and keeps those that others have made since.
func (f hostFolder) restore() (err error) {
	file, link := filepath.Join(f.path, hostsTOML), filepath.Join(f.path, originalLink)
	switch {
	case !f.exists:
		return nil
	case f.ours:
		staging := filepath.Join(filepath.Dir(f.path), stagingFolder)
		return errors.Join(os.RemoveAll(staging), os.Rename(f.path, staging),
			durable.SyncDir(filepath.Dir(f.path)), os.RemoveAll(staging))
	case f.linked:
		err = errors.Join(os.Rename(link, file), durable.SyncDir(f.path))
	case f.edited() && f.own == nil:
		err = errors.Join(os.Remove(file), durable.SyncDir(f.path))
	case f.edited():
		err = durable.Write(file, f.own, f.mode)
	}
	if err != nil {
		return err
	}
	return errors.Join(removeIfExists(link), removeTemporary(f.path))
}

// sameLines reports whether a and b are equal except for what an edit loses: a byte order mark, and the lack of a
// final newline.
func sameLines(a, b []byte) bool {
	trim := func(text []byte) []byte { return bytes.TrimSuffix(bytes.TrimPrefix(text, byteOrderMark), []byte("\n")) }
	return bytes.Equal(trim(a), trim(b))
}

func isSymlink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}

// isTemporary reports whether name is a file or folder that dockchain leaves behind if it is killed during a write.
func isTemporary(name string) bool {
	return strings.HasPrefix(name, ".dockchain-") ||
		(strings.HasPrefix(name, "."+hostsTOML+".") && strings.HasSuffix(name, ".part"))
}

func removeTemporary(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if isTemporary(e.Name()) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}

// removeIfExists removes a file. A missing one is no error, even on a read-only file system.
func removeIfExists(path string) error {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return os.Remove(path)
}
