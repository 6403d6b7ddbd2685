package api

import (
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// MaxTorrentFile bounds a .torrent file for MagnetOf, in bytes.
const MaxTorrentFile = metainfo.MaxTorrentFile

// MagnetOf converts a .torrent file to a magnet link. It needs no node.
func MagnetOf(torrent []byte) (string, error) { return fetch.MagnetOf(torrent) }
