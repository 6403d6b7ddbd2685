package retention

import (
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
)

func TestSeekableCopiesAreEvictable(t *testing.T) {
	t.Parallel()
	for name, is := range map[string]condition{"cached": plain, "protected": followed} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.add("alice/app:1")
			advance(time.Hour)
			img := n.add(upstreamTag)
			is(n, img)
			seekable, _, err := n.blobs.Ingest(t.Context(), digest.SHA256, strings.NewReader("copy"))
			if err != nil {
				t.Fatal(err)
			}
			n.seekableCopies = map[digest.Digest]digest.Digest{digest.FromBytes(img.layer): seekable}
			advance(time.Hour)
			n.collect(api.CollectRequest{To: new(n.blobs.Usage().Used() - 1)})
			_, err = n.blobs.Stat(seekable)
			expect(t, "outlasts an older image", err == nil, name == "cached")
			n.collect(api.CollectRequest{To: new(int64)})
			_, err = n.blobs.Stat(seekable)
			expect(t, "stays", err == nil, false)
		})
	}
}
