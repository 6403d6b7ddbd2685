package retention

import (
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

func TestDiscard(t *testing.T) {
	t.Parallel()
	runNode(t, "only unneeded files", StorageConfig{}, func(t *testing.T, n *testNode) {
		n.add("alice/app:1")
		for _, is := range []condition{mounted, pushed, plain, plain} {
			img := n.release("alice/other:1")
			n.check(n.putBlob(t.Context(), img.layer))
			is(n, img)
		}
		advance(time.Second)
		var files []digest.Digest
		for _, img := range n.images[:4] {
			files = append(files, digest.FromBytes(img.layer))
		}
		n.check(n.gc.Discard(t.Context(), files))
		expect(t, "layers", n.which(n.hasLayer), []int{0, 1, 2, 4})
	})
}
