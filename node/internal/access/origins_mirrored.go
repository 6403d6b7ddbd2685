package access

import (
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/kv"
)

// mirrorsMigratedKey exists once [Origins.MigrateMirrored] has run.
const mirrorsMigratedKey = "mirrors-migrated"

// MigrateMirrored corrects the origins of an earlier version, which recorded bytes from a passed-on mirror as if the
// registry itself had sent them. Such bytes may be private. For each registry that hasMirrors reports, requesters other
// than clients and members must then give a proof. It runs once for each cache.
func (s *Origins) MigrateMirrored(hasMirrors func(host string) bool) error {
	err := s.records.View(func(tx kv.Txn) error {
		_, err := tx.Get(mirrorsMigratedKey)
		return err
	})
	if err == nil {
		return nil
	}
	if err := s.save(s.demote(hasMirrors)...); err != nil {
		return err
	}
	return kv.UpdateUnsynced(s.records, func(tx kv.Txn) error { return tx.Set(mirrorsMigratedKey, nil) })
}

// demote lowers to FromOldVersion the origins which say that a matching registry has served a blob without a login. It
// changes only the memory, and returns the affected blobs.
func (s *Origins) demote(matches func(host string) bool) (changed []digest.Digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isMatch := map[string]bool{}
	for d, origins := range s.stored {
		for i, o := range origins {
			if _, isKnown := isMatch[o.Host()]; !isKnown {
				isMatch[o.Host()] = matches(o.Host())
			}
			if o.IsConfirmed() && !o.NeedsLogin() && isMatch[o.Host()] {
				changed = append(changed, d)
				s.stored[d] = slices.Clone(s.stored[d])
				s.stored[d][i].Source = FromOldVersion
			}
		}
	}
	return changed
}
