package images

import (
	"context"
	"testing"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
)

func TestPublishOfCachedManifestNeedsItsBlobs(t *testing.T) {
	t.Parallel()
	n := newListingNode(t)
	stored := func(
		context.Context, *blobs.Lease, string, PublishRequest, func(string, int64, int64),
	) (image.Descriptor, error) {
		return n.manifest, nil
	}
	importers := map[string]LeasingImporter{storedTransport: stored}
	p := &Publisher{deps: PublisherDeps{Seeder: n.seeder, Importers: importers}}
	for _, d := range []image.Descriptor{n.manifest, n.config, n.layer} {
		addOrigin(t, n.seeder, d.Digest, access.NodeLogin)
		_, err := p.importImage(t.Context(), nil, PublishRequest{Source: "blobs:" + n.manifest.Digest.String()}, nil)
		if (err == nil) != (d.Digest == n.layer.Digest) {
			t.Errorf("after the download of the %s: %v", d.MediaType, err)
		}
	}
}
