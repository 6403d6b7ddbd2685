package transfers

import (
	"fmt"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func TestSearchForBlobIsBounded(t *testing.T) {
	t.Parallel()
	var all []*TrackedPull
	for i := range MaxPulls {
		all = append(all, &TrackedPull{PullRecord: api.PullRecord{Digest: fmt.Sprint(i)}})
	}
	for blob, want := range map[digest.Digest]string{"0": "0", "63": "63", "unlisted": "0"} {
		checks := 0
		p := &PullList{imageHasBlob: func(root, part digest.Digest) bool { checks++; return root == part }}
		if got := p.pickByBlob(all, blob).Digest; got != want || checks > maxCheckedImages {
			t.Errorf("blob %s: got pull %s after %d checks, want %s", blob, got, checks, want)
		}
	}
}
