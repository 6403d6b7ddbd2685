package registry

import (
	"encoding/json"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// PushedBlobs returns the pushed manifests and their blobs, stored or not. It maps each one for which match is true to
// the name of a repository. It leaves out what a client has deleted, uploads that no manifest lists, and the manifests
// for which isCached is true.
func (k *Keeper) PushedBlobs(
	match func(digest.Digest) bool, isCached func(name string, d digest.Digest) bool,
) (map[digest.Digest]string, error) {
	names, err := k.repositoryNames()
	if err != nil {
		return nil, err
	}
	found := map[digest.Digest]string{}
	err = k.repositories.bucket.View(func(tx kv.Txn) error {
		for _, name := range names {
			for _, d := range k.blobsOf(tx, name, match, isCached) {
				found[d] = name
			}
		}
		return tx.Err()
	})
	return found, err
}

func (k *Keeper) blobsOf(
	tx kv.Txn, name string, match func(digest.Digest) bool, isCached func(name string, d digest.Digest) bool,
) (found []digest.Digest) {
	var links []digest.Digest
	for key := range kv.Keys(tx, linkKey(name, ""), "") {
		if d := digest.Digest(key); match(d) {
			links = append(links, d)
		}
	}
	manifests := map[digest.Digest]bool{}
	for key := range kv.Keys(tx, manifestKey(name, ""), "") {
		manifests[digest.Digest(key)] = true
	}
	for _, b := range tx.Each(tagKey(name, ""), "") { // after a repair, a tag may be the only record
		var t tagRecord
		if err := json.Unmarshal(b, &t); err == nil {
			manifests[t.Digest] = true
		}
	}
	listed, areAllRead := map[digest.Digest]bool{}, true
	for d := range manifests {
		if isCached(name, d) {
			continue
		}
		if match(d) {
			found = append(found, d)
		}
		if len(links) == 0 {
			continue
		}
		if err := k.addReferences(d, listed); err != nil {
			areAllRead = false
		}
	}
	for _, d := range links {
		if listed[d] || (!areAllRead && !isCached(name, d)) {
			found = append(found, d)
		}
	}
	return found
}
