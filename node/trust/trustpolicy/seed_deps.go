package trustpolicy

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// These are the methods of package seed that this package uses.
type (
	approverContent interface {
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
	}
	verifierContent interface {
		ImageSources(m image.TorrentMap) []metainfo.Source
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
	}
	verifierGates interface {
		CountForeignLayers(ctx context.Context, m image.TorrentMap) (int, error)
	}
	verifierImages interface {
		MarkSuspect(all ...image.TorrentBlob)
	}
	verifierSeeder interface {
		FindHolders(ctx context.Context, ih metainfo.Infohash)
		LinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet
	}
)
