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

// errReadOnly is what the system says of a file system that nobody may write to.
var errReadOnly = syscall.EROFS

// record is what a setup did: DIR/record.json, with the files as they were before
// beside it (0-daemon.json).
type record struct {
	Version int            `json:"version"`
	Files   []recordedFile `json:"files"`
	// Made are the directories that were not there, outermost first.
	Made []string `json:"made,omitempty"`

	dir string
}

type recordedFile struct {
	Path string `json:"path"`
	// Before is the file in DIR with what it was like; empty: it did not exist.
	Before string `json:"before,omitempty"`
	// After is the SHA-256 of what was written.
	After string `json:"after"`
	// Added is what cut needs to know of what add was told.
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
		if r.Files[i].Path == "" || f.Before != "" && f.Before != filepath.Base(f.Before) {
			return r, errors.New("the record has no path")
		}
	}
	for i, dir := range r.Made {
		r.Made[i] = absolutePath(dir, root)
	}
	r.Made = slices.DeleteFunc(r.Made, func(dir string) bool { return dir == "" })
	return r, nil
}

// absolutePath is a path of a record. Earlier releases wrote those below a relative root as
// they were given; all of theirs are in the root's etc.
func absolutePath(path, root string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	if i := strings.Index("/"+path+"/", "/etc/"); i >= 0 {
		return filepath.Join(root, path[i:])
	}
	return ""
}

// editorFor is how a file of a record is undone. Records of earlier releases have
// "config_path" where the folder stands now, or nothing.
func editorFor(w recordedFile) editor {
	switch {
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

// original is a file that is there now, without what was written into it.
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

// reverted is a text without what was written into it: as it was, if nobody has changed
// it since.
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

// isEmpty tells whether nothing is said.
func isEmpty(b []byte) bool {
	b = bytes.Join(bytes.Fields(b), nil)
	return len(b) == 0 || string(b) == "{}" || string(b) == onlyMirrors
}

func hash(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// addOriginal keeps what a file is like without us. A copy is named by its content, so
// that an older record's stays what it is.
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

// save writes the copies, then the record. A copy is for the same eyes as the file:
// there can be passwords in it.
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

// merge is a record that undoes another one too: it is on the disk while files
// are changed.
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

// addMissingDirs notes the directories of a path that are not there.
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

// remove removes the record, the copies, and the directories that were made, as
// far as nobody else uses them.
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
