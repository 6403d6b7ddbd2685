package site

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/network/peers"
)

// An accepted permit covers one manifest, and grants only the blobs that it lists.
func FuzzPermit(f *testing.F) {
	doc := []byte(`{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json","config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"` + aDigest + `","size":2},"layers":[]}`)
	f.Add(peers.Encode(permitMessage{Name: "quay.io/org/app", Digest: digest.FromBytes(doc), Document: doc, Age: 40}))
	f.Add([]byte(`{"name":"quay.io/org/app","digest":"` + aDigest + `","age":-1}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		q, ref, named, err := decodePermitMessage(b)
		if err == nil && (ref.Digest != q.Digest || q.Age < 0 || len(q.Document) == 0 && len(named) > 0) {
			t.Errorf("%q is read as %+v", b, q)
		}
		for _, d := range named {
			if err == nil && image.CheckDigest(d) != nil {
				t.Errorf("%q names %q", b, d)
			}
		}
	})
}
