package registry

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
)

// forgetLostPushes removes from a gateway's repositories the manifests and blobs whose files are gone, as after
// restoring a backup without images. The gateway then gets them from their releases, as it does after an eviction.
func (r *Registry) forgetLostPushes() error {
	if len(r.Gateway) == 0 {
		return nil
	}
	var removals []func(kv.Txn) error
	err := r.Bucket.View(func(tx kv.Txn) error {
		var names []string
		for name := range kv.Keys(tx, repoKey(""), "") {
			if r.isGatewayName(name) {
				names = append(names, strings.Clone(name))
			}
		}
		for _, name := range names {
			removals = append(removals, r.removalsOfLost(tx, name)...)
		}
		return tx.Err()
	})
	if err != nil {
		return err
	}
	for part := range slices.Chunk(removals, maxUnlink) {
		err := r.repositories.writes.free(func(tx kv.Txn) (err error) {
			for _, remove := range part {
				err = errors.Join(err, remove(tx))
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// removalsOfLost returns the changes that remove a repository's tags, manifests and links whose files are gone.
func (r *Registry) removalsOfLost(tx kv.Txn, name string) (all []func(kv.Txn) error) {
	isLost := func(d digest.Digest) bool {
		_, err := r.Blobs.Stat(d)
		return errors.Is(err, api.ErrNoBlob)
	}
	for tag, value := range tx.Each(tagKey(name, ""), "") {
		var t tagRecord
		if key := tagKey(name, tag); json.Unmarshal(value, &t) == nil && isLost(t.Digest) {
			all = append(all, func(tx kv.Txn) error { return tx.Delete(key) })
		}
	}
	for key, value := range tx.Each(manifestKey(name, ""), "") {
		var m manifestRecord
		if d := digest.Digest(strings.Clone(key)); json.Unmarshal(value, &m) == nil && isLost(d) {
			all = append(all, func(tx kv.Txn) error { return r.repositories.removeRecord(tx, name, d, m, false) })
		}
	}
	for key := range kv.Keys(tx, linkKey(name, ""), "") {
		if d := digest.Digest(strings.Clone(key)); isLost(d) {
			all = append(all, func(tx kv.Txn) error { return errors.Join(tx.Delete(linkKey(name, d)), tx.Delete(usedKey(d, name))) })
		}
	}
	return all
}
