package seed

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// PlatformManifest describes one platform of an image: its manifest, its layers, and the layers of its attestations.
type PlatformManifest struct {
	Manifest  digest.Digest
	Platforms []string // os/arch[/variant]; empty for artifacts that cannot run
	Layers    []digest.Digest
}

// PlatformManifests splits an image by platform, in manifest order. image.Walk must already have validated the image.
// An attestation whose subject is not in the image gets its own entry.
func PlatformManifests(ctx context.Context, root image.Descriptor, get image.Getter) ([]PlatformManifest, error) {
	s := platformSplitter{get: get, documents: map[digest.Digest]bool{}, subjects: map[digest.Digest]digest.Digest{}}
	if err := s.read(ctx, root, false); err != nil {
		return nil, err
	}
	return s.mergeAttestations(), nil
}

// platformSplitter collects the platform manifests of an image while walking its indexes.
type platformSplitter struct {
	get       image.Getter
	all       []PlatformManifest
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
	i := slices.IndexFunc(s.all, func(b PlatformManifest) bool { return b.Manifest == d.Digest })
	if i < 0 || d.Platform == nil || isAttestation(d) {
		return
	}
	if name := platformName(*d.Platform); name != "" && !slices.Contains(s.all[i].Platforms, name) {
		s.all[i].Platforms = append(s.all[i].Platforms, name)
	}
}

func (s *platformSplitter) add(ctx context.Context, d image.Descriptor, doc *image.Document, attests bool) error {
	s.documents[doc.Config.Digest] = true
	b := PlatformManifest{Manifest: d.Digest}
	for _, l := range doc.Layers {
		if !image.IsForeign(l.MediaType) {
			b.Layers = append(b.Layers, l.Digest)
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
		b.Platforms = []string{name}
	}
	s.all = append(s.all, b)
	return nil
}

// mergeAttestations returns the platform manifests, with each attestation's layers added to its subject.
func (s *platformSplitter) mergeAttestations() (out []PlatformManifest) {
	at := map[digest.Digest]int{}
	for _, b := range s.all {
		if _, attests := s.subjects[b.Manifest]; !attests {
			at[b.Manifest] = len(out)
			out = append(out, b)
		}
	}
	for _, b := range s.all {
		of, attests := s.subjects[b.Manifest]
		if i, known := at[of]; attests && known {
			out[i].Layers = append(out[i].Layers, b.Layers...)
		} else if attests {
			out = append(out, b)
		}
	}
	for i := range out { // a layer can equal a config, such as the empty blob of artifacts
		out[i].Layers = slices.DeleteFunc(out[i].Layers, func(l digest.Digest) bool { return s.documents[l] })
	}
	return out
}

// isAttestation reports whether d is a BuildKit attestation manifest.
func isAttestation(d image.Descriptor) bool {
	return d.Annotations["vnd.docker.reference.type"] == "attestation-manifest" ||
		(d.Platform != nil && d.Platform.OS == "unknown" && d.Platform.Architecture == "unknown")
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
func filterBlobs(m image.TorrentMap, all []PlatformManifest, manifests []digest.Digest) (out []image.TorrentBlob) {
	needed, others := map[digest.Digest]bool{}, map[digest.Digest]bool{}
	for _, b := range all {
		into := others
		if slices.Contains(manifests, b.Manifest) {
			into = needed
		}
		for _, l := range b.Layers {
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
