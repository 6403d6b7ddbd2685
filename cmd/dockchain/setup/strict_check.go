package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/node/api/pushredirect"
)

// checkStrict rereads the files that "setup --strict" wrote. It returns an error if they now let the container runtime
// pull from anywhere but the address node.
func (r record) checkStrict(node string) error {
	if !r.refusesOthers() {
		return errors.New(policyFile + " accepts other registries")
	}
	for _, f := range r.Files {
		dir := filepath.Dir(f.Path)
		if filepath.Base(dir) != defaultHostDir {
			continue
		}
		certs := filepath.Dir(dir)
		names, err := subdirectories(certs)
		if err != nil {
			return err
		}
		for _, name := range append(names, defaultHostDir) {
			if err := checkOnlyHost(filepath.Join(certs, name, hostsTOML), node); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkOnlyHost returns an error unless the server setting and every [host] table in the hosts.toml at path point to
// node or its push listener. It ignores each host's capabilities list, because containerd downloads blobs from all
// hosts regardless.
func checkOnlyHost(path, node string) error {
	text, err := readConfig(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil // directories with keys are often readable only by root
	}
	if err != nil {
		return err
	}
	doc, err := parseTOML(text)
	server, _ := doc["server"].(string)
	hosts, _ := doc["host"].(map[string]any)
	if err != nil || server == "" || len(hosts) == 0 {
		return fmt.Errorf("%s is missing, or does not make the node the only source", path)
	}
	for _, url := range append(slices.Sorted(maps.Keys(hosts)), server) {
		if host, _, _ := strings.Cut(hostOf(url), "/"); host != node && !pushredirect.IsListener(host) {
			return fmt.Errorf("%s lists %s, and layers are downloaded from every listed host", path, host)
		}
	}
	return nil
}

// subdirectories returns the names of the directories in dir, which need not exist. It follows links.
func subdirectories(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, wrapPermission(err)
	}
	var names []string
	for _, e := range entries {
		if info, err := os.Stat(filepath.Join(dir, e.Name())); err == nil && info.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}
