package seed

import (
	"encoding/json"
	"path"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// MountedKey is the key prefix, in store.Storage, for the layers that podman mounts from this node:
//
//	mounted/sha256:LAYER/ID -> a record of package lazypull
const MountedKey = "mounted/"

// HeldKey and a digest mark a layer that is no longer mounted, but that running containers still read.
const HeldKey = "loop-held/"

// MountedBlobs lists the blobs that podman's mounted layers need. They stay on disk even if their images are removed.
func (li *LocalImages) MountedBlobs() (all []digest.Digest, err error) {
	err = li.deps.Store.Storage().View(func(tx kv.Txn) error {
		for d := range kv.Keys(tx, HeldKey, "") {
			all = append(all, digest.Digest(d))
		}
		for key, b := range tx.Each(MountedKey, "") {
			all = append(all, digest.Digest(path.Dir(key)))
			var l struct{ Index, Info, Chain, Packed digest.Digest }
			_ = json.Unmarshal(b, &l) // package lazypull reports damaged records
			if l.Info != "" {
				all = append(all, l.Index, l.Info)
			}
			if l.Packed != "" && (l.Info != "" || l.Chain != "") { // yet to be unpacked, or given to containerd
				all = append(all, l.Packed)
			}
		}
		return tx.Err()
	})
	return all, err
}
