package completion

import (
	"runtime"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// A storedPlatform is a manifest that the node has.
type storedPlatform struct {
	manifest image.Descriptor
	config   digest.Digest
	layers   []digest.Digest
}

// isNative reports whether a client on this machine would choose s.
func (s storedPlatform) isNative() bool {
	p := s.manifest.Platform
	return p == nil || (p.OS == "linux" && p.Architecture == runtime.GOARCH)
}

// pulledPlatforms returns those manifests of one image that a client has pulled. Requests for manifests and configs say
// little, because some clients read those of all platforms.
// If its requests do not tell, it goes by the platforms that were pulled before.
func pulledPlatforms(
	client transfers.Engine, all []storedPlatform, a transfers.Activity, before []string,
) []image.Descriptor {
	users := map[digest.Digest]int{}
	for _, s := range all {
		for _, d := range slices.Compact(slices.Sorted(slices.Values(s.layers))) {
			users[d]++
		}
	}
	var byLayer, byConfig, native, known []image.Descriptor
	for _, s := range all {
		if slices.ContainsFunc(s.layers, func(d digest.Digest) bool { return a.Read[d] && users[d] == 1 }) {
			byLayer = append(byLayer, s.manifest)
		}
		if a.Read[s.config] {
			byConfig = append(byConfig, s.manifest)
		}
		p := s.manifest.Platform
		wasPulled := p == nil || slices.Contains(before, image.FormatPlatform(*p))
		if wasPulled && known == nil {
			known = append(known, s.manifest)
		}
		if s.isNative() && native == nil && (wasPulled || before == nil) {
			native = append(native, s.manifest)
		}
	}
	switch {
	case a.HasFailed, client != transfers.ContainerdEngine && len(a.Read) == 0:
		return nil
	case byLayer != nil:
		return byLayer
	case len(byConfig) == 1:
		return byConfig
	case native == nil:
		return known
	}
	return native
}

// usedPlatforms returns the platforms that were pulled as name, or else under the other names of its repository.
func usedPlatforms(names []transfers.RecentImage, name string) (all []string) {
	for _, img := range names {
		if img.Name == name && img.Use.Platforms != nil {
			return img.Use.Platforms
		}
		all = append(all, img.Use.Platforms...)
	}
	return all
}

func platformNames(manifests []image.Descriptor) (names []string) {
	for _, m := range manifests {
		if m.Platform != nil {
			names = append(names, image.FormatPlatform(*m.Platform))
		}
	}
	return names
}
