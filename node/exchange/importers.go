package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// withLeases adapts importers that write to store directly. Their blobs are known only once they return, so until then
// all new blobs are protected.
func withLeases(store *blobs.Store, importers map[string]Importer) map[string]publish.LeasingImporter {
	all := map[string]publish.LeasingImporter{}
	for name, read := range importers {
		all[name] = func(
			ctx context.Context, lease *blobs.Lease, ref string, req PublishRequest, report func(string, int64, int64),
		) (image.Descriptor, error) {
			defer store.Lease()()
			root, err := read(ctx, ref, req, report)
			if err == nil {
				lease.AddImage(root.Digest)
			}
			return root, err
		}
	}
	return all
}

// withoutLeases is the reverse of withLeases.
func withoutLeases(store *blobs.Store, importers map[string]publish.LeasingImporter) map[string]Importer {
	all := map[string]Importer{}
	for name, read := range importers {
		all[name] = func(
			ctx context.Context, ref string, req PublishRequest, report func(string, int64, int64),
		) (image.Descriptor, error) {
			lease := store.NewLease()
			defer lease.Release()
			return read(ctx, lease, ref, req, report)
		}
	}
	return all
}
