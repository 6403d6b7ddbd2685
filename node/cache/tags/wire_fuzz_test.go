package tags

import (
	"testing"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const aRoot = `{"mediaType":"application/vnd.oci.image.manifest.v1+json","digest":"sha256:2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824","size":5}`

// Accepted tag messages have a canonical encoding and a plausible age.
func FuzzTag(f *testing.F) {
	f.Add([]byte(`{"ref":"quay.io/org/app:1.0"}`))
	f.Add([]byte(`{"ref":"docker.io/debian:12","ask":true}`))
	f.Add([]byte(`{"root":` + aRoot + `,"age":5000}`))
	f.Add([]byte(`{"root":null,"age":0}`))
	f.Add([]byte(`{"root":` + aRoot + `,"age":-1}`))
	x := world(f, 1, nil)[0]
	f.Fuzz(func(t *testing.T, b []byte) {
		a, err := peers.DecodeMessage[answerResponse](b)
		if err == nil && (a.age() < 0 || a.age() > MaxAge || a.Root != nil && image.CheckDescriptor(*a.Root) != nil) {
			t.Errorf("%q is read as %+v", b, a)
		}
		if got, err := x.HandleAnswer(t.Context(), "a stranger", b); err == nil {
			t.Errorf("a stranger who sends %q gets %q", b, got)
		}
	})
}

// Any stored tag record that decodes is safe to use.
func FuzzKept(f *testing.F) {
	f.Add([]byte(`{"root":` + aRoot + `,"checked":"2026-11-27T00:00:00Z"}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if a, err := pulled.DecodeTagRecord(b); err == nil && image.CheckDigest(a.Root.Digest) != nil {
			t.Errorf("%q has digest %q", b, a.Root.Digest)
		}
	})
}
