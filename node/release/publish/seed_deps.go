package publish

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// These interfaces are the parts of package seed that a Publisher and a Receiver use, to read blobs, check who may read
// them, derive torrents, and seed and announce images.
type (
	publisherContent interface {
		DocumentsBehind(gate *access.Gate) image.Getter
		PutBytes(ctx context.Context, b []byte) (digest.Digest, error)
		ReadBlob(d digest.Digest, limit int64) ([]byte, error)
		ReadDocument(ctx context.Context, d image.Descriptor) ([]byte, error)
		ReadMap(d digest.Digest) (image.TorrentMap, error)
		StoreTorrents(
			ctx context.Context, lease *blobs.Lease, img *image.Image, report func(api.Progress),
		) (*seed.DerivedTorrents, digest.Digest, error)
	}
	publisherGates interface {
		GateOf(r *ledger.Release) *access.Gate
		IsWithheld(ctx context.Context, gate *access.Gate, who access.Requester, d digest.Digest) bool
		OriginGate(root digest.Digest) (_ *access.Gate, ok bool, _ error)
	}
	publisherImages interface {
		RecordName(c seed.NamedImage)
	}
	publisherTars interface {
		CompressionOf(layer digest.Digest) (_ layerindex.Compression, size int64, _ error)
		ForgetAdopted(layer digest.Digest) bool
		IndexOf(ctx context.Context, layer digest.Digest) ([]byte, error)
		TarOf(ctx context.Context, layer digest.Digest) (*seed.Tar, error)
	}
	publisherSeeder interface {
		Announce(ctx context.Context, ih metainfo.Infohash, m image.TorrentMap, p *ledger.Proved)
		CheckLeak(ctx context.Context, root digest.Digest, allowAll bool, layers string) error
		LinkTo(ih metainfo.Infohash, author ledger.AuthorID, name string, size int64) metainfo.Magnet
		LinkVia(m metainfo.Magnet, address string, bittorrent []string) metainfo.Magnet
		Provide(ih metainfo.Infohash, m image.TorrentMap)
		RegisterSigned(ctx context.Context, m image.TorrentMap, mapDigest digest.Digest)
		RestoreOwnReleases(ctx context.Context) error
	}

	receiverContent interface {
		DocumentsBehind(gate *access.Gate) image.Getter
		StoreTorrents(
			ctx context.Context, lease *blobs.Lease, img *image.Image, report func(api.Progress),
		) (*seed.DerivedTorrents, digest.Digest, error)
	}
	receiverGates interface {
		GateTo(isReleased func(context.Context, digest.Digest) bool) *access.Gate
		IsPublic(ctx context.Context, d digest.Digest) bool
	}
	receiverImages interface {
		MarkSuspect(all ...image.TorrentBlob)
		RecordOf(m image.TorrentMap, mapDigest digest.Digest) store.Held
	}
	receiverSeeder interface {
		Announce(ctx context.Context, ih metainfo.Infohash, m image.TorrentMap, p *ledger.Proved)
		Register(ctx context.Context, m image.TorrentMap, mapDigest digest.Digest) (*seed.LocalImage, error)
	}
)
