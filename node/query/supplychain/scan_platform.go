package supplychain

import (
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/rawjson"
	"github.com/dockchains/dockchain/node/image"
)

// A scanTarget is the part of an image that a report is about.
type scanTarget struct {
	platform string // "" if it is unknown, or the only one
	id       string // tells platforms of the same name apart: the digest of a manifest, or else of a config
}

// platformList has the platforms of an image.
type platformList struct {
	all      []subject // empty if the image is no index, or its index could not be read
	isSingle bool      // the image is known to have only one
}

// platformsOf returns the platforms in an index.
func platformsOf(index *image.Document) (l platformList) {
	images := map[digest.Digest]bool{}
	isNested := false
	for _, m := range index.Manifests {
		if images[m.Digest] || image.IsAttestation(m) {
			continue
		}
		images[m.Digest] = true
		isNested = isNested || image.IsIndex(m.MediaType)
		if m.Platform != nil {
			l.all = append(l.all, subject{m.Digest, image.FormatPlatform(*m.Platform)})
		}
	}
	l.isSingle = len(images) == 1 && !isNested
	return l
}

// countIn returns how many platforms the reports that are attached to s can be about.
func (l platformList) countIn(s subject) int {
	if s.platform != "" {
		return 1
	}
	return min(max(len(l.all), 1), maxPlatforms)
}

// targetOf returns what the report a is about. A scanner reads one platform, even if its report is attached to the
// index, and cosign attest --recursive attaches one report to all of them. So the report's own words come first.
func (l platformList) targetOf(a *attachment) scanTarget {
	if l.isSingle {
		return scanTarget{}
	}
	reported := ""
	if a.scan != nil {
		reported = a.scan.Platform
	}
	fitsSubject := a.subject.platform != "" && (reported == "" || mayMean(reported, a.subject.platform))
	if fitsSubject {
		return a.subject.target()
	}
	var candidates []subject
	for _, s := range l.all {
		if mayMean(reported, s.platform) {
			candidates = append(candidates, s)
		}
	}
	if len(candidates) == 1 {
		return candidates[0].target()
	}
	return scanTarget{reported, a.imageID}
}

func (s subject) target() scanTarget { return scanTarget{s.platform, s.digest.String()} }

// mayMean reports whether a report's platform can be the one that an index lists. Many images have their variant only
// in the index, so a report without one fits all variants.
func mayMean(reported, listed string) bool {
	r, reportedErr := image.ParsePlatform(reported)
	l, listedErr := image.ParsePlatform(listed)
	if reportedErr != nil || listedErr != nil {
		return false
	}
	hasVariant := strings.Count(reported, "/") == 2
	return r.OS == l.OS && r.Architecture == l.Architecture && (!hasVariant || r.Variant == l.Variant)
}

// platformOfConfig returns the platform in an image's config, or "".
func platformOfConfig(config rawjson.Value) string {
	return platformName(config.Get("os"), config.Get("architecture"), config.Get("variant"))
}

// platformName returns os/architecture[/variant], or "" if that is malformed.
func platformName(os, architecture, variant rawjson.Value) string {
	name := image.FormatPlatform(ocispec.Platform{OS: os.Text(), Architecture: architecture.Text(), Variant: variant.Text()})
	if _, err := image.ParsePlatform(name); err != nil {
		return ""
	}
	return name
}
