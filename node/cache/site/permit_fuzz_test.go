package site

import (
	"testing"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// An accepted permit names one valid digest, and has a plausible age.
func FuzzPermit(f *testing.F) {
	f.Add(peers.Encode(permitMessage{Name: "quay.io/org/app", Digest: aDigest, Age: 40, Blob: true}))
	f.Add([]byte(`{"name":"quay.io/org/app","digest":"` + aDigest + `","age":-1}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		q, ref, err := decodePermitMessage(b)
		if err == nil && (ref.Digest != q.Digest || q.Age < 0 || image.CheckDigest(q.Digest) != nil) {
			t.Errorf("%q is read as %+v", b, q)
		}
	})
}
