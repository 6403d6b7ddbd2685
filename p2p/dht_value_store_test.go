package p2p

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	ds "github.com/ipfs/go-datastore"
	"github.com/ipfs/go-datastore/query"
	"github.com/multiformats/go-base32"
)

func put(t testing.TB, s *boundedStore, key string, size int) {
	t.Helper()
	if err := s.Put(t.Context(), ds.NewKey(key), make([]byte, size)); err != nil {
		t.Fatal(err)
	}
}

func keysUnder(t testing.TB, d ds.Datastore, prefix string) []string {
	t.Helper()
	res, err := d.Query(t.Context(), query.Query{Prefix: prefix})
	if err != nil {
		t.Fatal(err)
	}
	entries, err := res.Rest()
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, e := range entries {
		out = append(out, fmt.Sprintf("%s=%x", e.Key, e.Value))
	}
	slices.Sort(out)
	return out
}

// boundedStore behaves like kad-dht's default datastore under random operations.
func TestBoundedStoreIsADatastore(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	ours, theirs := newBoundedStore(1000, 1<<20, writerOf), ds.NewMapDatastore()
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range 2000 {
		key := ds.NewKey(fmt.Sprintf("/providers/k%d/p%d", rng.IntN(8), rng.IntN(8)))
		if rng.IntN(4) == 0 {
			key = ds.NewKey(fmt.Sprintf("/values/v%d", rng.IntN(8)))
		}
		switch rng.IntN(4) {
		case 0:
			if err := ours.Delete(ctx, key); err != nil {
				t.Fatal(err)
			}
			theirs.Delete(ctx, key)
		default:
			if err := ours.Put(ctx, key, []byte{byte(i)}); err != nil {
				t.Fatal(err)
			}
			theirs.Put(ctx, key, []byte{byte(i)})
		}
		got, err := ours.Get(ctx, key)
		want, wantErr := theirs.Get(ctx, key)
		if diff := cmp.Diff(want, got); diff != "" || (err == nil) != (wantErr == nil) {
			t.Fatalf("step %d: Get(%s): %v, %v\n%s", i, key, err, wantErr, diff)
		}
		size, err := ours.GetSize(ctx, key)
		wantSize, wantErr := theirs.GetSize(ctx, key)
		has, _ := ours.Has(ctx, key)
		if size != wantSize || err != wantErr || has != (wantErr == nil) {
			t.Fatalf("step %d: GetSize(%s) = %d, %v; want %d, %v", i, key, size, err, wantSize, wantErr)
		}
		if i%50 != 0 {
			continue
		}
		for _, prefix := range []string{"", "/", "/providers", "/providers/", "/providers/k1", "/providers/k1/", "/prov", "/values", "/none"} {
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
	if ours.bytes != 0 || ours.byAge.Len() != 0 || len(ours.dirs) != 0 || len(ours.byOwner) != 0 {
		t.Errorf("an emptied shelf keeps %d bytes, %d entries, %d keys, %d owners",
			ours.bytes, ours.byAge.Len(), len(ours.dirs), len(ours.byOwner))
	}
}

func TestStoreIsBounded(t *testing.T) {
	t.Parallel()
	s := newBoundedStore(10, 1000, writerOf)
	for i := range 100 {
		put(t, s, fmt.Sprintf("/v/%03d", i), 1)
	}
	if got := keysUnder(t, s, "/v"); len(got) != 10 || got[0] != "/v/090=00" {
		t.Errorf("kept %q", got)
	}
	put(t, s, "/v/big", 900)
	if s.bytes > 1000 || s.find("/v/big") == nil {
		t.Errorf("%d bytes, big one there: %t", s.bytes, s.find("/v/big") != nil)
	}
	put(t, s, "/v/huge", 1001)
	if s.find("/v/huge") != nil || s.find("/v/big") == nil {
		t.Error("an entry that does not fit was kept or pushed others out")
	}
}

// Many values from one author do not evict another author's value.
func TestOneWriterCannotFillTheStore(t *testing.T) {
	t.Parallel()
	s := newBoundedStore(80, 1<<20, writerOf)
	key := func(image int, author string) string {
		return "/release/" + base32.RawStdEncoding.EncodeToString(fmt.Appendf(nil, "/release/%d/%s", image, author))
	}
	put(t, s, key(0, "honest"), 8)
	for i := range 1000 {
		put(t, s, key(i, "greedy"), 8)
	}
	if s.find(key(0, "honest")) == nil {
		t.Error("the honest record is gone")
	}
	if got := s.byOwner["greedy"].Len(); got != 10 {
		t.Errorf("the greedy author has %d records of 80, want an eighth", got)
	}
	if s.find(key(999, "greedy")) == nil {
		t.Error("the newest record is not there")
	}
}
