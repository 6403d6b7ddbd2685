package delta

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image/patch"
	"github.com/dockchains/dockchain/node/release/patchcache"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

var (
	testPair  = patchcache.Pair{Base: digest.FromString("base"), Target: digest.FromString("target")}
	testQuery = patchQuery{scope{Repo: "registry.example/app"}, patch.Format, testPair.Target, []digest.Digest{testPair.Base}}
	testStep  = patchcache.Step{Pair: testPair, Hash: digest.FromString("patch"), Size: 10, TargetSize: 1000}
)

func TestInvalidOffers(t *testing.T) {
	other := digest.FromString("other")
	for name, change := range map[string]func(*patchOffer){
		"none":            func(*patchOffer) {},
		"unnamed base":    func(o *patchOffer) { o.Chain[0].Base = other },
		"unnamed to make": func(o *patchOffer) { o.Base = other },
		"other target":    func(o *patchOffer) { o.Chain[0].Target = other },
		"other size":      func(o *patchOffer) { o.Chain[0].TargetSize++ },
		"gap":             func(o *patchOffer) { o.Chain = append(o.Chain, testStep) },
		"path as hash":    func(o *patchOffer) { o.Chain[0].Hash = "sha256:../x" },
		"too large":       func(o *patchOffer) { o.Chain[0].Size = patchcache.MaxPatch + 1 },
		"negative work":   func(o *patchOffer) { o.Chain[0].Work = -1 },
	} {
		o := patchOffer{Chain: []patchcache.Step{testStep}}
		change(&o)
		if _, err := decodePatchOffer(peers.Encode(o), testQuery, testStep.TargetSize); (err == nil) != (name == "none") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func FuzzPatchMessages(f *testing.F) {
	f.Add(peers.Encode(testQuery))
	f.Add(peers.Encode(patchOffer{Chain: []patchcache.Step{testStep}, Base: testPair.Base, Wait: 1}))
	f.Add([]byte(`{"chain":[{"unknown":0}]}`))
	f.Add(peers.Encode(patchRange{testQuery.scope, testPair, testStep.Hash, 1, 2}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if q, err := decodePatchQuery(b); err == nil && (q.Target.Validate() != nil || q.Bases[0].Validate() != nil) {
			t.Errorf("accepted %+v", q)
		}
		if q, err := decodePatchRange(b); err == nil && (!q.IsValid() || q.Offset < 0 || q.Length < 0) {
			t.Errorf("accepted %+v", q)
		}
		o, _ := decodePatchOffer(b, testQuery, testStep.TargetSize)
		if n := len(o.Chain); n > 0 && (o.Chain[0].Base != testPair.Base || o.Chain[n-1].Target != testPair.Target) {
			t.Errorf("accepted %+v", o)
		}
	})
}
