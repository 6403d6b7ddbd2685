package publish

import (
	"context"
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
)

func TestPublishOfCachedManifestNeedsItsBlobs(t *testing.T) {
	t.Parallel()
	n := seedtest.NewNode(t, seedtest.OpenLogs(t))
	stored := func(
		context.Context, *blobs.Lease, string, ImportRequest, func(string, int64, int64),
	) (image.Descriptor, error) {
		return n.Manifest, nil
	}
	importers := map[string]Importer{storedTransport: stored}
	p := &Publisher{deps: PublisherDeps{Content: n.Seeder, Gates: n.Seeder, Importers: importers}}
	for _, d := range []image.Descriptor{n.Manifest, n.Config, n.Layer} {
		seedtest.AddOrigin(t, n.Logs, d.Digest, access.NodeLogin)
		_, err := p.importImage(t.Context(), nil, ImportRequest{PublishRequest: api.PublishRequest{Source: "blobs:" + n.Manifest.Digest.String()}}, nil)
		if (err == nil) != (d.Digest == n.Layer.Digest) {
			t.Errorf("after the download of the %s: %v", d.MediaType, err)
		}
	}
}
