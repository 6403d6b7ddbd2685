package retention

import (
	"errors"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A gateway (see package gateway) publishes every build that a vendor's jobs push to it. Its keeper stores the builds
// for the long term. So once the keeper has confirmed a release, the gateway treats its own copy as cache.
//
// Two things keep the files of that copy on the disk: the record of the released image, and the local registry's
// records of the push. A collection first lets the registry drop its records, and may then evict the image.
//
// Pushes that are no release are evicted too, unless they have a tag; see untaggedPush.

// confirmedKey is the database key prefix for the releases that a gateway's keeper has confirmed storing. The value
// is that keeper's peer ID. Unlike a record under copiedKey, this one stays when the keeper's follow rules later drop the
// release. Otherwise the gateway would protect exactly those builds that the keeper no longer wants.
const confirmedKey = "confirmed/"

// recordConfirmed saves that the keeper has stored the release ih. Only a gateway needs that record, and only if it has
// no key for CI: see isConfirmed.
func (pn *Pinner) recordConfirmed(ih metainfo.Infohash) {
	if len(pn.deps.Gateway) == 0 {
		return
	}
	if isKnown, _ := pn.isConfirmed(ih); isKnown { // after an error, the update logs its own
		return
	}
	err := pn.deps.Records.Update(func(tx kv.Txn) error { return tx.Set(confirmedKey+ih.String(), []byte(pn.keeper())) })
	if err != nil {
		pn.log.Warn("cannot save that the keeper holds a release", "infohash", ih, "err", err)
	}
}

// isConfirmed reports whether the user's current keeper has stored the release ih. An earlier keeper may be lost. It is
// always true on a node that signs with a key for CI, because such a key can publish only through a keeper.
func (pn *Pinner) isConfirmed(ih metainfo.Infohash) (isConfirmed bool, _ error) {
	if pn.deps.HasCIKey {
		return true, nil
	}
	keeper := pn.keeper()
	err := pn.deps.Records.View(func(tx kv.Txn) error {
		by, err := tx.Get(confirmedKey + ih.String())
		isConfirmed = keeper != "" && string(by) == string(keeper)
		return err
	})
	if errors.Is(err, kv.ErrNotFound) {
		return false, nil
	}
	return isConfirmed, err
}

// gatewayNames returns the repositories in which the user released image ih, such as "me/acme/app", if this node is a
// gateway and may treat the image as cache. That requires that the keeper has confirmed the image, and that the
// gateway's patterns match all those repositories. Otherwise it returns nil.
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
		e, _, err := authorlog.ReadEntry(pn.deps.Ledger, store.EntryAt(at))
		if err != nil || e.Release == nil || !pn.deps.Gateway.Match(e.Release.Repo) {
			return nil, err
		}
		names = append(names, authorlog.SelfAuthor+"/"+e.Release.Repo)
	}
	return names, nil
}

// A pushedFile is a manifest or blob in a repository of the local registry, such as me/acme/app.
type pushedFile struct {
	repository string
	digest     digest.Digest
}

// cachedPushes returns the function for [Sweep.IsCached], which tells the local registry which pushed files it can
// forget. These are the idle files of the images in s that a gateway treats as cache. It returns nil if there are no
// such images.
func (gc *Collector) cachedPushes(s *liveSet) (func(name string, d digest.Digest) bool, error) {
	cached := map[pushedFile]bool{}
	for _, u := range s.confirmed {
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
				cached[pushedFile{name, d}] = true
			}
		}
	}
	if len(cached) == 0 {
		return nil, nil
	}
	return func(name string, d digest.Digest) bool {
		return cached[pushedFile{name, d}] && gc.isSettled(d)
	}, nil
}

// isSettled reports whether the file d has been unused for StorageConfig.Settle. Otherwise the registry must keep it: a
// client may just have found it there, and be about to push a manifest that lists it.
func (gc *Collector) isSettled(d digest.Digest) bool {
	return gc.deps.Blobs.IsIdle(d, time.Now().Add(-gc.deps.PinState.Cfg.Settle))
}

// keepPushed protects a gateway's confirmed releases from eviction while the local registry still needs their root.
// Evicting such an image would free nothing, because the registry keeps its files. It would also delete the record by
// which cachedPushes recognises those files.
func (s *liveSet) keepPushed() {
	for _, u := range s.confirmed {
		u.reason = gatewayImage
		if s.registry[u.root] {
			u.reason = ownImage
		}
	}
}
