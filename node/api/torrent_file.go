package api

import (
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// MaxTorrentFile bounds a .torrent file for MagnetOf, in bytes.
const MaxTorrentFile = metainfo.MaxTorrentFile

// MagnetOf is the magnet link that says what a .torrent file does. It asks no node.
func MagnetOf(torrent []byte) (string, error) { return images.MagnetOf(torrent) }
