package fetch

import (
	"fmt"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// MagnetOf returns the magnet link for a .torrent file.
func MagnetOf(torrent []byte) (string, error) {
	m, err := metainfo.MagnetOf(torrent)
	if err != nil {
		return "", fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return m.String(), nil
}
