package mounts

import (
	"fmt"
	"slices"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func FuzzDecodeState(f *testing.F) {
	d := digest.FromString("")
	f.Add(fmt.Appendf(nil, `[{"id":%q,"digest":%q,"size":512}]`, api.LayerID("", d), d))
	f.Add([]byte(`[null,{"id":".."}]`))
	f.Fuzz(func(t *testing.T, b []byte) {
		all, _ := decodeState(b)
		for id := range all {
			if len(id) != 64 || slices.Contains([]byte(id), '/') {
				t.Errorf("%q would become a path", id)
			}
		}
	})
}
