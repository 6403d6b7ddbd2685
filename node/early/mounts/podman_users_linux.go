package mounts

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/pelletier/go-toml/v2"
)

const defaultGraphRoot = "/var/lib/containers/storage"

// podmanConfigDirs are where root's podman looks for storage.conf and its drop-ins.
var podmanConfigDirs = []string{"/usr/share/containers", "/etc/containers", "/root/.config/containers"}

// layerUsers returns the images and containers of podman that depend on each layer of an additional store, by layer ID.
// It looks in roots and in every storage directory that a file in configDirs names, whichever takes precedence. It
// fails if it cannot be sure.
func layerUsers(roots, configDirs []string) (map[string][]string, error) {
	graphRoots, imageStores, err := configuredStores(configDirs)
	if err != nil {
		return nil, err
	}
	graphRoots = append(graphRoots, roots...)
	slices.Sort(graphRoots)
	users := map[string][]string{}
	for _, root := range slices.Compact(graphRoots) {
		var store podmanStore
		for _, dir := range append([]string{root}, imageStores...) {
			if err := store.read(dir); err != nil {
				return nil, err
			}
		}
		store.addUsers(users)
	}
	return users, nil
}

func configuredStores(configDirs []string) (graphRoots, imageStores []string, err error) {
	var files []string
	for _, dir := range configDirs {
		for _, pattern := range []string{"storage.conf", "storage.conf.d/*.conf", "storage.rootful.conf.d/*.conf"} {
			matches, _ := filepath.Glob(filepath.Join(dir, pattern)) // the pattern is valid
			files = append(files, matches...)
		}
	}
	for _, file := range files {
		var config struct {
			Storage struct{ GraphRoot, ImageStore string }
		}
		b, err := os.ReadFile(file)
		if err == nil {
			err = toml.Unmarshal(b, &config)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("reading %s: %w", file, err)
		}
		if dir := config.Storage.GraphRoot; dir != "" && dir != defaultGraphRoot {
			graphRoots = append(graphRoots, os.ExpandEnv(dir))
		}
		if dir := config.Storage.ImageStore; dir != "" {
			imageStores = append(imageStores, os.ExpandEnv(dir))
		}
	}
	for _, dir := range slices.Concat(graphRoots, imageStores) {
		if entries, err := os.ReadDir(dir); len(entries) == 0 { // its disk may not be mounted yet
			return nil, nil, errors.Join(fmt.Errorf("podman's storage is not in %s", dir), err)
		}
	}
	return graphRoots, imageStores, nil
}

// A podmanRecord is a layer, an image or a container.
type podmanRecord struct {
	ID, Parent, Layer string
	Names             []string
}

// podmanStore holds podman's own layers, and the images and containers on top of them.
type podmanStore struct{ layers, users []podmanRecord }

func (p *podmanStore) read(dir string) error {
	for name, into := range map[string]*[]podmanRecord{
		layersFile:                            &p.layers,
		"overlay-layers/volatile-layers.json": &p.layers,
		imagesFile:                            &p.users,
		"overlay-containers/containers.json":  &p.users,
	} {
		b, err := os.ReadFile(filepath.Join(dir, name))
		var records []podmanRecord
		if err == nil && len(b) > 0 {
			err = json.Unmarshal(b, &records)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("reading %s of podman: %w", name, err)
		}
		*into = append(*into, records...)
	}
	return nil
}

// addUsers adds each image and container to the users of the highest layer below it that is not podman's own.
func (p *podmanStore) addUsers(users map[string][]string) {
	parents := map[string]string{}
	for _, l := range p.layers {
		parents[l.ID] = l.Parent
	}
	use := func(id, by string) {
		for range len(parents) {
			parent, own := parents[id]
			if !own {
				break
			}
			id = parent
		}
		if id != "" && !slices.Contains(users[id], by) {
			users[id] = append(users[id], by)
		}
	}
	for _, u := range p.users {
		use(u.Layer, append(u.Names, u.ID[:min(len(u.ID), 12)])[0])
	}
	for _, l := range p.layers { // an unfinished pull or build has layers but no image
		if _, own := parents[l.Parent]; !own && l.Parent != "" && users[l.Parent] == nil {
			use(l.ID, "a layer without an image")
		}
	}
}
