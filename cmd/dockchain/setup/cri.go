package setup

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/cmd/dockchain/setup/started"
)

const (
	defaultCerts = "/etc/containerd/certs.d"
	dockerCerts  = "/etc/docker/certs.d"
)

// criPlugin returns the name of the CRI image plugin for a config.toml version. Versions 1 and 2 belong to containerd
// 1.x, and 2.x accepts them too. Versions 3 and 4 need 2.x.
func criPlugin(version int64) string {
	switch {
	case version < 2:
		return "cri"
	case version == 2:
		return "io.containerd.grpc.v1.cri"
	}
	return "io.containerd.cri.v1.images"
}

// criConfig holds the files that determine where containerd's CRI plugin looks for hosts.toml: config.toml and its
// imports, in load order.
//
// containerd 1.x takes the plugin's whole section from the last file that has one, 2.x merges sections key by key, and
// 1.6 ignores relative imports with a *. A setting made in every file that has the section works with all of them.
type criConfig struct {
	files []criFile
	// merges is true if containerd is known to be 2.x, which merges sections across files.
	merges bool
}

type criFile struct {
	path    string
	doc     map[string]any
	version int64
}

func (f criFile) table() []string { return []string{"plugins", criPlugin(f.version), "registry"} }

func (f criFile) registry(path ...string) any {
	return lookup(f.doc, append(f.table(), path...)...)
}

// openCRI loads containerd's config.toml at the path main, and its transitive imports from the file system at root. It
// ignores the previous setup's edits, which old records. The result is empty if main does not exist.
func openCRI(main, root string, old record) (criConfig, error) {
	var c criConfig
	for pending := []string{main}; len(pending) > 0; pending = pending[1:] {
		path := pending[0]
		if slices.ContainsFunc(c.files, func(f criFile) bool { return f.path == path }) {
			continue
		}
		text, err := old.original(path)
		if err != nil {
			return c, err
		}
		if text == nil {
			if path == main {
				return c, nil
			}
			return c, fmt.Errorf("%s: %w: it imports %s, which is not there, and containerd would not start again", main, ErrWouldFail, path)
		}
		f := criFile{path: path}
		if f.doc, err = parseTOML(text); err != nil {
			return c, fmt.Errorf("%s: %w", path, err)
		}
		var said bool
		switch f.version, said = f.doc["version"].(int64); {
		case said:
		case path != main:
			f.version = c.files[0].version
		case len(f.doc) == 0:
			f.version = 2
		}
		if f.version < 2 && lookup(f.doc, "plugins", criPlugin(2)) != nil {
			return c, fmt.Errorf("%s: %w: it has settings of version 2, which containerd 1.x ignores without the line version = 2", path, ErrUnreadable)
		}
		c.merges = c.merges || f.version > 2
		c.files = append(c.files, f)
		for _, i := range stringList(f.doc["imports"]) {
			more, err := resolveImport(i, path, root)
			if err != nil {
				return c, err
			}
			pending = append(pending, more...)
		}
	}
	return c, nil
}

func resolveImport(name, by, root string) ([]string, error) {
	if filepath.IsAbs(name) {
		name = filepath.Join(root, name)
	} else {
		name = filepath.Join(filepath.Dir(by), name)
	}
	if !strings.Contains(name, "*") {
		return []string{name}, nil
	}
	files, err := filepath.Glob(name)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: imports: %w", by, ErrUnreadable, err)
	}
	return files, nil
}

// withBothTables returns c for a containerd of unknown version. In a main file of version 1, containerd 1.x reads
// only [plugins.cri], and 2.1 only the table of version 3. The result lists such a file once for each.
func (c criConfig) withBothTables() criConfig {
	if len(c.files) > 0 && c.files[0].version < 2 {
		main := c.files[0]
		main.version = 3
		c.files = slices.Insert(slices.Clone(c.files), 1, main)
	}
	return c
}

// disabled reports whether the CRI plugin is listed in disabled_plugins.
func (c criConfig) disabled() bool {
	for _, f := range c.files {
		for _, p := range stringList(f.doc["disabled_plugins"]) {
			if p == "cri" || p == criPlugin(2) || p == criPlugin(3) {
				return true
			}
		}
	}
	return false
}

// configPath returns containerd's config_path setting, the location of its hosts.toml files, from the last
// configuration file that sets it. It returns "" if none does.
func (c criConfig) configPath() string {
	for _, f := range slices.Backward(c.files) {
		if dirs, _ := f.registry(configPathKey).(string); dirs != "" {
			return dirs
		}
	}
	return ""
}

// conflictingSetting returns a setting that is incompatible with config_path, and its file. With both set, containerd
// 1.x fails to load the plugin, and 2.x ignores some settings.
func (c criConfig) conflictingSetting() (path, setting string) {
	for _, f := range c.files {
		if len(keysOf(f.registry("mirrors"))) > 0 {
			return f.path, "registry.mirrors"
		}
		for _, host := range keysOf(f.registry("configs")) {
			if f.registry("configs", host, "tls") != nil {
				return f.path, fmt.Sprintf("registry.configs.%q.tls", host)
			}
		}
	}
	return "", ""
}

