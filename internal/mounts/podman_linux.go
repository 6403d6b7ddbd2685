package mounts

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
)

// Paths of metadata files in a containers/storage image store that uses the overlay driver.
const (
	layersFile = "overlay-layers/layers.json"
	imagesFile = "overlay-images/images.json"
)

// podmanLayer is an entry of layers.json.
type podmanLayer struct {
	ID               string    `json:"id"`
	Parent           string    `json:"parent,omitempty"`
	Created          time.Time `json:"created"`
	CompressedDigest string    `json:"compressed-diff-digest"`
	CompressedSize   int64     `json:"compressed-size"`
	Digest           string    `json:"diff-digest"`
	Size             int64     `json:"diff-size"`
}

// MakeStore creates an empty podman image store below dir unless one exists. It includes the lock files, which podman
// does not create in a read-only store.
func MakeStore(dir string) error {
	for name, content := range map[string]string{
		layersFile: "[]", imagesFile: "[]", "overlay-layers/layers.lock": "", "overlay-images/images.lock": "", "storage.lock": "",
	} {
		path := filepath.Join(StoreDir(dir), name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			if err := durable.Write(path, []byte(content), 0o600); err != nil {
				return err
			}
		}
	}
	return errors.Join(os.MkdirAll(filepath.Join(StoreDir(dir), "overlay", "l"), 0o700), os.MkdirAll(filepath.Join(dir, "layers"), 0o700))
}

func layerDir(dir, id string) string   { return filepath.Join(StoreDir(dir), "overlay", id) }
func mountPoint(dir, id string) string { return filepath.Join(layerDir(dir, id), "diff") }

// linkName returns the short name that stands for a layer in overlay mount options. It is deterministic, because
// higher layers refer to it.
func linkName(id string) string {
	sum := sha256.Sum256([]byte(id))
	return base32.StdEncoding.EncodeToString(sum[:])[:26]
}

func linkPath(dir, id string) string {
	return filepath.Join(StoreDir(dir), "overlay", "l", linkName(id))
}

// makeLayerDir creates a layer's directory in the image store. The IDs of its lower layers are in below, parent first.
func makeLayerDir(dir, id string, below []string) error {
	if err := os.MkdirAll(mountPoint(dir, id), 0o755); err != nil {
		return err
	}
	if err := os.Symlink(filepath.Join("..", id, "diff"), linkPath(dir, id)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := os.WriteFile(filepath.Join(layerDir(dir, id), "link"), []byte(linkName(id)), 0o644); err != nil || len(below) == 0 {
		return err
	}
	lower := make([]string, len(below))
	for i, id := range below {
		lower[i] = "l/" + linkName(id)
	}
	return os.WriteFile(filepath.Join(layerDir(dir, id), "lower"), []byte(strings.Join(lower, ":")), 0o644)
}

// writeLayersFile replaces the store's layers.json, so that podman sees exactly the given layers. podman reloads the
// file when it is replaced.
func writeLayersFile(dir string, all []*layer) error {
	list := make([]podmanLayer, len(all))
	for i, l := range all {
		list[i] = podmanLayer{l.ID, l.Parent, l.Created, cmp.Or(l.Packed, l.Digest), cmp.Or(l.PackedSize, l.Size), l.Digest, l.Size}
	}
	b, err := json.Marshal(list)
	if err != nil {
		return err
	}
	if err := durable.Write(filepath.Join(StoreDir(dir), layersFile), b, 0o600); err != nil {
		return err
	}
	// Newer podman versions and CRI-O reload layers.json when the lock file's content changes. They never write to
	// this lock file.
	return os.WriteFile(filepath.Join(StoreDir(dir), "overlay-layers", "layers.lock"), []byte(rand.Text() + rand.Text() + rand.Text())[:64], 0o600)
}

// layerUsers returns the layers in additional stores that podman depends on, given its graphroot. It maps each layer
// ID to the images and containers on top of that layer.
func layerUsers(podman string) (map[string][]string, error) {
	type entry struct {
		ID, Parent, Layer string
		Names             []string
	}
	var layers, others []entry
	for name, into := range map[string]*[]entry{
		layersFile: &layers, "overlay-layers/volatile-layers.json": &layers, imagesFile: &others, "overlay-containers/containers.json": &others,
	} {
		b, err := os.ReadFile(filepath.Join(podman, name))
		var some []entry
		if err == nil && len(b) > 0 {
			err = json.Unmarshal(b, &some)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("reading %s of podman: %w", name, err)
		}
		*into = append(*into, some...)
	}
	parents, users := map[string]string{}, map[string][]string{}
	for _, l := range layers {
		parents[l.ID] = l.Parent
	}
	use := func(id, by string) {
		for range len(parents) {
			if parent, own := parents[id]; own {
				id = parent
			} else {
				break
			}
		}
		if id != "" && !slices.Contains(users[id], by) {
			users[id] = append(users[id], by)
		}
	}
	for _, o := range others {
		use(o.Layer, append(o.Names, o.ID[:min(len(o.ID), 12)])[0])
	}
	for _, l := range layers { // an unfinished pull or build has layers but no image
		if _, own := parents[l.Parent]; !own && l.Parent != "" && users[l.Parent] == nil {
			use(l.ID, "a layer without an image")
		}
	}
	return users, nil
}
