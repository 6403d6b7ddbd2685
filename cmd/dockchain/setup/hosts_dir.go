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

	"github.com/dockchains/dockchain/cmd/internal/probe"
	"github.com/dockchains/dockchain/cmd/internal/rootfs"
	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/upstream/hoststoml"
)

// HostsDir makes a node the mirror of every registry in containerd's directory of hosts.toml files. It is for pods,
// which can write nowhere else and run unattended. Unlike a [Plan], it needs no undo record, and a folder that it
// cannot change does not stop the others.
//
// containerd reads one folder for each registry: HOST_PORT_, HOST or else _default. The node is therefore added to
// _default and to every other folder, and an exception gets a folder without the node. Unless Strict is set, a
// registry whose hosts.toml has an unknown key is an exception too.
type HostsDir struct {
	// Root is where the machine's file system is mounted.
	Root string
	// Dir is the directory, and ConfigDir that of containerd's config.toml, as the machine names them.
	Dir, ConfigDir string
	// Registry is the host:port address of the node's registry.
	Registry string
	// Except lists the registries that bypass the node, as HOST or HOST:PORT.
	Except []string
	// Strict makes the node the only source for all other registries.
	Strict bool
}

// Validate returns an error if an address or a path is invalid.
func (d HostsDir) Validate() error {
	err := checkAddress(d.Registry)
	for _, host := range d.Except {
		err = errors.Join(err, checkHost(host))
		if host == defaultHostDir {
			err = errors.Join(err, fmt.Errorf("%w: %q", ErrBadAddress, host))
		}
	}
	for _, dir := range []string{d.Dir, d.ConfigDir} {
		if !filepath.IsAbs(dir) {
			err = errors.Join(err, fmt.Errorf("%q is not an absolute path", dir))
		}
	}
	return err
}

// Mirror points containerd at the node, which must present one of the PEM certificates in ca. A nil ca keeps those of
// an earlier call, also by another process. Mirror returns an error for each registry's folder that it had to skip,
// and fails if it could not set up _default.
func (d HostsDir) Mirror(ca []byte) (skipped []error, err error) {
	if err := d.installCA(ca); err != nil {
		return nil, err
	}
	dirs := d.searchPath()
	names, err := d.folderNames(dirs)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Concat(names, d.Except) {
		if err := d.mirrorFolder(name, dirs); err != nil {
			skipped = append(skipped, err)
		}
	}
	return skipped, d.mirrorFolder(defaultHostDir, dirs) // last, because it applies wherever a folder is missing
}

// Restore removes the node from all hosts.toml files, whichever process added it.
func (d HostsDir) Restore() error {
	names, err := d.folderNames([]string{d.Dir})
	for _, name := range append([]string{defaultHostDir}, names...) {
		switch f, readErr := readHostFolder(d.Root, filepath.Join(d.Dir, name)); {
		case readErr == nil:
			err = errors.Join(err, f.restore())
		case !errors.Is(readErr, fs.ErrNotExist) && !errors.Is(readErr, fs.ErrPermission): // else Mirror skipped it
			err = errors.Join(err, readErr)
		}
	}
	return err
}

// RemoveCA removes the copy of the node's certificate. Call it only after Restore has succeeded.
func (d HostsDir) RemoveCA() error {
	dir, err := rootfs.Resolve(d.Root, d.Dir)
	if err != nil {
		return err
	}
	return errors.Join(removeIfExists(filepath.Join(dir, nodeCAFile)), removeTemporary(dir))
}

func (d HostsDir) installCA(ca []byte) error {
	dir, err := rootfs.Resolve(d.Root, d.Dir)
	if err != nil {
		return err
	}
	path := filepath.Join(dir, nodeCAFile)
	if installed, err := probe.ReadCA(path); ca == nil || bytes.Equal(installed, ca) {
		return err
	}
	return durable.Write(path, []byte(wrapInMarkers(string(ca))), 0o644)
}

// mirrorFolder brings one folder up to date. dirs is the search path.
func (d HostsDir) mirrorFolder(name string, dirs []string) error {
	f, err := readHostFolder(d.Root, filepath.Join(d.Dir, name))
	if err != nil {
		return err
	}
	source, excepted := f, slices.Contains(d.Except, hostOfFolder(name))
	if f.ours {
		if source, err = d.source(name, dirs); err != nil {
			return err
		}
		f.mode = source.mode // its headers may hold passwords
	}
	config, err := source.config()
	stepsAside := excepted || (!d.Strict && hoststoml.UnknownKeys(config.tables()...) != nil) // if strict, the node refuses
	hidesFolder := filepath.Base(source.dir) != defaultHostDir && filepath.Dir(source.dir) != filepath.Clean(d.Dir)
	if (stepsAside && !f.ours) || (!excepted && f.ours && name != defaultHostDir && !hidesFolder) {
		return f.restore()
	}
	if err != nil && (!d.Strict || excepted) { // containerd ignores a broken file, so strict mode must replace it
		return err
	}
	config.rebase(source.dir, f.dir)
	if stepsAside {
		above, below := config.lines("", "", nil)
		return f.write([]byte(wrapInMarkers(above + "[host]\n" + below))) // containerd 1.x needs the table
	}
	text, err := d.hostsText(hostOfFolder(name), f.own, config)
	if err != nil {
		return fmt.Errorf("%s: %w", f.dir, err)
	}
	return f.write(text)
}

// hostsText returns the new hosts.toml of a registry. own is the machine's file, and config has the settings that
// applied to the registry so far.
func (d HostsDir) hostsText(host string, own []byte, config hostsConfig) ([]byte, error) {
	o := Options{Registry: d.Registry, CA: nodeCAFile}
	if d.Strict {
		lines, err := config.strictLines(&Plan{}, host, o, nil)
		if err != nil {
			return nil, err
		}
		return overrideEditor{lines, func([]byte) error { return nil }}.add(own)
	}
	doc, err := parseTOML(own)
	if err != nil {
		return nil, err
	}
	above, below := config.lines("", "", doc)
	return hostsFile(config.nodeEntry(o), above, below).add(own)
}

// source returns the folder that containerd would read in place of the folder name, if dockchain had created none. If
// there is no such folder, it returns a _default without settings.
func (d HostsDir) source(name string, dirs []string) (hostFolder, error) {
	for _, dir := range dirs {
		for _, candidate := range append(foldersOfHost(hostOfFolder(name)), defaultHostDir) {
			if f, err := readHostFolder(d.Root, filepath.Join(dir, candidate)); err != nil || !f.ours {
				return f, err
			}
		}
	}
	return hostFolder{dir: filepath.Join(d.Dir, defaultHostDir), ours: true, mode: 0o644}, nil
}

// folderNames returns the names of the registries' folders in dirs, without _default. Links whose targets are not
// mounted count as folders.
func (d HostsDir) folderNames(dirs []string) ([]string, error) {
	var names []string
	for _, dir := range dirs {
		entries, err := rootfs.ReadDir(d.Root, dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if e.Name() != defaultHostDir && !strings.HasPrefix(e.Name(), ".") && !d.isFile(dir, e.Name()) {
				names = append(names, e.Name())
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func (d HostsDir) isFile(dir, name string) bool {
	path, err := rootfs.Resolve(d.Root, filepath.Join(dir, name))
	if err != nil {
		return false
	}
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}
