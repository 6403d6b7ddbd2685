package images

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
)

type fakeSharers []authorlog.Sharer

func (s fakeSharers) Of(string) ([]authorlog.Sharer, int, error) { return s, 0, nil }

func TestTrustedParentIndex(t *testing.T) {
	t.Parallel()
	share := &ledger.Share{Index: &ledger.Descriptor{Digest: digest.FromString("index")}}
	other := &ledger.Share{Index: &ledger.Descriptor{Digest: digest.FromString("other")}}
	sharers := fakeSharers{{Share: share, Trusted: true}, {Share: other}}
	for name, c := range map[string]struct {
		image NamedImage
		want  bool
	}{
		"release":                  {NamedImage{}, false},
		"no index":                 {NamedImage{Share: &ledger.Share{}, ByName: true}, false},
		"by name, from a stranger": {NamedImage{Share: other, ByName: true}, true},
		"by link, from a stranger": {NamedImage{Share: other}, false},
		"by link, trusted":         {NamedImage{Share: share}, true},
	} {
		if got, err := trustedParentIndex(c.image, sharers); err != nil || (got != nil) != c.want {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}
