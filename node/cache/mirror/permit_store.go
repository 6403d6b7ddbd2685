package mirror

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// permittedAt returns when the registry last let this node's login read the manifest or index root of ref's
// repository, or the zero time.
func (p *Puller) permittedAt(ref upstream.Ref, root digest.Digest) time.Time {
	var b []byte
	err := p.deps.Store.Upstream().View(func(tx kv.Txn) (err error) {
		b, err = tx.Get(permitPrefix(ref) + root.String())
		return err
	})
	if err != nil && !errors.Is(err, kv.ErrNotFound) {
		p.log.Warn("cannot read saved registry access checks", "err", err)
	}
	at, _ := decodePermit(b) // a missing or corrupt record permits nothing
	return at
}

func permitPrefix(ref upstream.Ref) string { return permitKey + ref.Repository() + "@" }

func decodePermit(b []byte) (time.Time, error) { return time.Parse(time.RFC3339Nano, string(b)) }

// SetPermit records that ref's registry let this node read the manifest root. It deletes any record that the registry
// denies access to all manifests of the repository.
func SetPermit(tx kv.Txn, ref upstream.Ref, root digest.Digest, at time.Time) error {
	if err := tx.Delete(refusalPrefix(ref) + allManifests); err != nil {
		return err
	}
	return tx.Set(permitPrefix(ref)+root.String(), []byte(at.UTC().Format(time.RFC3339Nano)))
}

// recordAccess records whether this node's login may read ref. result is the outcome of a manifest request made with
// that login.
func (p *Puller) recordAccess(ref upstream.Ref, result error) {
	var err error
	switch {
	case result == nil:
		err = p.savePermit(ref, permit{ref.Digest, p.deps.Clock.Now()})
	case errors.Is(result, api.ErrRegistryNotFound):
		err = p.revokePermit(ref, ref.Digest)
	case access.IsRefusal(result):
		err = p.revokePermit(ref, "")
	}
	if err != nil {
		p.log.Warn("cannot save the result of a registry access check", "ref", ref, "err", err)
	}
}

func (p *Puller) savePermit(ref upstream.Ref, a permit) error {
	err := kv.UpdateUnsynced(p.deps.Store.Upstream(), func(tx kv.Txn) error { return SetPermit(tx, ref, a.root, a.at) })
	if err != nil {
		return fmt.Errorf("saving a registry access check: %w", err)
	}
	return nil
}

// revokePermit deletes the record that this node's login may read manifest root in ref's repository. If root is "", it
// deletes all such records for the repository, and records that the registry denied access.
func (p *Puller) revokePermit(ref upstream.Ref, root digest.Digest) error {
	return p.deps.Store.Upstream().Update(func(tx kv.Txn) error { return DropPermits(tx, ref, root, p.deps.Clock.Now()) })
}

// DropPermits deletes, within tx, the permit for the manifest root of ref's repository. If root is "", it deletes all
// permits of the repository, and records that the registry refused access at the time now.
func DropPermits(tx kv.Txn, ref upstream.Ref, root digest.Digest, now time.Time) error {
	prefix := permitPrefix(ref)
	if root != "" {
		return tx.Delete(prefix + root.String())
	}
	for _, key := range slices.Collect(kv.Keys(tx, prefix, "")) {
		if err := tx.Delete(prefix + key); err != nil {
			return err
		}
	}
	return errors.Join(tx.Err(), setRefusal(tx, ref, allManifests, now))
}

// maxPrunedPermits limits the records that one call of prunePermits deletes. That many fit in one transaction, even
// with the longest repository names.
const maxPrunedPermits = 2500

// prunePermits deletes the expired records of registries granting or denying access to private images.
func (p *Puller) prunePermits() {
	err := p.deps.Store.Upstream().Update(func(tx kv.Txn) error {
		gone := p.expiredRefusals(tx)
		for _, prefix := range []string{permitKey, consentKey} {
			for key, b := range tx.Each(prefix, "") {
				if at, err := decodePermit(b); err != nil || p.deps.Clock.Now().Sub(at).Abs() > p.deps.Site.LoginValid() {
					gone = append(gone, prefix+key)
				}
			}
		}
		for _, key := range gone[:min(len(gone), maxPrunedPermits)] {
			if err := tx.Delete(key); err != nil {
				return err
			}
		}
		return tx.Err()
	})
	if err != nil {
		p.log.Warn("cannot delete expired registry access checks", "err", err)
	}
}
