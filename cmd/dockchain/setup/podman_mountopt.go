package setup

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/early/mountpaths"
)

// withXino adds [mountpaths.Xino] to mount options, in place of any other value of that option.
func withXino(options string) string {
	all := slices.DeleteFunc(strings.Split(options, ","), func(option string) bool {
		return option == "" || (strings.HasPrefix(option, "xino=") && option != mountpaths.Xino)
	})
	if !slices.Contains(all, mountpaths.Xino) {
		all = append(all, mountpaths.Xino)
	}
	return strings.Join(all, ",")
}

// mountOptions are the values of mountopt in storage.conf: for all drivers, and for overlay.
type mountOptions struct{ general, overlay string }

// update takes the values that doc sets.
func (m *mountOptions) update(doc map[string]any) {
	if options, ok := lookup(doc, "storage", "options", "mountopt").(string); ok {
		m.general = options
	}
	if options, ok := lookup(doc, "storage", "options", "overlay", "mountopt").(string); ok {
		m.overlay = options
	}
}

// podman6MountOptions returns the mount options that root's podman has without our drop-in, which replaces them.
func podman6MountOptions(root string) (string, error) {
	files := map[string]string{} // by name; the main file sorts first
	dirs := append([]string{filepath.Join(root, "root", ".config", "containers")}, systemDirs(Options{Root: root})...)
	for _, dir := range slices.Backward(dirs) {
		if exists(dir, "storage.conf") {
			files[""] = filepath.Join(dir, "storage.conf")
		}
		dropIns, _ := filepath.Glob(filepath.Join(dir, "storage.conf.d", "*.conf")) // the patterns are valid
		rootful, _ := filepath.Glob(filepath.Join(dir, "storage.rootful.conf.d", "*.conf"))
		for _, path := range append(dropIns, rootful...) {
			files[filepath.Base(path)] = path
		}
	}
	delete(files, filepath.Base(storageDropIn(root)))
	var m mountOptions
	for _, name := range slices.Sorted(maps.Keys(files)) {
		text, err := readConfig(files[name])
		if err != nil {
			return "", err
		}
		doc, err := parseTOML(text)
		if err != nil {
			return "", fmt.Errorf("%s: %w", files[name], err)
		}
		m.update(doc)
	}
	return cmp.Or(m.overlay, m.general), nil
}
