package exchange

import (
	"context"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Types for seeding images over BitTorrent.
type (
	LayoutFile = seed.LayoutFile
	Swarm      = seed.Swarm
)

// MaxTorrentFile bounds a .torrent file for MagnetOf, in bytes.
const MaxTorrentFile = metainfo.MaxTorrentFile

// MagnetOf returns the magnet link for a .torrent file.
func MagnetOf(torrent []byte) (string, error) { return fetch.MagnetOf(torrent) }

// AddWebSeed prepends a URL to the web seeds of a file from TorrentFile.
func AddWebSeed(torrent []byte, webSeed string) ([]byte, error) {
	return metainfo.AddWebSeed(torrent, webSeed)
}

// OpenBlob opens a blob for serving. It refuses blobs that belong to no accepted release.
func (x *Exchange) OpenBlob(d digest.Digest) (*os.File, error) {
	return x.services().Gates.OpenBlob(d)
}

// OpenLayout opens a file in the OCI layout of a seeded image. name is the torrent's name, and path is the file's path
// in the torrent.
func (x *Exchange) OpenLayout(ctx context.Context, name, path string) (LayoutFile, error) {
	return x.services().Seeder.OpenLayout(ctx, name, path)
}

// ResolveTorrent returns the info dictionary and the local files of a torrent that a peer requests.
func (x *Exchange) ResolveTorrent(ih metainfo.Infohash) (info []byte, files []metainfo.Source, ok bool) {
	return x.services().Seeder.ResolveTorrent(ih)
}

// TorrentFile returns the .torrent file of a seeded image.
func (x *Exchange) TorrentFile(ctx context.Context, name string) ([]byte, error) {
	return x.services().Seeder.TorrentFile(ctx, name)
}
