package image

import (
	"context"
	"fmt"
	"slices"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// maxPlatformsShown bounds how many platforms the error of Select names.
const maxPlatformsShown = 16

// Select returns the manifest for platform p under root, which is a manifest or a possibly nested index. It prefers
// the closest variant, then the first match. A zero p selects the first image. Manifests whose descriptors name
// another platform are not read. If nothing matches, the error wraps [ErrNoPlatform] and lists the available
// platforms. If no manifest has a platform, as in a Helm chart, it also wraps [ErrPlatformless].
func Select(ctx context.Context, root Descriptor, p ocispec.Platform, get Getter) (Descriptor, error) {
	s := selection{
		reader: reader{get: get},
		want:   p,
		any:    p.OS == "" && p.Architecture == "",
		seen:   map[candidate]bool{},
	}
	if err := s.consider(ctx, root, 1); err != nil {
		return Descriptor{}, fmt.Errorf("selecting %s of %s: %w", s.wanted(), root.Digest, err)
	}
	if s.score == 0 && s.hasArtifact && !s.hasImage {
		return Descriptor{}, fmt.Errorf("%w: %s has no %s: %w", ErrNoPlatform, root.Digest, s.wanted(), ErrPlatformless)
	}
	if s.score == 0 {
		return Descriptor{}, fmt.Errorf("%w: %s has no %s, only %q", ErrNoPlatform, root.Digest, s.wanted(), s.available)
	}
	return s.best, nil
}

type selection struct {
	reader
	want      ocispec.Platform
	any       bool
	best      Descriptor
	score     int
	available []string
	seen      map[candidate]bool

	hasImage, hasArtifact bool // whether manifests with and without a platform were found
}

// candidate identifies an index entry by digest, media type and platform, so that duplicates can be skipped.
type candidate struct {
	visit
	platform string
}

func (s *selection) wanted() string {
	if s.any {
		return "image"
	}
	return FormatPlatform(s.want)
}

func (s *selection) consider(ctx context.Context, d Descriptor, depth int) error {
	c := candidate{visit: visit{d.Digest, d.MediaType}}
	if d.Platform != nil && IsManifest(d.MediaType) {
		c.platform = FormatPlatform(*d.Platform) + " " + d.Platform.OSVersion
	}
	if s.seen[c] {
		return nil
	}
	s.seen[c] = true
	if IsManifest(d.MediaType) {
		return s.rank(ctx, d)
	}
	if depth > MaxDepth {
		return fmt.Errorf("%w: indexes nested deeper than %d", ErrTooLarge, MaxDepth)
	}
	doc, err := s.open(ctx, d)
	if err != nil {
		return err
	}
	for _, child := range doc.Manifests {
		if s.score == exactScore {
			return nil
		}
		if !isDocument(child.MediaType) || IsAttestation(child) {
			continue
		}
		if err := s.consider(ctx, child, depth+1); err != nil {
			return err
		}
	}
	return nil
}

func (s *selection) rank(ctx context.Context, d Descriptor) error {
	if s.any {
		s.best, s.score = d, exactScore
		return nil
	}
	is, err := s.platform(ctx, d)
	if err != nil {
		return err
	}
	if is.Architecture == "" || is.Architecture == "unknown" {
		s.hasArtifact = true
	} else {
		s.hasImage = true
	}
	if score := matchScore(is, s.want); score > s.score {
		s.best, s.score = d, score
	}
	if name := FormatPlatform(is); isPlatform(is) && len(s.available) < maxPlatformsShown && !slices.Contains(s.available, name) {
		s.available = append(s.available, name)
	}
	return nil
}

// platform returns a manifest's platform, from its descriptor or its config. It is zero for an artifact.
func (s *selection) platform(ctx context.Context, d Descriptor) (ocispec.Platform, error) {
	if d.Platform != nil {
		return *d.Platform, nil
	}
	doc, err := s.open(ctx, d)
	if err != nil {
		return ocispec.Platform{}, err
	}
	c, err := s.config(ctx, *doc.Config)
	return c.platform, err
}
