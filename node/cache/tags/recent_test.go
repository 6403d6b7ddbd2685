package tags

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// An accepted request names a tag. An accepted response has an image or a bounded retry delay.
func FuzzRecent(f *testing.F) {
	f.Add([]byte(`{"ref":"quay.io/org/app:1","age":810000}`))
	f.Add([]byte(`{"root":{"mediaType":"application/vnd.oci.image.manifest.v1+json","digest":"` + digest.FromString("").String() + `","size":2},"age":40}`))
	f.Add([]byte(`{"root":null,"age":0,"limited":9223372036854775807}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		if ref, q, err := decodeRecentRequest(b); err == nil && (ref.Tag == "" || q.Age <= 0) {
			t.Errorf("%q is read as %s, %v", b, ref, q)
		}
		a, err := decodeRecentResponse(b)
		if err == nil && (a.Age < 0 || a.RetryAfter > maxRetryAfter.Milliseconds() || a.Root != nil && image.CheckDigest(a.Root.Digest) != nil) {
			t.Errorf("%q is read as %+v", b, a)
		}
	})
}
