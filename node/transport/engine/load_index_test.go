package engine

import (
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
)

// An index is loaded with a verified manifest only if Docker would then run that manifest.
func TestParentIndexMustChooseTheImage(t *testing.T) {
	t.Parallel()
	m := newMaker(t)
	index := func(children ...image.Descriptor) image.Descriptor {
		return m.putJSON(ocispec.MediaTypeImageIndex, map[string]any{"schemaVersion": 2, "manifests": children})
	}
	on := func(arch string, d image.Descriptor) image.Descriptor {
		d.Platform = &ocispec.Platform{OS: "linux", Architecture: arch}
		return d
	}
	mine, other := on("amd64", m.small("mine")), m.small("other")
	s := loadSelection{src: m.s, root: mine, platform: *mine.Platform, manifest: mine}
	for name, c := range map[string]struct {
		index image.Descriptor
		want  bool
	}{
		"its platform":     {index(on("arm64", other), mine), true},
		"another is first": {index(on("amd64", other), mine), false},
		"wrong platform":   {index(on("arm64", mine)), false},
		"nested":           {index(index(mine)), false},
		"not stored":       {newMaker(t).put(ocispec.MediaTypeImageIndex, []byte("{}")), false},
	} {
		if got := s.isChosenBy(t.Context(), c.index); got != c.want {
			t.Errorf("%s: isChosenBy() = %v", name, got)
		}
	}
}
