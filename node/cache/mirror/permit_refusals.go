package mirror

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// A refusal by the registry overrides permits. Deleting the permits is not enough: the next manifest request would
// earn a new one, and members remember the permits they received. The bucket store.Upstream has the time of each
// refusal:
//
//	refused/HOST/REPO@sha256:…    withdraws the images with this blob, until the registry serves it
//	refused/HOST/REPO@blobs       withdraws the repository, until the registry serves any blob
//	refused/HOST/REPO@manifests   withdraws the repository, until the registry serves any manifest
const (
	refusalKey   = "refused/"
	allBlobs     = "blobs"
	allManifests = "manifests"
)

func refusalPrefix(ref upstream.Ref) string { return refusalKey + ref.Repository() + "@" }

func setRefusal(tx kv.Txn, ref upstream.Ref, what string, at time.Time) error {
	return tx.Set(refusalPrefix(ref)+what, []byte(at.UTC().Format(time.RFC3339Nano)))
}

// recordBlobAccess records whether ref's registry lets this node read blob d. answer is the result of the request: a
// refusal is saved, and nil deletes an earlier refusal.
func (p *Puller) recordBlobAccess(ref upstream.Ref, d digest.Digest, answer error) error {
	records, now := p.deps.Store.Upstream(), p.deps.Clock.Now()
	switch {
	case errors.Is(answer, api.ErrRegistryDenied) && access.IsRefusal(answer):
		return records.Update(func(tx kv.Txn) error {
			return errors.Join(setRefusal(tx, ref, d.String(), now), setRefusal(tx, ref, allBlobs, now))
		})
	case errors.Is(answer, api.ErrRegistryNotFound):
		return records.Update(func(tx kv.Txn) error { return setRefusal(tx, ref, d.String(), now) })
	case answer == nil && p.isWithdrawn(ref, d):
		return records.Update(func(tx kv.Txn) error {
			return errors.Join(tx.Delete(refusalPrefix(ref)+d.String()), tx.Delete(refusalPrefix(ref)+allBlobs))
		})
	}
	return nil
}

// isWithdrawn reports whether a saved refusal by ref's registry overrides this node's permits for blob d. The refusal
// may be of d itself, of the whole repository, or of another blob in each image that contains d. It returns true if the
// records cannot be read.
func (p *Puller) isWithdrawn(ref upstream.Ref, d digest.Digest) bool {
	var refused []string
	err := p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		refused = slices.Collect(kv.Keys(tx, refusalPrefix(ref), ""))
		return tx.Err()
	})
	if err != nil || len(refused) == 0 {
		return err != nil
	}
	images := p.deps.Pulled.ManifestsWith(ref.Name(), d)
	for _, what := range refused {
		if what == allBlobs || what == allManifests || what == d.String() {
			return true
		}
		if len(images) == 0 {
			continue
		}
		withdrawn := pulled.Digests(p.deps.Pulled.ManifestsWith(ref.Name(), digest.Digest(what)))
		images = slices.DeleteFunc(images, func(m image.Descriptor) bool { return slices.Contains(withdrawn, m.Digest) })
		if len(images) == 0 {
			return true
		}
	}
	return false
}

// expiredRefusals returns the database keys of the access-denied records that can be deleted. Such a record overrides
// access that the registry granted earlier (a permit), so it is kept until it is old and its repository has no saved
// permit.
func (p *Puller) expiredRefusals(tx kv.Txn) (keys []string) {
	permitted := map[string]bool{}
	for key := range kv.Keys(tx, permitKey, "") {
		repo, _, _ := strings.Cut(key, "@")
		permitted[repo] = true
	}
	ttl := max(p.deps.Site.LoginValid(), site.PeerPermitTTL)
	for key, b := range tx.Each(refusalKey, "") {
		repo, _, _ := strings.Cut(key, "@")
		if at, err := decodePermit(b); !permitted[repo] && (err != nil || p.deps.Clock.Now().Sub(at) > ttl) {
			keys = append(keys, refusalKey+key)
		}
	}
	return keys
}
