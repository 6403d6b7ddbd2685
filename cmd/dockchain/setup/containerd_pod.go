package setup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/tomlfile"
	"github.com/dockchains/dockchain/node/early/mountpaths"
)

const (
	podDropIn = "/etc/containerd/conf.d/dockchain-early.toml"
	// podImport is a pattern, so that containerd also starts without the file.
	podImport     = `"/etc/containerd/conf.d/dockchain-early*.toml",`
	podImportLine = "imports = [" + podImport + "] # added by dockchain\n"
)

// A DropIn is the file with which a pod configures its machine's containerd for early starts. It needs no undo record.
type DropIn struct {
	Root      string // of the machine's files
	MountsDir string // the mount service's directory
	// Containerd runs the machine's containerd with args, and returns its output.
	Containerd func(args ...string) (string, error)
}

func (d DropIn) path() string { return filepath.Join(d.Root, podDropIn) }

// contents returns what the file has, and what it should have.
func (d DropIn) contents() (current, wanted []byte, err error) {
	version, err := d.Containerd("--version")
	if err != nil {
		return nil, nil, err
	}
	text, err := snapshotterDropIn(d.Root, d.path(), d.MountsDir, versionRegexp().FindString(version))
	if err != nil {
		return nil, nil, fmt.Errorf("checking containerd: %w", err)
	}
	if strings.Count(text, mountpaths.DefaultSnapshotterSocket) < 2 { // for the snapshotter and the differ
		// The drop-in would depend on those lines, and stop containerd once they are removed.
		return nil, nil, errors.New("another file already configures the snapshotter; remove those lines first")
	}
	current, err = readConfig(d.path())
	return current, []byte(text), err
}

// IsCurrent reports whether the file fits containerd's version and its other settings.
func (d DropIn) IsCurrent() (bool, error) {
	current, wanted, err := d.contents()
	return err == nil && bytes.Equal(current, wanted), err
}

// Write writes the file, imports it if necessary, and has containerd validate the result. undo restores the file's
// earlier content, or removes it if that is the same. After an error, Write has called undo itself.
func (d DropIn) Write() (undo func() error, err error) {
	current, wanted, err := d.contents()
	if err != nil {
		return nil, err
	}
	undo = d.Remove
	if current != nil && !bytes.Equal(current, wanted) {
		undo = File{Path: d.path(), Action: Change, after: current}.write
	}
	if err = (File{Path: d.path(), Action: Create, after: wanted}).write(); err == nil {
		err = d.ensureImport()
	}
	if err != nil {
		return nil, errors.Join(err, undo())
	}
	return undo, nil
}

// ensureImport asks containerd whether it reads the file, because the default imports depend on its patch release.
func (d DropIn) ensureImport() error {
	if ok, err := d.isImported(); ok || err != nil {
		return err
	}
	if err := d.editMain(addPodImport); err != nil {
		return err
	}
	if ok, err := d.isImported(); ok || err != nil {
		return err
	}
	return errors.New("containerd does not import " + podDropIn)
}

func (d DropIn) isImported() (bool, error) {
	main, err := containerdConfigPath(d.Root)
	if err != nil {
		return false, err
	}
	dump, err := d.Containerd("--config", main, "config", "dump")
	return strings.Contains(dump, mountpaths.DefaultSnapshotterSocket), err
}

// Remove removes the file and its import.
func (d DropIn) Remove() error {
	if err := os.Remove(d.path()); err == nil {
		_ = os.Remove(filepath.Dir(d.path())) // fails unless it is empty
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return d.editMain(func(text []byte) ([]byte, error) { return withoutPodImport(text), nil })
}

// editMain changes config.toml, if it exists.
func (d DropIn) editMain(edit func([]byte) ([]byte, error)) error {
	main, err := containerdConfigPath(d.Root)
	if err != nil {
		return err
	}
	before, err := readConfig(main)
	if before == nil {
		return err
	}
	after, err := edit(before)
	if err != nil || bytes.Equal(before, after) {
		return err
	}
	if err := validateTOML(after); err != nil {
		return fmt.Errorf("%s: %w", main, err)
	}
	return writeAtomic(main, after, main)
}

func addPodImport(text []byte) ([]byte, error) {
	o, err := tomlfile.ParseOutline(withoutPodImport(text))
	if err != nil {
		return nil, err
	}
	imports, ok := o.Value([]string{"imports"})
	if !ok {
		return append([]byte(podImportLine), o.Text...), nil
	}
	at := listStart(o, imports)
	return slices.Concat(o.Text[:at], []byte(podImport), o.Text[at:]), nil
}

func withoutPodImport(text []byte) []byte {
	return bytes.ReplaceAll(bytes.ReplaceAll(text, []byte(podImportLine), nil), []byte(podImport), nil)
}
