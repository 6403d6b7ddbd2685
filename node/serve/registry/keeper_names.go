package registry

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// DigestOf returns the digest that was pushed under a tag of a repository such as "me/app", or "".
func (k *Keeper) DigestOf(name, tag string) (digest.Digest, error) {
	m, ok, _, err := k.repositories.manifest(name, reference{tag: tag})
	if err != nil || !ok {
		return "", err
	}
	return m.digest, nil
}

// WasTagged reports whether the last push of manifest d to a gateway's repository had a tag. A gateway stores no tag of
// an image, so only this tells a failed push from a platform that waits for its merge.
func (k *Keeper) WasTagged(name string, d digest.Digest) (bool, error) {
	m, _, _, err := k.repositories.manifest(name, reference{digest: d})
	return m.WasTagged, err
}

// NamesOf returns the repositories to which manifest d was pushed.
func (k *Keeper) NamesOf(d digest.Digest) ([]string, error) {
	all, err := k.repositoryNames()
	if err != nil {
		return nil, err
	}
	var names []string
	err = k.repositories.bucket.View(func(tx kv.Txn) error {
		for _, name := range all {
			ok, err := has(tx, manifestKey(name, d))
			if err != nil {
				return err
			}
			if ok {
				names = append(names, name)
			}
		}
		return nil
	})
	return names, err
}
