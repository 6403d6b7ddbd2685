package retention

import (
	"context"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// These interfaces are the parts of package seed that a Collector and a Pinner use, to read and update the records of
// seeded images, and to start or stop seeding them.
type (
	collectorContent interface {
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
		ReadMap(d digest.Digest) (image.TorrentMap, error)
	}
	collectorImages interface {
		DeleteAccessTime(root digest.Digest)
		DeleteRecord(hold *seed.LocalImage) error
		LastAccess(root digest.Digest, otherwise time.Time) time.Time
		LookupName(name string) (infohash string)
		MarkRemoved(infohash string) error
		MountedBlobs() (all []digest.Digest, err error)
		NamesOf(infohash string) (names []string, err error)
		PruneNames() error
		RemoveNames(names ...string) error
		TouchAt(root digest.Digest, at time.Time)
	}
	collectorTars interface {
		SeekableCopies() map[digest.Digest]digest.Digest
	}
	collectorSeeder interface {
		ListedLinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet
		Unregister(ctx context.Context, ih metainfo.Infohash) error
		Unseed(ctx context.Context, ih metainfo.Infohash, hold *seed.LocalImage)
		WithdrawBlocked(ctx context.Context)
	}
	pinnerImages interface {
		HasPlatform(ctx context.Context, ih metainfo.Infohash, platform string) bool
		IsRemoved(infohash string) bool
		IsSubsetIntact(ctx context.Context, ih metainfo.Infohash) bool
		UseLocal(ih metainfo.Infohash) (*seed.LocalImage, bool)
	}
	pinnerSeeder interface {
		Announce(ctx context.Context, ih metainfo.Infohash, m image.TorrentMap, p *ledger.Proved)
		IsIntact(ctx context.Context, ih metainfo.Infohash, hold *seed.LocalImage) bool
		ListedLinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet
		OwnRelease(ctx context.Context, ih metainfo.Infohash) *ledger.Proved
	}
)
