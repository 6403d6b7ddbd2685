package images

import (
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// blobTee are the bytes of a blob on their way to the hash of the image torrent, and to
// those who read them already.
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
