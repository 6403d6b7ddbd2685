package imagediff

import (
	"testing"

	"github.com/dockchains/dockchain/node/image"
)

func TestProvenanceAfterManyStatements(t *testing.T) {
	all := make([]image.Descriptor, maxStatements+1)
	all[maxStatements].Annotations = map[string]string{"dev.sigstore.bundle.predicateType": provenanceType}
	if got := provenanceCandidates(all); len(got) != maxStatements || got[0].Annotations == nil {
		t.Errorf("the provenance is not the first of %d: %v", maxStatements, got)
	}
}

func TestBundleWithEmptyArtifactTypeIsRead(t *testing.T) {
	const empty, signature = "application/vnd.oci.empty.v1+json", "https://sigstore.dev/cosign/sign/v1"
	for _, tt := range []struct {
		artifactType, predicate string
		want                    bool
	}{
		{"application/vnd.dev.sigstore.bundle.v0.3+json", "", true},
		{empty, "", true},
		{empty, provenanceType + "v1", true},
		{empty, signature, false},
		{"application/spdx+json", "", false},
	} {
		d := image.Descriptor{ArtifactType: tt.artifactType}
		if tt.predicate != "" {
			d.Annotations = map[string]string{bundlePredicateKey: tt.predicate}
		}
		if got := mayBeProvenanceBundle(d); got != tt.want {
			t.Errorf("%s with the predicate %q: got %t, want %t", tt.artifactType, tt.predicate, got, tt.want)
		}
	}
}