// filesMissingPath returns the containerd configuration files that need a config_path setting, which locates the
// hosts.toml files. Imported files without a CRI section inherit it from the main file.
func (c criConfig) filesMissingPath() []criFile {
	if c.merges && c.configPath() != "" {
		return nil
	}
	var all []criFile
	for _, f := range c.files {
		isMain := f.path == c.files[0].path
		if said, _ := f.registry(configPathKey).(string); said == "" && (isMain || lookup(f.doc, f.table()[:2]...) != nil) {
			all = append(all, f)
		}
	}
	return all
}

// criCerts lists the directories in which containerd's CRI plugin looks for hosts.toml files. The read field holds
// those searched after the setup. The before field holds those that were searched previously but no longer will be.
type criCerts struct{ read, before []string }

// planCRI makes the CRI plugin, which Kubernetes pulls with, read hosts.toml files. It returns their directories. old
// is the undo record of the previous setup.
func planCRI(p *Plan, o Options, old record) (criCerts, error) {
	main, err := containerdConfigPath(o.Root)
	if err != nil {
		return criCerts{}, err
	}
	return planCRIIn(main, p, o, old)
}

func containerdConfigPath(root string) (string, error) {
	flags, err := started.Containerd(root, readConfig)
	if f, ok := flags.Find("config"); ok && filepath.IsAbs(f.Value) {
		return filepath.Join(root, f.Value), err
	}
	return filepath.Join(root, "etc", "containerd", "config.toml"), err
}

func planCRIIn(main string, p *Plan, o Options, old record) (criCerts, error) {
	usual := criCerts{read: []string{defaultCerts}}
	c, err := openCRI(main, o.Root, old)
	if err != nil {
		return usual, err
	}
	version := programVersion(o, "containerd")
	if version == "" {
		c = c.withBothTables()
	}
	var lost []string // since containerd 2.2, the default of config_path includes Docker's directory
	if versionAtLeast(version, 2, 2) {
		lost = []string{dockerCerts}
	}
	if len(c.files) == 0 {
		usual.before = lost
		return usual, p.editCRI(main, configPathEditor{table: criFile{version: 2}.table(), value: defaultCerts}, o, old)
	}
	if c.files[0].version < 2 && versionAtLeast(version, 2, 1) {
		// containerd 2.1 ignores [plugins.cri.registry] in a file of version 1, but reads the table of version 3 there.
		c.merges = true
		for i := range c.files {
			c.files[i].version = 3
		}
	}
	if c.disabled() {
		p.note("%s turns off the CRI plugin, which Kubernetes pulls with; it needs no change", main)
		return usual, nil
	}
	dirs, files := c.configPath(), c.filesMissingPath()
	certs := criCerts{read: filepath.SplitList(dirs)}
	if dirs == "" {
		dirs, certs = defaultCerts, criCerts{read: usual.read, before: lost}
	}
	if len(certs.read) > 1 && (o.Strict || c.merges || versionAtLeast(version, 2, 1)) {
		certs = criCerts{read: certs.read[:1], before: certs.read[1:]}
		dirs = certs.read[0]
		files = append(files, c.filesWithMultipleDirs()...)
		p.note("containerd 2.1.0 to 2.3.4 reads none of several folders in config_path, so %s now names only %s", main, dirs)
	}
	if path, setting := c.conflictingSetting(); setting != "" && len(files) > 0 {
		return usual, fmt.Errorf("%s: %w: it has %s, which containerd's CRI plugin does not accept together with "+
			"config_path: write it into %s/HOST/hosts.toml instead, then set up again", path, ErrWouldFail, setting,
			dirs)
	} else if setting != "" {
		p.note("%s has %s, which containerd does not accept together with config_path", path, setting)
	}
	return certs, p.setConfigPath(files, dirs, o, old)
}

// setConfigPath adds to p the changes that set config_path to dirs in files. A file may be listed with two tables.
func (p *Plan) setConfigPath(files []criFile, dirs string, o Options, old record) error {
	for i, f := range files {
		samePath := func(other criFile) bool { return other.path == f.path }
		if slices.ContainsFunc(files[:i], samePath) {
			continue
		}
		k, rest := configPathEditor{table: f.table(), value: dirs}, files[i+1:]
		if j := slices.IndexFunc(rest, samePath); j >= 0 {
			k.also = rest[j].table()
		}
		if err := p.editCRI(f.path, k, o, old); err != nil {
			return err
		}
	}
	return nil
}

// filesWithMultipleDirs returns the files whose config_path lists more than one directory.
func (c criConfig) filesWithMultipleDirs() []criFile {
	return slices.DeleteFunc(slices.Clone(c.files), func(f criFile) bool {
		dirs, _ := f.registry(configPathKey).(string)
		return len(filepath.SplitList(dirs)) < 2
	})
}
