package exchange

import (
	"context"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Seeding.
type (
	LayoutFile = images.LayoutFile
	Swarm      = images.Swarm
)

// MaxTorrentFile bounds a .torrent file for MagnetOf, in bytes.
const MaxTorrentFile = metainfo.MaxTorrentFile

// MagnetOf is the magnet link that says what a .torrent file does.
func MagnetOf(torrent []byte) (string, error) { return images.MagnetOf(torrent) }

// AddWebSeed prepends a URL to the web seeds of a file from TorrentFile.
func AddWebSeed(torrent []byte, webSeed string) ([]byte, error) {
	return metainfo.AddWebSeed(torrent, webSeed)
}

// OpenBlob opens a blob for serving. It refuses blobs that belong to no accepted release.
func (x *Exchange) OpenBlob(d digest.Digest) (*os.File, error) {
	return x.services().Seeder.OpenBlob(d)
}

// OpenLayout opens a file of the layout of an image that is seeded: name and path
// are those in its torrent.
func (x *Exchange) OpenLayout(ctx context.Context, name, path string) (LayoutFile, error) {
	return x.services().Seeder.OpenLayout(ctx, name, path)
}

// ResolveTorrent finds the torrent a stream asks for: its info dictionary and
// where its bytes are.
func (x *Exchange) ResolveTorrent(ih metainfo.Infohash) (info []byte, files []metainfo.Source, ok bool) {
	return x.services().Seeder.ResolveTorrent(ih)
}

// TorrentFile returns the .torrent file of a seeded image.
func (x *Exchange) TorrentFile(ctx context.Context, name string) ([]byte, error) {
	return x.services().Seeder.TorrentFile(ctx, name)
}
