package mirror

import (
	"errors"
	"fmt"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/kv"
)

// maxCorruptAttempts is how many times nearby nodes may send a corrupt copy of a blob. After that, the blob is
// downloaded only from the registry.
const maxCorruptAttempts = 3

// unverifiedKey is the key prefix that marks partial downloads with data from neighbours. Clients cannot read that
// data until the blob's digest has been verified.
const unverifiedKey = "unproven/"

func (p *Puller) isUnverified(d digest.Digest) bool {
	err := p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		_, err := tx.Get(unverifiedKey + d.String())
		return err
	})
	return !errors.Is(err, kv.ErrNotFound)
}

func (p *Puller) setUnverified(d digest.Digest, is bool) error {
	err := p.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		if is {
			return tx.Set(unverifiedKey+d.String(), nil)
		}
		return tx.Delete(unverifiedKey + d.String())
	})
	if err != nil {
		return fmt.Errorf("saving a download's verification state: %w", err)
	}
	return nil
}

// recordNeighbour records that p sent part of the layer, and marks the download as unverified. Call it before writing
// the data.
func (l *layerDownload) recordNeighbour(p peer.ID) error {
	if !slices.Contains(l.lan.sources, p) {
		l.lan.sources = append(l.lan.sources, p)
	}
	if l.lan.unverified {
		return nil
	}
	l.lan.unverified = true
	return l.puller.setUnverified(l.desc.Digest, true)
}

// clearUnverified forgets that the layer contains unverified data from nearby nodes, and which nodes sent it. Call it
// after the data was verified or discarded.
func (l *layerDownload) clearUnverified() {
	if !l.lan.unverified {
		return
	}
	l.lan.unverified, l.lan.sources = false, nil
	if err := l.puller.setUnverified(l.desc.Digest, false); err != nil {
		l.puller.log.Debug("cannot mark a download as verified", "digest", l.desc.Digest, "err", err)
	}
}
