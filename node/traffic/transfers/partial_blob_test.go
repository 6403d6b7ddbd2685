package transfers

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

func TestOnlyFollowersSeeProvisionalBytes(t *testing.T) {
	const size = 1 << 20
	b := new(PartialBlobs).Acquire(digest.FromString("layer"), size)
	b.setStored(blobfetch.Progress{
		Have:        blobfetch.Set{{To: size}},
		Trusted:     blobfetch.Set{{To: 10}},
		Provisional: blobfetch.Set{{From: 10, To: 20}, {From: 30, To: size}},
	})
	for name, tc := range map[string]struct {
		kind          readKind
		off, end      int64
		isProvisional bool
	}{
		"a range":                  {readPart, 10, 10, false},
		"the node's own read":      {readWhole, 10, 10, false},
		"trusted bytes come apart": {readFollowing, 0, 10, false},
		"up to a stranger's bytes": {readFollowing, 10, 20, true},
		"up to the tail":           {readFollowing, 30, size - blobfetch.WithheldTail, true},
	} {
		if v := b.viewFrom(tc.off, tc.kind); v.end != tc.end || v.isProvisional != tc.isProvisional {
			t.Errorf("%s: got %+v, want %+v", name, v, tc)
		}
	}
}
