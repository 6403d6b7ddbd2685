package authorlog

import (
	"errors"
	"strings"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The not-found error for a magnet link without addresses says that the shell may have cut the link.
func TestCutLink(t *testing.T) {
	t.Parallel()
	bare, whole := &metainfo.Magnet{}, &metainfo.Magnet{Peers: []string{"192.0.2.1:4748"}}
	for _, test := range []struct {
		link *metainfo.Magnet
		err  error
		says bool
	}{
		{bare, api.ErrTimeout, true}, {bare, api.ErrNotFound, true}, {bare, api.ErrNoSpace, false},
		{whole, api.ErrTimeout, false}, {nil, api.ErrTimeout, false},
	} {
		got := (Target{Magnet: test.link}).WrapNotFound(test.err)
		if !errors.Is(got, test.err) || strings.Contains(got.Error(), "quotes") != test.says {
			t.Errorf("%v, %v: got %v", test.link, test.err, got)
		}
	}
}
