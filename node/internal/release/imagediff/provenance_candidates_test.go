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
