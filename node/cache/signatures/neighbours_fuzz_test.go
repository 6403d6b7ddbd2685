package signatures

import (
	"bytes"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// An accepted signatures response has a canonical encoding and refers to the requested image.
func FuzzToldSignatures(f *testing.F) {
	d := digest.FromString("an image")
	f.Add([]byte(`{"digest":"` + d.String() + `"}`))
	f.Add([]byte(`{"signatures":[]}`))
	f.Add(peers.Encode(signaturesResponse{Signatures: []cosign.Signature{{Form: cosign.Bare, Signature: []byte("x")}}}))
	f.Add(peers.Encode(signaturesResponse{Signatures: []cosign.Signature{{Form: cosign.Simple, Payload: []byte(`{"critical":{"image":{"docker-manifest-digest":"` + d.String() + `"}}}`)}}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		var q signaturesRequest
		asks := peers.DecodeStrict(b, &q) == nil && image.CheckDigest(q.Digest) == nil
		if _, err := (&Finder{}).HandleSignatures(t.Context(), "", b); (err == nil) != asks {
			t.Errorf("%q is answered with %v", b, err)
		}
		all, err := DecodeResponse(b, d)
		if err != nil {
			return
		}
		for _, one := range all {
			if !one.Names(d) {
				t.Errorf("%q tells of another image", b)
			}
		}
		if again := peers.Encode(signaturesResponse{Signatures: all}); !bytes.Equal(again, b) {
			t.Errorf("%q is read as %q", b, again)
		}
	})
}
