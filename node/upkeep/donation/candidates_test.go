package donation

import (
	"fmt"
	"slices"
	"testing"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const donatedBytes = 800

func of(n byte, size int64, holders int) candidate {
	return candidate{infohash: metainfo.Infohash{n}, size: size, holders: holders, orderKey: []byte{n}}
}

func names(all []candidate) (out []byte) {
	for _, c := range all {
		out = append(out, c.infohash[0])
	}
	return out
}

// Among the images of trusted sharers, the rarest are chosen first, until the space is full.
func TestChooseRarest(t *testing.T) {
	t.Parallel()
	var all []candidate
	for n, holders := range []int{3, 1, 0, enoughHolders, 2, 5} {
		c := of(byte(n), 200, holders)
		c.trusted = []ledger.AuthorID{ledger.AuthorID(fmt.Sprint("friend ", n))}
		all = append(all, c)
	}
	chosen, as := chooseCandidates(all, []record{{Size: 100}}, donatedBytes)
	if got := names(chosen); !slices.Equal(got, []byte{1, 4, 0}) || len(as) != 3 || len(as[0].Sponsors) != 1 || as[0].Subnets != nil {
		t.Errorf("chosen %v as %+v", got, as)
	}
	chosen, _ = chooseCandidates(all, []record{{Size: 300, Sponsors: []ledger.AuthorID{"friend 1"}}}, donatedBytes)
	if got := names(chosen); !slices.Equal(got, []byte{4, 0}) {
		t.Errorf("beside much of one friend: %v", got)
	}
}

// A thousand fake authors get no space from one subnet, and only the subnet quota from two.
func TestChooseLimitsFakeAuthors(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		from []string
		most int64
	}{{nil, 0}, {[]string{"192.0.2.0/24"}, 0}, {[]string{"192.0.2.0/24", "198.51.100.0/24"}, donatedBytes / untrustedQuotaDivisor}} {
		var all []candidate
		for n := range 250 {
			c := of(byte(n), 10, 1)
			for i := range 4 {
				c.untrusted = append(c.untrusted, ledger.AuthorID(fmt.Sprint("crowd ", 4*n+i)))
			}
			c.subnets = tt.from
			all = append(all, c)
		}
		chosen, as := chooseCandidates(all, nil, donatedBytes)
		got := int64(0)
		for _, r := range as {
			got += r.Size
		}
		if got != tt.most || len(chosen) != len(as) {
			t.Errorf("from %v they bring in %d bytes, want %d", tt.from, got, tt.most)
		}
	}
}

func TestSubnetOf(t *testing.T) {
	t.Parallel()
	for addr, want := range map[string]string{
		"/ip4/192.0.2.7/tcp/4747": "192.0.2.0/24", "/ip4/192.0.2.9/udp/4747/quic-v1": "192.0.2.0/24",
		"/ip6/2001:db8:1:2::3/tcp/1": "2001:db8:1::/48", "/dns4/a.example/tcp/1": "", "nonsense": "",
	} {
		if got := subnetOf(addr); got != want {
			t.Errorf("%s is of %q, want %q", addr, got, want)
		}
	}
}

func FuzzRecord(f *testing.F) {
	f.Add([]byte(`{"size":7,"at":"2026-12-21T00:00:00Z","by":["bafk"]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := decodeRecord(b); err == nil && r.Size < 0 {
			t.Errorf("%q has %d bytes", b, r.Size)
		}
	})
}
