package publish

import (
	"slices"
	"strconv"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

func TestScansDisplaceNoSignature(t *testing.T) {
	for name, signature := range map[string]image.Descriptor{
		"artifact type":  {ArtifactType: "signature"},
		"predicate type": {ArtifactType: "bundle", Annotations: map[string]string{bundlePredicateType: "sign"}},
	} {
		pushed := []image.Descriptor{signature}
		for i := range maxReferrers + 1 {
			pushed = append(pushed, image.Descriptor{ArtifactType: "bundle", Digest: digest.FromString(strconv.Itoa(i))})
		}
		first := trimReferrers(pushed[:maxReferrers+1])
		if !sameList(first, slices.Concat(pushed[:1], pushed[2:maxReferrers+1])) {
			t.Errorf("%s: the oldest scan was not the one dropped", name)
		}
		all := append(slices.Clone(first), pushed[1], pushed[maxReferrers+1])
		if !sameList(trimReferrers(droppedFirst(all, first, pushed)), slices.Concat(pushed[:1], pushed[3:])) {
			t.Errorf("%s: a dropped scan displaced a newer one", name)
		}
	}
}
