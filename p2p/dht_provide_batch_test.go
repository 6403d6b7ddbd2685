package p2p

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/testenv"
)

// TestManyKeysAreFound has two nodes of a small network announce 10,000 images each, and
// others find the holder of every one.
func TestManyKeysAreFound(t *testing.T) {
	t.Parallel()
	keys := 10_000
	if !testenv.Nightly() {
		keys = 2_000
	}
	hub := startHost(t, nil)
	var nodes []*Host
	for range 4 {
		nodes = append(nodes, startHost(t, func(c *Config) { c.Bootstrap = hub.Addrs()[:1] }))
	}
	for _, h := range nodes {
		await(t, "table to fill", func() bool { return h.Stats().Table == len(nodes) })
	}
	name := func(who, i int) []byte { return fmt.Appendf(nil, "/image/%d/%d", who, i) }
	for who, h := range nodes[:2] {
		all := make([][]byte, keys)
		for i := range all {
			all[i] = name(who, i)
		}
		if err := h.ProvideAll(all...); err != nil {
			t.Fatal(err)
		}
	}
	for who, h := range nodes[:2] {
		await(t, "all to be announced", func() bool { return h.Stats().Announced >= uint64(keys) })
		for _, at := range []*Host{hub, nodes[3]} {
			for i := range keys {
				got, err := at.dht.ProviderStore().GetProviders(t.Context(), hashOf(t, string(name(who, i))))
				if err != nil || len(got) != 1 || got[0].ID != h.ID() || len(got[0].Addrs) == 0 {
					t.Fatalf("key %d of node %d: %v, %v", i, who, got, err)
				}
			}
		}
	}
	late := startHost(t, func(c *Config) { c.Bootstrap = hub.Addrs()[:1] })
	for i := 0; i < keys; i += keys / 50 {
		if got := providersOf(t.Context(), late, string(name(1, i)), 1); !slices.Equal(got, []peer.ID{nodes[1].ID()}) {
			t.Errorf("key %d is found at %v", i, got)
		}
	}
}

// For every key in a batch, at least half of the chosen peers are among its closest, at any network size.
func TestCountSameRegion(t *testing.T) {
	t.Parallel()
	const most = 20
	rng := rand.New(rand.NewPCG(3, 4))
	for _, size := range []int{5, 20, 21, 100, 400} {
		ids := make([]peer.ID, size)
		for i := range ids {
			ids[i] = peer.ID(fmt.Sprint(size, "/", i))
		}
		nearest := func(p kadID) []peer.ID {
			all := slices.Clone(ids)
			slices.SortFunc(all, func(a, b peer.ID) int {
				da, db := p.distance(kadIDOf([]byte(a))), p.distance(kadIDOf([]byte(b)))
				return bytes.Compare(da[:], db[:])
			})
			return all[:min(len(all), most)]
		}
		plan := newAnnouncements()
		var keys [][]byte
		for range 5_000 {
			keys = append(keys, fmt.Append(nil, rng.Uint64()))
		}
		if err := plan.schedule(keys); err != nil {
			t.Fatal(err)
		}
		batch, lookups := plan.due(plan.items["p"+string(keys[0])].next.Add(1), 1, len(keys)), 0
		for ; len(batch) > 0; lookups++ {
			to := nearest(batch[0].kadID)
			n := countSameRegion(batch, to, most)
			for _, a := range []*announcement{batch[rng.IntN(n)], batch[n-1]} {
				among := 0
				for _, id := range nearest(a.kadID) {
					if slices.Contains(to, id) {
						among++
					}
				}
				if among < min(size, most/2) {
					t.Fatalf("%d peers: a key goes to %d of its nearest", size, among)
				}
			}
			batch = batch[n:]
		}
		if lookups > 1+size/2 {
			t.Errorf("%d peers: %d lookups for %d keys", size, lookups, len(keys))
		}
	}
}

func TestProviderRecordsAreRenewedTogether(t *testing.T) {
	t.Parallel()
	p, now := newAnnouncements(), time.Now()
	for i := range 101 {
		a, err := p.add(fmt.Sprint(i), nil)
		if err != nil {
			t.Fatal(err)
		}
		p.done(a, nil, now.Add(time.Duration(i/100)*time.Hour), 1, time.Hour) // the last is an hour younger
	}
	if got := len(p.due(now.Add(57*time.Minute), 1, provideBatchSize)); got != 100 {
		t.Errorf("%d records are in the batch, want 100", got)
	}
}
