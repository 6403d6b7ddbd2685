package fetch

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/release/seed"
)

type fakeSharers []authorlog.Sharer

func (s fakeSharers) Of(string) ([]authorlog.Sharer, int, error) { return s, 0, nil }

func TestTrustedParentIndex(t *testing.T) {
	t.Parallel()
	share := &ledger.Share{Index: &ledger.Descriptor{Digest: digest.FromString("index")}}
	other := &ledger.Share{Index: &ledger.Descriptor{Digest: digest.FromString("other")}}
	sharers := fakeSharers{{Share: share, Trusted: true}, {Share: other}}
	for name, c := range map[string]struct {
		image seed.NamedImage
		want  bool
	}{
		"release":                  {seed.NamedImage{}, false},
		"no index":                 {seed.NamedImage{Share: &ledger.Share{}, ByName: true}, false},
		"by name, from a stranger": {seed.NamedImage{Share: other, ByName: true}, true},
		"by link, from a stranger": {seed.NamedImage{Share: other}, false},
		"by link, trusted":         {seed.NamedImage{Share: share}, true},
	} {
		if got, err := trustedParentIndex(c.image, sharers); err != nil || (got != nil) != c.want {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
