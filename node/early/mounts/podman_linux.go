package mounts

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/image/layerindex"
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

func layerDir(dir, id string) string { return filepath.Join(StoreDir(dir), "overlay", id) }

// linkName returns the short name that stands for a layer in overlay mount options. It is deterministic, because
// higher layers refer to it.
func linkName(id string) string {
	sum := sha256.Sum256([]byte(id))
	return base32.StdEncoding.EncodeToString(sum[:])[:26]
}

func linkPath(dir, id string) string {
	return filepath.Join(StoreDir(dir), "overlay", "l", linkName(id))
}

// For a container with a user namespace, podman clones a directory above each layer's files, without the mounts below
// that directory. So that directory must be the layer's mount. podman 6 clones overlay/ID. Earlier versions clone the
// parent of the last "l" in the path that the file "link" gives them. That path is therefore l/ALIAS/l/d, where l/ALIAS
// leads to the mount, and l/d is inside it.
const innerLink = "l/d"

// aliasName is so short that ALIAS/l/d has the usual length of a link.
func aliasName(id string) string { return linkName(id)[:22] }

func aliasPath(dir, id string) string {
	return filepath.Join(StoreDir(dir), "overlay", "l", aliasName(id))
}

// link returns the path of the symbolic link to l's files, relative to overlay/l.
func (l *layer) link() string {
	if l.Nested {
		return aliasName(l.ID) + "/" + innerLink
	}
	return linkName(l.ID)
}

// podmanFiles returns what podman expects beside a layer's "diff". below holds the lower layers, parent first.
func podmanFiles(l *layer, below []*layer) map[string]layerindex.Extra {
	files := map[string]layerindex.Extra{
		"link":    {Content: l.link()},
		innerLink: {Link: "../" + l.ID + "/diff"}, // podman reads the ID from it
		l.ID:      {Link: "."},
		"merged":  {},
		"empty":   {},
	}
	var lower []string
	for _, l := range below {
		lower = append(lower, "l/"+l.link())
	}
	if len(lower) > 0 {
		files["lower"] = layerindex.Extra{Content: strings.Join(lower, ":")}
	}
	return files
}

// linkLayer makes a mounted layer's directory appear in the image store.
func linkLayer(dir string, l *layer) error {
	for path, target := range map[string]string{
		layerDir(dir, l.ID):  nestedMountPoint(dir, l.ID),
		aliasPath(dir, l.ID): "../" + l.ID,
		linkPath(dir, l.ID):  "../" + l.ID + "/diff", // for what podman has built on a layer that was not nested
	} {
		if err := os.Symlink(target, path); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return addOwnAlias(dir, l)
}

// unlinkLayer removes a layer's directory from the image store. podman cannot pull a layer whose directory exists.
func unlinkLayer(dir string, l *layer) error {
	return errors.Join(
		removeOwnAlias(l),
		os.RemoveAll(layerDir(dir, l.ID)),
		os.RemoveAll(aliasPath(dir, l.ID)),
		os.RemoveAll(linkPath(dir, l.ID)),
	)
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
	if path := filepath.Join(StoreDir(dir), layersFile); len(all) > 0 || !hasContent(path, b) {
		if err := durable.Write(path, b, 0o600); err != nil {
			return err
		}
	}
	// Newer podman versions and CRI-O reload layers.json when the lock file's content changes. They never write to
	// this lock file.
	return os.WriteFile(filepath.Join(StoreDir(dir), "overlay-layers", "layers.lock"), []byte(rand.Text() + rand.Text() + rand.Text())[:64], 0o600)
}
