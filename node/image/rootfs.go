package image

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// CheckLayers checks, from manifests and configs alone, that the images under root can be unpacked. Each diff id must
// have a layer, and an uncompressed layer's digest must equal its diff id. Artifacts and attestations are skipped.
// Mismatches wrap [ErrLayers].
func CheckLayers(ctx context.Context, root Descriptor, get Getter) error {
	c := layerCheck{reader: reader{get: get}, done: map[visit]bool{}}
	if err := c.check(ctx, root, 1); err != nil {
		return fmt.Errorf("checking the layers of %s: %w", root.Digest, err)
	}
	return nil
}

type layerCheck struct {
	reader
	done map[visit]bool
}

func (c *layerCheck) check(ctx context.Context, d Descriptor, depth int) error {
	v := visit{d.Digest, d.MediaType}
	if c.done[v] || !isDocument(d.MediaType) || IsAttestation(d) {
		return nil
	}
	c.done[v] = true
	if depth > MaxDepth {
		return fmt.Errorf("%w: indexes nested deeper than %d", ErrTooLarge, MaxDepth)
	}
	doc, err := c.open(ctx, d)
	if err != nil {
		return err
	}
	for _, child := range doc.Manifests {
		if err := c.check(ctx, child, depth+1); err != nil {
			return err
		}
	}
	if doc.Kind == KindIndex || !isConfig(doc.Config.MediaType) || !slices.ContainsFunc(doc.Layers, isFilesystem) {
		return nil
	}
	b, err := c.fetch(ctx, *doc.Config)
	if err != nil {
		return err
	}
	diffIDs, ok, err := parseDiffIDs(b)
	if err != nil || !ok {
		return err
	}
	return compareLayers(doc.Layers, diffIDs)
}

// parseDiffIDs returns the digests of the uncompressed layers. ok is false for an artifact's config, which has no
// rootfs.
func parseDiffIDs(config []byte) (diffIDs []digest.Digest, ok bool, err error) {
	if err := checkJSON(config); err != nil {
		return nil, false, err
	}
	o, err := openObject(config, "rootfs")
	if err != nil || !o.has("rootfs") || string(o["rootfs"]) == "null" {
		return nil, false, err
	}
	r, err := openObject(o["rootfs"], "type", "diff_ids")
	if err != nil {
		return nil, false, err
	}
	if err := r.get("diff_ids", &diffIDs); err != nil {
		return nil, false, err
	}
	for _, d := range diffIDs {
		if err := CheckDigest(d); err != nil {
			return nil, false, badManifest("diff id: %w", err)
		}
	}
	return diffIDs, true, nil
}

func compareLayers(layers []Descriptor, diffIDs []digest.Digest) error {
	if len(layers) != len(diffIDs) {
		return fmt.Errorf("%w: it has %d layers, but its configuration lists %d", ErrLayers, len(layers), len(diffIDs))
	}
	for i, l := range layers {
		if !isPlainLayer(l.MediaType) || l.Digest.Algorithm() != diffIDs[i].Algorithm() || l.Digest == diffIDs[i] {
			continue
		}
		if slices.Contains(diffIDs, l.Digest) {
			return fmt.Errorf("%w: its layers are in another order than in its configuration, a bug of Docker 25.0.0", ErrLayers)
		}
		if strings.HasPrefix(baseMediaType(l.MediaType), "application/vnd.docker.") {
			continue // may be compressed anyway; Docker and containerd detect that
		}
		return fmt.Errorf("%w: layer %d is %s, but %s in its configuration", ErrLayers, i+1, l.Digest, clip(string(diffIDs[i])))
	}
	return nil
}

// isFilesystem reports whether a layer is a part of a root file system.
func isFilesystem(d Descriptor) bool {
	t := baseMediaType(d.MediaType)
	return strings.HasPrefix(t, "application/vnd.oci.image.layer.") || strings.HasPrefix(t, "application/vnd.docker.image.rootfs.")
}

func isPlainLayer(mediaType string) bool {
	switch baseMediaType(mediaType) {
	case ocispec.MediaTypeImageLayer, "application/vnd.oci.image.layer.nondistributable.v1.tar",
		"application/vnd.docker.image.rootfs.diff.tar", "application/vnd.docker.image.rootfs.foreign.diff.tar":
		return true
	}
	return false
}
