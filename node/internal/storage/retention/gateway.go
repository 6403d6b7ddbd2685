package retention

import (
	"errors"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/author/authorlog"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A gateway (see package gateway) signs every build of a vendor, and its keeper is the repository of record. So the
// gateway's copy of a confirmed release is only cache. Two things hold that copy: the record of the release, and the
// registry's records of its push. A collection first lets the registry drop the latter, and may then evict the image.

// confirmedKey is the key prefix for the releases that a gateway's keeper has confirmed. Unlike copiedKey, such a record
// stays when the keeper's rules drop the release. Otherwise the gateway would keep exactly the unwanted builds.
const confirmedKey = "confirmed/"

// recordConfirmed saves that the keeper has stored the release ih, if this node must know that later.
func (pn *Pinner) recordConfirmed(ih metainfo.Infohash) {
	if len(pn.deps.Gateway) == 0 || pn.deps.HasCIKey {
		return
	}
	err := pn.deps.Records.Update(func(tx kv.Txn) error { return tx.Set(confirmedKey+ih.String(), []byte("1")) })
	if err != nil {
		pn.log.Warn("cannot save that the keeper holds a release", "infohash", ih, "err", err)
	}
}

// isConfirmed reports whether a keeper has stored the user's release ih. A key for CI signs only through a keeper, so
// such a node never has the only copy.
func (pn *Pinner) isConfirmed(ih metainfo.Infohash) (bool, error) {
	if pn.deps.HasCIKey {
		return true, nil
	}
	err := pn.deps.Records.View(func(tx kv.Txn) error {
		_, err := tx.Get(confirmedKey + ih.String())
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// gatewayNames returns the repositories of the user's image ih, such as "me/acme/app", if it is only cache. It returns nil
// unless the keeper has confirmed it, and the gateway's patterns match all those repositories.
func (pn *Pinner) gatewayNames(ih metainfo.Infohash) (names []string, _ error) {
	if len(pn.deps.Gateway) == 0 {
		return nil, nil
	}
	isConfirmed, err := pn.isConfirmed(ih)
	if err != nil || !isConfirmed {
		return nil, err
	}
	places, err := pn.deps.Store.ReleasesOf(ih.String())
	if err != nil {
		return nil, err
	}
	for _, at := range places {
		if at.Author != pn.deps.Me {
			continue
		}
		e, _, err := authorlog.ReadEntry(pn.deps.Ledger, store.EntryAt{Author: at.Author, Index: at.Index})
		if err != nil || e.Release == nil || !pn.deps.Gateway.Match(e.Release.Repo) {
			return nil, err
		}
		names = append(names, authorlog.SelfAuthor+"/"+e.Release.Repo)
	}
	return names, nil
}

// cachedPushes returns the value of [Sweep.IsCached] for the images in s, or nil if none is a gateway's cache.
func (gc *Collector) cachedPushes(s *liveSet) (func(name string, d digest.Digest) bool, error) {
	type file struct {
		name   string
		digest digest.Digest
	}
	cached := map[file]bool{}
	for _, u := range s.images {
		if u.reason != gatewayImage {
			continue
		}
		ih, err := metainfo.ParseInfohash(u.infohash)
		if err != nil {
			return nil, err
		}
		names, err := gc.deps.Pinner.gatewayNames(ih)
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Compact(names) {
			for _, d := range u.files {
				cached[file{name, d}] = true
			}
		}
	}
	if len(cached) == 0 {
		return nil, nil
	}
	settled := time.Now().Add(-gc.deps.PinState.Cfg.Settle) // a push that has just found a file may be about to list it
	return func(name string, d digest.Digest) bool {
		return cached[file{name, d}] && gc.deps.Blobs.IsIdle(d, settled)
	}, nil
}

// keepPushed exempts a gateway's releases from eviction while the registry still needs one of their manifests. Evicting
// them would free nothing, and later collections could no longer tell that those pushes are released.
func (gc *Collector) keepPushed(s *liveSet) {
	for _, u := range s.images {
		if u.reason != gatewayImage {
			continue
		}
		isPushed := s.registry[u.root]
		for _, child := range gc.deps.Pinner.indexEntries(u.root) {
			isPushed = isPushed || s.registry[child.Digest]
		}
		if isPushed {
			u.reason = ownImage
		}
	}
}
