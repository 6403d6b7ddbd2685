package seed

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

func TestOnlyListsReuseAddresses(t *testing.T) {
	t.Parallel()
	s := newTestSeeder(t, authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{}))
	synctest.Test(t, func(t *testing.T) {
		var address string
		s.addrs.find = func() (libp2p, bittorrent []string) { return []string{address}, nil }
		for _, step := range []struct {
			wait          time.Duration
			isListed      bool
			address, want string
		}{
			{0, true, "first", "first"},
			{ownAddrsTTL / 2, true, "second", "first"},
			{0, false, "second", "second"},
			{0, true, "third", "second"},
			{ownAddrsTTL, true, "third", "third"},
		} {
			time.Sleep(step.wait)
			address = step.address
			linkTo := s.LinkTo
			if step.isListed {
				linkTo = s.ListedLinkTo
			}
			if got := linkTo(metainfo.Infohash{1}, "", "app:1", 1).Addrs; !slices.Equal(got, []string{step.want}) {
				t.Errorf("%+v: the link has the addresses %q", step, got)
			}
		}
	})
}
