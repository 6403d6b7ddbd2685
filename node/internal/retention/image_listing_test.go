package retention

import "testing"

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
		list, err := n.gc.Images(t.Context(), ImagesRequest{Offset: 3}) // only the totals
		n.check(err)
		expect(t, "counted", count, 3)
		expect(t, "listed", list.Total, 3)
		expect(t, "bytes", list.ImageBytes, n.blobs.Usage().Bytes)
	})
}
