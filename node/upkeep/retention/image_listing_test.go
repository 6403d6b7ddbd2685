package retention

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

func TestCountMatchesListing(t *testing.T) {
	t.Parallel()
	runNode(t, "released and cached", StorageConfig{}, func(t *testing.T, n *testNode) {
		n.add("alice/app:1")
		n.add(upstreamTag)
		both := *n.add("alice/app:2")
		both.name, both.Author = registryHost+"/org/copy:2", ""
		n.check(n.store(t.Context(), &both))

		count, err := n.gc.CountImages()
		n.check(err)
		list, err := n.gc.Images(t.Context(), api.ImagesRequest{Offset: 3}) // only the totals
		n.check(err)
		expect(t, "counted", count, 3)
		expect(t, "listed", list.Total, 3)
		expect(t, "bytes", list.ImageBytes, n.blobs.Usage().Bytes)
	})
}

// addIndex stores an index that lists platform, as a pull of name does.
func (n *testNode) addIndex(name string, platform *fakeImage) {
	const indexType = "application/vnd.oci.image.index.v1+json"
	b := fmt.Appendf(nil, `{"schemaVersion":2,"mediaType":%q,"manifests":[%s]}`, indexType, peers.Encode(platform.root()))
	n.check(n.putBlob(n.t.Context(), b))
	root := image.Descriptor{MediaType: indexType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	rec := peers.Encode(pulled.TagRecord{Root: root, Checked: time.Now()})
	repo, _, _ := strings.Cut(name, ":")
	n.check(n.upstream.Update(func(tx kv.Txn) error {
		return errors.Join(tx.Set(pulled.TagKey+name, rec), tx.Set(pulled.ImageKey+repo+"@"+root.Digest.String(), rec))
	}))
}

func TestMultiPlatformImageCountsOnce(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		indexTag string
		want     int
	}{
		"only the index has a tag":     {upstreamTag, 1},
		"the platform has its own tag": {upstreamTag + "-all", 2},
	} {
		runNode(t, name, StorageConfig{}, func(t *testing.T, n *testNode) {
			n.addIndex(tt.indexTag, n.add(upstreamTag))

			count, err := n.gc.CountImages()
			n.check(err)
			list, err := n.gc.Images(t.Context(), api.ImagesRequest{})
			n.check(err)
			expect(t, "counted", count, tt.want)
			expect(t, "listed", len(list.Images), tt.want)
			expect(t, "largest", list.Images[0].Ref, tt.indexTag)
			expect(t, "bytes of cached images", list.Kinds[0].Bytes, n.blobs.Usage().Bytes)
		})
	}
}

// A large node keeps its listing for seconds, but not past a write.
func TestListingEndsWithWrite(t *testing.T) {
	t.Parallel()
	runNode(t, "a pull", StorageConfig{}, func(t *testing.T, n *testNode) {
		_, err := n.gc.Images(t.Context(), api.ImagesRequest{})
		n.check(err)
		n.gc.disk.listed.expires = time.Now().Add(time.Hour) // building it takes no virtual time
		n.add(upstreamTag)

		list, err := n.gc.Images(t.Context(), api.ImagesRequest{})
		n.check(err)
		expect(t, "listed", list.Total, 1)
	})
}
