package imagediff

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// maxManifests limits the number of manifests in an image.
const maxManifests = 256

// platform is one manifest of an image that a client may run.
type platform struct {
	name     string // os/arch[/variant]; duplicates get a suffix such as " (2)"
	manifest image.Descriptor
	// attestations are BuildKit's attestation manifests for this platform.
	attestations []image.Descriptor
}

// platforms returns the platforms of the image. It reads a config only if no index names the manifest's platform.
func (img openImage) platforms(ctx context.Context) (all []platform, err error) {
	var attestations []image.Descriptor
	for next, n := []image.Descriptor{img.root}, 0; len(next) > 0; next, n = next[1:], n+1 {
		d, name := next[0], ""
		switch {
		case n == maxManifests:
			return nil, fmt.Errorf("%w: the image has more than %d manifests", api.ErrBadRequest, maxManifests)
		case image.IsIndex(d.MediaType):
			doc, err := img.document(ctx, d)
			if err != nil {
				return nil, err
			}
			next = append(next, doc.Manifests...)
			continue
		case d.Platform != nil && d.Platform.OS == "unknown":
			attestations = append(attestations, d)
			continue
		case d.Platform != nil && n > 0:
			name = image.FormatPlatform(*d.Platform)
		default:
			m, err := img.manifest(ctx, d)
			if err != nil {
				return nil, err
			}
			name = image.FormatPlatform(m.config.Platform)
		}
		name = trimDefaultVariant(name)
		if same := len(slices.DeleteFunc(slices.Clone(all), func(p platform) bool { return !p.matches(name) })); same > 0 {
			name += fmt.Sprintf(" (%d)", same+1)
		}
		all = append(all, platform{name: name, manifest: d})
	}
	for i, p := range all {
		all[i].attestations = slices.DeleteFunc(slices.Clone(attestations), func(d image.Descriptor) bool {
			return d.Annotations["vnd.docker.reference.digest"] != p.manifest.Digest.String()
		})
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w: it has no platform, so it is not a runnable image", api.ErrBadRequest)
	}
	return all, nil
}

func (p platform) matches(name string) bool {
	return p.name == name || strings.HasPrefix(p.name, name+" (")
}

// trimDefaultVariant removes the default CPU variant from a platform name, such as v8 in linux/arm64/v8.
func trimDefaultVariant(platform string) string {
	return strings.NewReplacer("/arm64/v8", "/arm64", "/amd64/v1", "/amd64").Replace(platform)
}

// filterPlatform returns the platforms that match the name chosen, or all of them if chosen is empty.
func filterPlatform(all []platform, chosen string) ([]platform, error) {
	if chosen = typed.Word(chosen); chosen == "" {
		return all, nil
	}
	wanted, err := image.ParsePlatform(chosen)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	name := trimDefaultVariant(image.FormatPlatform(wanted))
	some := slices.DeleteFunc(slices.Clone(all), func(p platform) bool { return !p.matches(name) && !strings.HasPrefix(p.name, name+"/") })
	if len(some) == 0 {
		return nil, fmt.Errorf("%w: it is not for %s, but for %s", api.ErrNotFound, name, strings.Join(namesOf(all), ", "))
	}
	return some, nil
}

func namesOf(all []platform) (names []string) {
	for _, p := range all {
		names = append(names, p.name)
	}
	return names
}
