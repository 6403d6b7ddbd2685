package fetch

import (
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// blobTee copies a downloading blob to the image torrent's hasher and to the clients that are streaming the blob.
type blobTee struct {
	hash    *metainfo.PassingFile
	readers *transfers.VerifiedWriter
}

func (p blobTee) Write(b []byte) (int, error) {
	if n, err := p.hash.Write(b); err != nil {
		return n, err
	}
	return p.readers.Write(b)
}

func (p blobTee) Pass(n int64) bool { return p.hash.Pass(n) && p.readers.Pass(n) }
