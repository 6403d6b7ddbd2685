package copies

import (
	"maps"
	"slices"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/listing"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

func TestCopyPlan(t *testing.T) {
	t.Parallel()
	const hour = 3_600_000
	holder := func(zone string, age int64) copyInventory {
		return copyInventory{Takes: true, Zone: zone, Held: map[string]int64{"k": age}}
	}
	empty := func(zone string) copyInventory { return copyInventory{Takes: true, Zone: zone} }
	removed := copyInventory{Takes: true, Declined: map[string]int64{"k": hour}}
	borrower := holder("", 0)
	borrower.Borrowed = map[string]bool{"k": true}
	full := borrower
	full.Declined = map[string]int64{"k": 0}
	for name, test := range map[string]struct {
		survey copySurvey
		want   []peer.ID
	}{
		"one copy":        {copySurvey{"a": holder("", 0), "b": empty("")}, []peer.ID{"b"}},
		"enough":          {copySurvey{"a": holder("", 0), "b": holder("", 900), "c": empty("")}, nil},
		"unused":          {copySurvey{"a": holder("", 169*hour), "b": empty("")}, nil},
		"setting is off":  {copySurvey{"a": holder("", 0), "b": {}}, nil},
		"another zone":    {copySurvey{"a": holder("x", 0), "b": empty("x"), "c": empty("y")}, []peer.ID{"c"}},
		"only one zone":   {copySurvey{"a": holder("x", 0), "b": empty("x")}, []peer.ID{"b"}},
		"all in one zone": {copySurvey{"a": holder("x", 0), "b": holder("x", 0), "c": empty("y")}, []peer.ID{"c"}},
		"unknown zone":    {copySurvey{"a": holder("x", 0), "b": holder("x", 0), "c": empty("")}, nil},
		"missed a use":    {copySurvey{"a": holder("", 0), "b": holder("", 200*hour), "c": empty("")}, []peer.ID{"b"}},
		"removed":         {copySurvey{"a": holder("", 2*hour), "b": removed}, nil},
		"in containerd":   {copySurvey{"a": borrower, "b": borrower, "c": empty("")}, []peer.ID{"a", "b"}},
		"enough own":      {copySurvey{"a": borrower, "b": holder("", 900), "c": holder("", 900)}, nil},
		"no space":        {copySurvey{"a": full, "b": holder("", 0), "c": empty("")}, []peer.ID{"c"}},
		"used again":      {copySurvey{"a": holder("", 0), "b": removed}, []peer.ID{"b"}},
	} {
		if got := slices.Sorted(maps.Keys(test.survey.plan(2))); !slices.Equal(got, test.want) {
			t.Errorf("%s: orders for %v, want %v", name, got, test.want)
		}
	}
}

func FuzzCopyMessages(f *testing.F) {
	root := `{"mediaType":"` + image.MediaTypeDockerManifest + `","digest":"` + digest.FromString("") + `","size":9}`
	key := copyKey(listing.ImageID{}, digest.FromString(""))
	f.Add([]byte(`{"name":"quay.io/org/app","root":` + root + `,"manifest":` + root + `,"tags":[{"tag":"1"}]}`))
	f.Add([]byte(`{"takes":true,"held":{"` + key + `":5},"take":[{"key":"` + key + `"}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _ = peers.DecodeMessage[copiesRequest](b)
		a, _ := peers.DecodeMessage[copyInventory](b)
		if orders := (copySurvey{"a": a, "b": {Takes: true}}).plan(2); len(orders["b"]) > maxCopyOrders {
			t.Errorf("%q causes too many orders", b)
		}
		if d, err := peers.DecodeMessage[copyDescription](b); err == nil {
			if _, err := upstream.ParseRef(d.Name); err != nil {
				t.Errorf("%q is accepted: %v", b, err)
			}
		}
	})
}

func TestPlanCopiesTags(t *testing.T) {
	t.Parallel()
	holder := func(sets ...uint32) copyInventory {
		return copyInventory{Takes: true, Held: map[string]int64{"k": 0}, TagSets: map[string][]uint32{"k": sets}}
	}
	// a lacks e's tags, b has copied them, and c runs an earlier release.
	got := copySurvey{"a": holder(1), "b": holder(1, 2), "c": holder(), "d": holder(1), "e": holder(2)}.plan(3)
	if len(got) != 1 || len(got["a"]) != 1 || !slices.Contains(got["a"][0].Holders, "e") {
		t.Errorf("orders: %v", got)
	}
}
