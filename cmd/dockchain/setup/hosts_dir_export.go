package setup

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/dockchains/dockchain/cmd/internal/rootfs"
)

// Export returns the machine's own settings as the files of a self-contained directory, by relative path. Each
// FOLDER/hosts.toml lacks dockchain's edits, and the files that it names lie beside it. Anything unreadable is left out
// and reported in the error.
func (d HostsDir) Export() (map[string][]byte, error) {
	dirs, files := d.searchPath(), map[string][]byte{}
	names, err := d.folderNames(dirs)
	for _, name := range append(names, defaultHostDir) {
		f, folderErr := d.source(name, dirs)
		if folderErr == nil && !f.ours && filepath.Base(f.dir) == name {
			folderErr = folderExport{d.Root, f, files}.addAll()
		}
		err = errors.Join(err, folderErr)
	}
	return files, err
}

// folderExport adds one folder of the machine at root to files.
type folderExport struct {
	root   string
	folder hostFolder
	files  map[string][]byte
}

func (e folderExport) add(name string, content []byte) {
	e.files[filepath.Join(filepath.Base(e.folder.dir), name)] = content
}

func (e folderExport) addAll() error {
	config, err := e.folder.config()
	for _, table := range config.tables() {
		for _, key := range tlsKeys {
			values := asList(table[key])
			delete(table, key)
			for _, value := range values {
				if copied, copyErr := e.addNamed(value); copyErr != nil {
					err = errors.Join(err, fmt.Errorf("reading the %s of %s: %w", key, e.folder.dir, copyErr))
				} else {
					table[key] = append(asList(table[key]), copied)
				}
			}
		}
	}
	above, below := config.lines("", "", nil)
	e.add(hostsTOML, []byte(above+below))
	return err
}

// addNamed adds the files that value names, a path or a pair of paths, and returns value with their new names. These
// depend on the content, so that hosts.toml changes with every renewed certificate.
func (e folderExport) addNamed(value any) (_ any, err error) {
	if pair, ok := value.([]any); ok {
		copied := make([]any, len(pair))
		for i, path := range pair {
			if copied[i], err = e.addNamed(path); err != nil {
				return nil, err
			}
		}
		return copied, nil
	}
	path, _ := value.(string)
	if path == "" { // the key is in the certificate's file
		return value, nil
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(e.folder.dir, path)
	}
	content, err := rootfs.ReadFile(e.root, path)
	if err != nil {
		return nil, err
	}
	name := hash(content)[:16] + ".pem"
	e.add(name, content)
	return name, nil
}
