package p2p

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	ds "github.com/ipfs/go-datastore"
	"github.com/libp2p/go-libp2p-kad-dht/records"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/test"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	"github.com/multiformats/go-base32"
)

func hashOf(t testing.TB, key string) []byte {
	t.Helper()
	c, err := providerKey([]byte(key))
	if err != nil {
		t.Fatal(err)
	}
	return c.Hash()
}

// providerStore behaves like kad-dht's default datastore under random operations.
func TestProviderStoreIsADatastore(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	ours, theirs := newProviderStore(1000), ds.NewMapDatastore()
	rng := rand.New(rand.NewPCG(1, 2))
	name := func(i int) string {
		return base32.RawStdEncoding.EncodeToString(hashOf(t, fmt.Sprint(i)))
	}
	for i := range 2000 {
		key := ds.NewKey(fmt.Sprintf("/providers/%s/P%d", name(rng.IntN(8)), rng.IntN(8)))
		if rng.IntN(4) == 0 {
			if err := ours.Delete(ctx, key); err != nil {
				t.Fatal(err)
			}
			theirs.Delete(ctx, key)
		} else {
			value := binary.AppendVarint(nil, int64(i))
			if err := ours.Put(ctx, key, value); err != nil {
				t.Fatal(err)
			}
			theirs.Put(ctx, key, value)
		}
		got, err := ours.Get(ctx, key)
		want, wantErr := theirs.Get(ctx, key)
		if diff := cmp.Diff(want, got); diff != "" || err != wantErr {
			t.Fatalf("step %d: Get(%s): %v, %v\n%s", i, key, err, wantErr, diff)
		}
		size, err := ours.GetSize(ctx, key)
		wantSize, wantErr := theirs.GetSize(ctx, key)
		if has, _ := ours.Has(ctx, key); size != wantSize || err != wantErr || has != (wantErr == nil) {
			t.Fatalf("step %d: GetSize(%s) = %d, %v; want %d, %v", i, key, size, err, wantSize, wantErr)
		}
		if i%50 != 0 {
			continue
		}
		for _, prefix := range []string{"", "/", "/providers", "/providers/", "/providers/" + name(1), "/providers/" + name(1) + "/", "/prov", "/none"} {
			if diff := cmp.Diff(keysUnder(t, theirs, prefix), keysUnder(t, ours, prefix)); diff != "" {
				t.Fatalf("step %d: under %q (-want +got):\n%s", i, prefix, diff)
			}
		}
	}
	for _, k := range keysUnder(t, ours, "/") {
		key, _, _ := strings.Cut(k, "=")
		if err := ours.Delete(ctx, ds.NewKey(key)); err != nil {
			t.Fatal(err)
		}
	}
	if ours.count != 0 || len(ours.first) != 0 || len(ours.byPeer) != 0 || len(ours.largest) != 0 {
		t.Errorf("an emptied store keeps %d records, %d keys, %d peers", ours.count, len(ours.first), len(ours.byPeer))
	}
}

// A flood of provider records from one peer does not evict the records of others.
func TestProvidersShareTheStore(t *testing.T) {
	t.Parallel()
	const (
		nodes, keys = 4, 10_000
		most        = 5 * keys
	)
	known, err := pstoremem.NewPeerstore()
	if err != nil {
		t.Fatal(err)
	}
	defer known.Close()
	ids := make([]peer.ID, nodes+2) // the last but one floods; the last keeps
	for i := range ids {
		if ids[i], err = test.RandPeerID(); err != nil {
			t.Fatal(err)
		}
	}
	store := newProviderStore(most)
	m, err := records.NewProviderManager(ids[nodes+1], known, store)
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	tell := func(who, n int) {
		for i := range n {
			if err := m.AddProvider(t.Context(), hashOf(t, fmt.Sprintf("%d of %d", i, who)), peer.AddrInfo{ID: ids[who]}); err != nil {
				t.Fatal(err)
			}
		}
	}
	for who := range nodes {
		tell(who, keys)
	}
	tell(nodes, 3*most/2)
	if store.count > most {
		t.Errorf("%d records are kept, want at most %d", store.count, most)
	}
	for who := range nodes {
		found := 0
		for i := range keys {
			if got, err := m.GetProviders(t.Context(), hashOf(t, fmt.Sprintf("%d of %d", i, who))); err == nil && len(got) == 1 {
				found++
			}
		}
		if found != keys {
			t.Errorf("node %d is found for %d of %d keys", who, found, keys)
		}
	}
}
