package transport

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// legacyFile names the images of a tar that Docker before 1.10 saved, which has
// no manifest.json: {"app":{"1.0":"<id of the last layer>"}}. Each layer has a
// directory with its own config, json, which names its parent.
const legacyFile = "repositories"

// legacyLayer holds the relevant fields of a legacy layer's json file.
type legacyLayer struct {
	Parent          string     `json:"parent"`
	Created         *time.Time `json:"created"`
	Author          string     `json:"author"`
	Comment         string     `json:"comment"`
	ContainerConfig struct {
		Cmd []string `json:"Cmd"`
	} `json:"container_config"`
}

// readLegacyTree imports an image from a tar of Docker before 1.10. It generates the config as docker load did, so the
// image ID is the same.
func readLegacyTree(ctx context.Context, t tree, refName string, dst Blobs, m *meter) (image.Descriptor, error) {
	top, err := selectLegacy(t, refName)
	if err != nil {
		return image.Descriptor{}, err
	}
	var layers []string
	var history []ocispec.History
	var last []byte // the config of the last layer is that of the image
	for id := top; id != ""; {
		if len(layers) == maxArchiveLayers {
			return image.Descriptor{}, fmt.Errorf("more than %d layers: %w", maxArchiveLayers, image.ErrTooLarge)
		}
		dir, err := cleanName(id)
		if err != nil {
			return image.Descriptor{}, err
		}
		b, l, err := readLegacyLayer(t, dir)
		if err != nil {
			return image.Descriptor{}, err
		}
		if last == nil {
			last = b
		}
		layers = append(layers, dir+"/layer.tar")
		history = append(history, ocispec.History{
			Created: l.Created, CreatedBy: strings.Join(l.ContainerConfig.Cmd, " "), Author: l.Author, Comment: l.Comment,
		})
		id = l.Parent
	}
	slices.Reverse(layers)
	slices.Reverse(history)
	config, err := legacyConfig(ctx, t, last, layers, history)
	if err != nil {
		return image.Descriptor{}, err
	}
	it := archiveItem{Config: digest.FromBytes(config).Encoded() + ".json", Layers: layers}
	return readDockerTree(ctx, overlayTree{t, it.Config, config}, []archiveItem{it}, "", dst, m)
}

func readLegacyLayer(t tree, dir string) (b []byte, l legacyLayer, err error) {
	if b, err = readFile(t, dir+"/json"); errors.Is(err, fs.ErrNotExist) {
		return nil, l, fmt.Errorf("%w: %w", api.ErrIncompleteImage, err)
	}
	if err != nil {
		return nil, l, err
	}
	if err := decodeJSON(b, &l); err != nil {
		return nil, l, fmt.Errorf("reading the config of layer %.80q: %w: %w", dir, api.ErrBadArchive, err)
	}
	return b, l, nil
}

// selectLegacy returns the id of the top layer of the image named ref.
func selectLegacy(t tree, ref string) (string, error) {
	b, err := readText(t, legacyFile)
	if err != nil {
		return "", err
	}
	var repos map[string]map[string]string
	if err := decodeJSON(b, &repos); err != nil {
		return "", fmt.Errorf("reading %s: %w: %w", legacyFile, api.ErrBadArchive, err)
	}
	var entries []entry
	for _, repo := range slices.Sorted(maps.Keys(repos)) {
		for _, tag := range slices.Sorted(maps.Keys(repos[repo])) {
			entries = append(entries, entry{position: len(entries), id: repos[repo][tag], names: []string{repo + ":" + tag}})
		}
	}
	if len(entries) == 0 {
		return "", fmt.Errorf("%s does not name an image: %w", legacyFile, api.ErrBadArchive)
	}
	i, err := choose(entries, ref)
	if err != nil {
		return "", err
	}
	return entries[i].id, nil
}

// legacyConfig builds an image config from last, the top layer's JSON config. It drops layer-specific fields, and adds
// the history and the digests of the files named in layers.
func legacyConfig(ctx context.Context, t tree, last []byte, layers []string, history []ocispec.History) ([]byte, error) {
	var c map[string]json.RawMessage
	if err := json.Unmarshal(last, &c); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadArchive, err)
	}
	for _, key := range []string{"id", "parent", "Size", "parent_id", "layer_id", "throwaway"} {
		delete(c, key)
	}
	rootfs := ocispec.RootFS{Type: "layers"}
	for _, name := range layers {
		d, err := diffIDOf(ctx, t, name)
		if err != nil {
			return nil, fmt.Errorf("layer %.100q: %w", name, err)
		}
		rootfs.DiffIDs = append(rootfs.DiffIDs, d)
	}
	var err error
	if c["rootfs"], err = json.Marshal(rootfs); err != nil {
		return nil, err
	}
	if c["history"], err = json.Marshal(history); err != nil {
		return nil, err
	}
	return json.Marshal(c)
}

// diffIDOf returns the digest of a layer file, hashing it unless it was hashed while streaming.
func diffIDOf(ctx context.Context, t tree, name string) (digest.Digest, error) {
	f, err := t.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w: %w", api.ErrIncompleteImage, err)
	}
	if err != nil {
		return "", err
	}
	defer f.Close()
	if f.stored != "" {
		return f.stored, nil
	}
	return digest.SHA256.FromReader((&meter{}).reader(ctx, "", f.size, f))
}

// overlayTree adds one in-memory file to a tree.
type overlayTree struct {
	tree
	name    string
	content []byte
}

func (t overlayTree) open(name string) (file, error) {
	if name != t.name {
		return t.tree.open(name)
	}
	return file{ReadCloser: io.NopCloser(bytes.NewReader(t.content)), size: int64(len(t.content))}, nil
}
