package mirror

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/registrytest"
)

func TestRefusalLastsUntilAccessSucceeds(t *testing.T) {
	t.Parallel()
	p, r := newFixture(t).Puller, registrytest.New(t)
	ref := upstream.Ref{Host: "registry.example", Repo: "org/app"}
	layer := func(s string) image.Descriptor { return r.Blob(ocispec.MediaTypeImageLayer, []byte(s), nil) }
	refused, sibling, other := layer("refused"), layer("sibling"), layer("other")
	var root image.Descriptor
	for _, m := range []ocispec.Manifest{r.Manifest("a/b", nil, other), r.Manifest("a/b", nil, refused, sibling)} {
		root = r.Put("", m)
		b, err := json.Marshal(m)
		err = errors.Join(err, p.storeDocument(t.Context(), fetchedDocument{Descriptor: root, data: b, origin: access.Origin{Source: access.FromRegistry, Scope: access.Public}}), p.deps.Pulled.Add(ref.Name(), root))
		if err != nil {
			t.Fatal(err)
		}
	}
	check := func(step string, err error, wantImage, wantOther bool) {
		t.Helper()
		p.prunePermits()
		gotImage, gotOther := p.isWithdrawn(ref, sibling.Digest), p.isWithdrawn(ref, other.Digest)
		if err != nil || gotImage != wantImage || gotOther != wantOther {
			t.Fatalf("%s: withdrawn = %t, %t, want %t, %t: %v", step, gotImage, gotOther, wantImage, wantOther, err)
		}
	}
	given := permit{root.Digest, time.Now()}
	check("outage", p.recordBlobAccess(ref, refused.Digest, api.ErrRegistryUnreachable), false, false)
	check("layer denied", p.recordBlobAccess(ref, refused.Digest, api.ErrRegistryDenied), true, true)
	check("manifest given", p.savePermit(ref, given), true, true)
	check("sibling given", p.recordBlobAccess(ref, sibling.Digest, nil), true, false)
	check("layer given", p.recordBlobAccess(ref, refused.Digest, nil), false, false)
	check("manifest denied", p.revokePermit(ref, ""), true, true)
	check("manifest given again", p.savePermit(ref, given), false, false)
	check("layer hidden", p.recordBlobAccess(ref, refused.Digest, api.ErrRegistryNotFound), true, false)
}

func FuzzSavedPermit(f *testing.F) {
	f.Add([]byte(`2026-12-23T08:00:00.5Z`))
	f.Fuzz(func(t *testing.T, b []byte) {
		at, err := decodePermit(b)
		if again, _ := decodePermit([]byte(at.Format(time.RFC3339Nano))); err == nil && !again.Equal(at) {
			t.Errorf("%q is read as %s", b, at)
		}
	})
}
