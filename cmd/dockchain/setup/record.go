package setup

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// errReadOnly is the error for writing to a read-only file system.
var errReadOnly = syscall.EROFS

// record is the undo record of a setup. It is stored as dir/record.json, next to backup copies of the original files.
type record struct {
	Version int            `json:"version"`
	Files   []recordedFile `json:"files"`
	// Made lists the directories that the setup created, outermost first.
	Made []string `json:"made,omitempty"`

	dir string
}

type recordedFile struct {
	Path string `json:"path"`
	// Before is the name of the backup copy in the record's directory, or empty if the file did not exist.
	Before string `json:"before,omitempty"`
	// After is the SHA-256 of the file's content as the setup wrote it.
	After string `json:"after"`
	// Added lists the values that the editor inserted, such as mirror URLs, so that undo can remove them.
	Added []string `json:"added,omitempty"`
}

const recordVersion = 1

func recordDir(root, client string) string {
	return filepath.Join(root, "etc", "dockchain", "setup", client)
}

func loadRecord(dir, root string) (record, error) {
	b, err := readConfig(filepath.Join(dir, "record.json"))
	if err != nil {
		return record{}, err
	}
	if b == nil {
		return record{}, fs.ErrNotExist
	}
	r, err := decodeRecord(b, root)
	if err != nil {
		return record{}, fmt.Errorf("%s: %w: %w", dir, ErrUnreadable, err)
	}
	r.dir = dir
	return r, nil
}

func decodeRecord(b []byte, root string) (record, error) {
	var r record
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(&r); err != nil {
		return r, err
	}
	if r.Version != recordVersion {
		return r, fmt.Errorf("the record has the unknown version %d", r.Version)
	}
	for i, f := range r.Files {
		r.Files[i].Path = absolutePath(f.Path, root)
		if r.Files[i].Path == "" || (f.Before != "" && f.Before != filepath.Base(f.Before)) {
			return r, errors.New("the record has no path")
		}
	}
	for i, dir := range r.Made {
		r.Made[i] = absolutePath(dir, root)
	}
	r.Made = slices.DeleteFunc(r.Made, func(dir string) bool { return dir == "" })
	return r, nil
}

// absolutePath makes a path from an undo record absolute, or returns "" if it cannot. Earlier dockchain versions
// recorded relative paths if --root was relative. All such paths lead into the etc directory under root.
func absolutePath(path, root string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	if i := strings.Index("/"+path+"/", "/etc/"); i >= 0 {
		return filepath.Join(root, path[i:])
	}
	return ""
}

// editorFor returns the editor that can revert setup's changes to the file w. It also handles undo records written by
// older dockchain versions, in which w.Added is empty or holds the literal "config_path" instead of a directory.
func editorFor(w recordedFile) editor {
	switch {
	case slices.Contains(w.Added, differBlock):
		return differListEditor{}
	case slices.Contains(w.Added, proxyBlock), slices.Contains(w.Added, handlerBlock):
		return namedBlock{marker: w.Added[0]}
	case slices.Contains(w.Added, driverKey):
		return driverEditor{}
	case slices.Contains(w.Added, containerdFlag):
		return unitEditor{flag: containerdFlag}
	case filepath.Base(w.Path) == MountsUnit:
		return unitEditor{flag: podmanFlag}
	case filepath.Base(w.Path) == policyFile:
		return policyEditor{mirrored: w.Added}
	case len(w.Added) > 0 && strings.Contains(w.Added[0], "://"):
		return mirrorsEditor{w.Added}
	case len(w.Added) > 0 && w.Added[0] != configPathKey:
		return configPathEditor{value: w.Added[0]}
	case len(w.Added) > 0, filepath.Base(w.Path) == "config.toml":
		return configPathEditor{value: defaultCerts}
	}
	return tomlBlock{}
}

func (r record) find(path string) (recordedFile, bool) {
	for _, f := range r.Files {
		if f.Path == path {
			return f, true
		}
	}
	return recordedFile{}, false
}

func (r record) has(path string) bool { _, ok := r.find(path); return ok }

