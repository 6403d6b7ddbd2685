package authorkeys

import (
	"cmp"
	"io/fs"
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dockchains/dockchain/ledger"
)

// ID returns the author's ID, or "" if it cannot be read.
func (d Dir) ID() ledger.AuthorID {
	id, _ := d.id()
	return id
}

// SignAgain returns a checkpoint for leaves, the first entries of the author's log, whose own was lost.
func (d Dir) SignAgain(network string, leaves [][]byte) ([]byte, error) {
	key, found, err := loadKey(d.path(signingKeyFile))
	if !found {
		return nil, cmp.Or(err, fs.ErrNotExist)
	}
	c := ledger.Checkpoint{Origin: ledger.Origin(network, d.ID()), Size: uint64(len(leaves)), Root: rootOf(leaves)}
	return ledger.SignCheckpoint(c, key)
}

// rootOf returns the Merkle tree hash of at least one leaf (RFC 6962, section 2.1).
func rootOf(leaves [][]byte) tlog.Hash {
	if len(leaves) == 1 {
		return tlog.RecordHash(leaves[0])
	}
	left := 1 << (bits.Len(uint(len(leaves)-1)) - 1)
	return tlog.NodeHash(rootOf(leaves[:left]), rootOf(leaves[left:]))
}
