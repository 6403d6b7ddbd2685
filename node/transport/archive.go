package transport

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/strictjson"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

const (
	maxArchiveItems  = 1000
	maxArchiveLayers = 1000
)

// archiveItem is one image of a manifest.json.
type archiveItem struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// parseArchive reads a manifest.json.
func parseArchive(b []byte) ([]archiveItem, error) {
	var items []archiveItem
	if err := strictjson.Unmarshal(b, &items); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadArchive, err)
	}
	if len(items) == 0 {
		return nil, fmt.Errorf("no image in it: %w", api.ErrBadArchive)
	}
	if len(items) > maxArchiveItems {
		return nil, fmt.Errorf("%d images: %w", len(items), image.ErrTooLarge)
	}
	for i := range items {
		if err := items[i].clean(); err != nil {
			return nil, err
		}
	}
	return items, nil
}

// clean validates the item's paths and normalizes them with cleanName.
func (it *archiveItem) clean() (err error) {
	if len(it.Layers) > maxArchiveLayers {
		return fmt.Errorf("%d layers: %w", len(it.Layers), image.ErrTooLarge)
	}
	if it.Config, err = cleanName(it.Config); err != nil {
		return err
	}
	for i := range it.Layers {
		if it.Layers[i], err = cleanName(it.Layers[i]); err != nil {
			return err
		}
	}
	return nil
}

// configDigest returns the digest in the config's path (<hex>.json, sha256:<hex> or blobs/sha256/<hex>), or "" if
// there is none.
func (it *archiveItem) configDigest() digest.Digest {
	if d, ok := blobName(it.Config); ok {
		return d
	}
	base := path.Base(it.Config)
	for _, d := range []digest.Digest{digest.Digest(base), digest.Digest("sha256:" + strings.TrimSuffix(base, ".json"))} {
		if image.CheckDigest(d) == nil {
			return d
		}
	}
	return ""
}

// rootFS is the part of an image config that lists the digests of the uncompressed layers.
type rootFS struct {
	RootFS struct {
		Type    string          `json:"type"`
		DiffIDs []digest.Digest `json:"diff_ids"`
	} `json:"rootfs"`
}

// hasRootFS reports whether config has a rootfs field, as every container image does, even without layers. Invalid
// JSON counts as true.
func hasRootFS(config []byte) bool {
	var c struct {
		RootFS json.RawMessage `json:"rootfs"`
	}
	return json.Unmarshal(config, &c) != nil || (len(c.RootFS) > 0 && string(c.RootFS) != "null")
}

// parseDiffIDs reads the digests of the uncompressed layers from a config.
func parseDiffIDs(config []byte) ([]digest.Digest, error) {
	var c rootFS
	if err := json.Unmarshal(config, &c); err != nil {
		return nil, err
	}
	if c.RootFS.Type != "layers" {
		return nil, errors.New("image config has no rootfs of layers")
	}
	for _, d := range c.RootFS.DiffIDs {
		if err := image.CheckDigest(d); err != nil {
			return nil, fmt.Errorf("diff id: %w", err)
		}
	}
	return c.RootFS.DiffIDs, nil
}

// describes reports whether the item's config is the config of one of img's platforms.
func (it *archiveItem) describes(img *image.Image, t tree) (bool, error) {
	b, err := readFile(t, it.Config)
	if err != nil {
		return false, fmt.Errorf("reading config of %s: %w", archiveFile, err)
	}
	return slices.ContainsFunc(img.Blobs, func(x image.Blob) bool {
		return x.Role == image.RoleConfig && x.Digest == x.Digest.Algorithm().FromBytes(b)
	}), nil
}