// original returns the current content of the file at path, without the edits that "dockchain setup" recorded in r.
func (r record) original(path string) ([]byte, error) {
	current, err := readConfig(path)
	if err != nil {
		return nil, err
	}
	text, err := r.reverted(path, current)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// reverted takes current, the content of the file at path, and returns it without the changes that setup made. If
// nobody has edited the file since, it returns the backup that setup saved.
func (r record) reverted(path string, current []byte) ([]byte, error) {
	w, ok := r.find(path)
	if !ok || current == nil {
		return current, nil
	}
	var before []byte
	if w.Before != "" {
		var err error
		if before, err = readConfig(filepath.Join(r.dir, w.Before)); err != nil {
			return nil, err
		}
	}
	if hash(current) == w.After && (before != nil || w.Before == "") {
		return before, nil
	}
	left, err := editorFor(w).remove(current, before)
	if err != nil {
		return nil, err
	}
	if isEmpty(left) && isEmpty(before) && (before == nil) == (w.Before == "") {
		return before, nil
	}
	return left, nil
}

// isEmpty reports whether a configuration file has no settings: only whitespace, "{}" or "mirrors:".
func isEmpty(b []byte) bool {
	b = bytes.Join(bytes.Fields(b), nil)
	return len(b) == 0 || string(b) == "{}" || string(b) == onlyMirrors
}

func hash(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// addOriginal records in r how to undo the change to f, including the name for a backup of its original content. That
// name includes a content hash, so that it never overwrites a different backup from an earlier setup.
func (r *record) addOriginal(f File) {
	w := recordedFile{Path: f.Path, After: hash(f.after)}
	if f.before != nil {
		w.Before = hash(f.before)[:12] + "-" + filepath.Base(f.Path)
	}
	if a, ok := f.editor.(interface{ added() []string }); ok {
		w.Added = a.added()
	}
	r.Files = append(r.Files, w)
	r.addMissingDirs(filepath.Dir(f.Path))
}

// save writes a backup of the original content of each of files, and then r itself as record.json. Each backup gets
// the original's mode and owner, because it may contain passwords.
func (r record) save(files []File) error {
	if err := os.MkdirAll(r.dir, 0o755); err != nil {
		return err
	}
	for _, f := range files {
		if w, ok := r.find(f.Path); ok && w.Before != "" {
			if err := writeAtomic(filepath.Join(r.dir, w.Before), f.before, f.Path); err != nil {
				return err
			}
		}
	}
	b, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	path := filepath.Join(r.dir, "record.json")
	return writeAtomic(path, append(b, '\n'), path)
}

// merge returns a record that can undo both r and old. It is kept on disk while files are being changed, in case of a
// crash.
func (r record) merge(old record) record {
	r.Files = slices.Clone(r.Files)
	for _, w := range old.Files {
		i := slices.IndexFunc(r.Files, func(f recordedFile) bool { return f.Path == w.Path })
		if i < 0 {
			r.Files = append(r.Files, w)
			continue
		}
		for _, a := range w.Added {
			if !slices.Contains(r.Files[i].Added, a) {
				r.Files[i].Added = append(slices.Clip(r.Files[i].Added), a)
			}
		}
	}
	return r
}

// addMissingDirs adds dir and its ancestors to r.Made if they do not exist yet.
func (r *record) addMissingDirs(dir string) {
	var absent []string
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(dir); err == nil {
			break
		}
		if !slices.Contains(r.Made, dir) {
			absent = append(absent, dir)
		}
	}
	slices.Reverse(absent)
	r.Made = append(r.Made, absent...)
}

// remove deletes the record, its backup copies, and the created directories that are now empty.
func (r record) remove() error {
	entries, err := os.ReadDir(r.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if err := os.Remove(filepath.Join(r.dir, e.Name())); err != nil {
			return err
		}
	}
	return removeEmpty(r.Made)
}

func removeEmpty(dirs []string) error {
	for _, dir := range slices.Backward(dirs) {
		if err := os.Remove(dir); err != nil && !errors.Is(err, syscall.ENOTEMPTY) && !errors.Is(err, syscall.EEXIST) && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
