package images

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// platformManifest describes one platform of an image: its manifest, its layers, and the layers of its attestations.
type platformManifest struct {
	manifest  digest.Digest
	platforms []string // os/arch[/variant]; empty for artifacts that cannot run
	layers    []digest.Digest
}

// platformManifests splits an image by platform, in manifest order. image.Walk must already have validated the image.
// An attestation whose subject is not in the image gets its own entry.
func platformManifests(ctx context.Context, root image.Descriptor, get image.Getter) ([]platformManifest, error) {
	s := platformSplitter{get: get, documents: map[digest.Digest]bool{}, subjects: map[digest.Digest]digest.Digest{}}
	if err := s.read(ctx, root, false); err != nil {
		return nil, err
	}
	return s.mergeAttestations(), nil
}

// platformSplitter collects the platform manifests of an image while walking its indexes.
type platformSplitter struct {
	get       image.Getter
	all       []platformManifest
	documents map[digest.Digest]bool          // manifests, indexes and configs
	subjects  map[digest.Digest]digest.Digest // maps each attestation manifest to the manifest it describes
}

func (s *platformSplitter) read(ctx context.Context, d image.Descriptor, attests bool) error {
	if s.documents[d.Digest] {
		s.addPlatform(d)
		return nil
	}
	s.documents[d.Digest] = true
	b, err := s.get(ctx, d)
	if err != nil {
		return err
	}
	doc, err := image.Parse(d.MediaType, b)
	if err != nil {
		return err
	}
	if doc.Kind == image.KindManifest {
		return s.add(ctx, d, doc, attests)
	}
	for _, child := range doc.Manifests {
		if !image.IsManifest(child.MediaType) && !image.IsIndex(child.MediaType) {
			continue // build caches list layers in an index
		}
		if err := s.read(ctx, child, attests || isAttestation(child)); err != nil {
			return err
		}
	}
	return nil
}

// addPlatform records an additional platform for a manifest that an index lists more than once.
func (s *platformSplitter) addPlatform(d image.Descriptor) {
	i := slices.IndexFunc(s.all, func(b platformManifest) bool { return b.manifest == d.Digest })
	if i < 0 || d.Platform == nil || isAttestation(d) {
		return
	}
	if name := platformName(*d.Platform); name != "" && !slices.Contains(s.all[i].platforms, name) {
		s.all[i].platforms = append(s.all[i].platforms, name)
	}
}

func (s *platformSplitter) add(ctx context.Context, d image.Descriptor, doc *image.Document, attests bool) error {
	s.documents[doc.Config.Digest] = true
	b := platformManifest{manifest: d.Digest}
	for _, l := range doc.Layers {
		if !image.IsForeign(l.MediaType) {
			b.layers = append(b.layers, l.Digest)
		}
	}
	name := ""
	switch {
	case attests:
		s.subjects[d.Digest] = digest.Digest(d.Annotations["vnd.docker.reference.digest"])
	case d.Platform != nil:
		name = platformName(*d.Platform)
	default:
		config, err := s.get(ctx, *doc.Config)
		if err != nil {
			return err
		}
		if p, err := image.ParsePlatform(configPlatform(config)); err == nil {
			name = image.FormatPlatform(p)
		}
	}
	if name != "" {
		b.platforms = []string{name}
	}
	s.all = append(s.all, b)
	return nil
}

// mergeAttestations returns the platform manifests, with each attestation's layers added to its subject.
func (s *platformSplitter) mergeAttestations() (out []platformManifest) {
	at := map[digest.Digest]int{}
	for _, b := range s.all {
		if _, attests := s.subjects[b.manifest]; !attests {
			at[b.manifest] = len(out)
			out = append(out, b)
		}
	}
	for _, b := range s.all {
		of, attests := s.subjects[b.manifest]
		if i, known := at[of]; attests && known {
			out[i].layers = append(out[i].layers, b.layers...)
		} else if attests {
			out = append(out, b)
		}
	}
	for i := range out { // a layer can equal a config, such as the empty blob of artifacts
		out[i].layers = slices.DeleteFunc(out[i].layers, func(l digest.Digest) bool { return s.documents[l] })
	}
	return out
}

// isAttestation reports whether d is a BuildKit attestation manifest.
func isAttestation(d image.Descriptor) bool {
	return d.Annotations["vnd.docker.reference.type"] == "attestation-manifest" ||
		d.Platform != nil && d.Platform.OS == "unknown" && d.Platform.Architecture == "unknown"
}

// configPlatform returns the platform in an image config, or "" if b is something else, such as an artifact's config.
func configPlatform(b []byte) string {
	var c ocispec.Image
	if err := json.Unmarshal(b, &c); err != nil || c.OS == "" {
		return ""
	}
	return image.FormatPlatform(c.Platform)
}

// platformName returns the normalized os/arch[/variant] of p, or "" if p is invalid.
func platformName(p ocispec.Platform) string {
	p, err := image.ParsePlatform(image.FormatPlatform(p))
	if err != nil {
		return ""
	}
	return image.FormatPlatform(p)
}

// filterBlobs returns the blobs of m that the given manifests need: their layers, and layers that belong to no
// platform. all describes every platform of the image. The result includes every manifest and config, so that clients
// can see every platform.
func filterBlobs(m image.TorrentMap, all []platformManifest, manifests []digest.Digest) (out []image.TorrentBlob) {
	needed, others := map[digest.Digest]bool{}, map[digest.Digest]bool{}
	for _, b := range all {
		into := others
		if slices.Contains(manifests, b.manifest) {
			into = needed
		}
		for _, l := range b.layers {
			into[l] = true
		}
	}
	for _, b := range m.Blobs {
		if needed[b.Digest] || !others[b.Digest] {
			out = append(out, b)
		}
	}
	return out
}
