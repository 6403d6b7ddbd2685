package access

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
)

// Earlier versions of dockchain record no origins. They keep marks instead, which are database keys without values:
//
//	open/sha256:…         any neighbour gets the blob
//	inner/sha256:…        only members do
//	login/HOST sha256:…   members with a permit for HOST do
//
// Those versions inferred their marks, so a mark that they wrote may be false. [Origins.Migrate] converts them, and
// [Origins.DeleteMarks] then removes them.
const (
	publicMark   = "open/"
	intranetMark = "inner/"
	loginMark    = "login/"
)

// These sentinel keys are written once the marks of an earlier version have been converted into origins. Versions
// without origins delete them as invalid. So a missing sentinel shows that such a version may have used the cache
// since.
const (
	restrictedSentinel = restrictedKey + "-"
	publicSentinel     = publicMark + "-"
)

// An OldRepository describes a repository that an earlier version has cached, so that [Origins.Migrate] can give
// origins to its blobs.
type OldRepository struct {
	Name       string          // canonical HOST/REPO
	Blobs      []digest.Digest // the stored blobs that its manifests list
	Restricted bool
	HadLogin   bool // there is a sign that the node has or had a login for its registry
}

// NeedsMigration reports whether a version without origins may have used the cache since the last migration.
func (s *Origins) NeedsMigration() bool {
	return s.records.View(func(tx kv.Txn) error {
		_, first := tx.Get(restrictedSentinel)
		_, second := tx.Get(publicSentinel)
		return errors.Join(first, second)
	}) != nil
}

// Migrate converts the marks of an earlier version into origins. Local clients keep the access that they had. Because
// marks may be false, other requesters get only the access that is certain to be safe.
//
// wasStrict says whether that version demanded a mark even for local clients. If saving fails, the new origins still
// apply in memory until the node stops.
func (s *Origins) Migrate(all []OldRepository, wasStrict bool) error {
	old := oldCache{wasStrict: wasStrict}
	if err := s.records.View(old.readMarks); err != nil {
		return fmt.Errorf("reading the marks of an earlier version: %w", err)
	}
	listedBy := map[digest.Digest][]OldRepository{}
	for _, r := range all {
		old.wasStrict = old.wasStrict || r.Restricted
		for _, d := range r.Blobs {
			listedBy[d] = append(listedBy[d], r)
		}
	}
	changed := maps.Clone(old.shared)
	for d, repositories := range listedBy {
		known := s.Of(d)
		for _, r := range repositories {
			if Decide(Requester{Role: Local, Approved: r.Restricted}, r.Name, known...) == Allow {
				continue
			}
			o := old.originOf(d, r, repositories)
			if len(known) > 0 && old.shared[d] { // the blob is known to be private, whatever the earlier version made of it
				o.Source, o.Scope = FromOldVersion, min(o.Scope, NodeLogin)
			}
			isNew := s.insert(d, o)
			if isNew {
				changed[d] = true
			}
		}
	}
	if err := s.save(slices.Collect(maps.Keys(changed))...); err != nil {
		return err
	}
	return s.records.Update(func(tx kv.Txn) error {
		return errors.Join(tx.Set(restrictedSentinel, nil), tx.Set(publicSentinel, nil))
	})
}

// DeleteMarks deletes all marks from the database, but not the sentinels. It does nothing while the marks still need
// to be converted.
func (s *Origins) DeleteMarks() error {
	if s.NeedsMigration() {
		return nil
	}
	var keys []string
	err := s.records.View(func(tx kv.Txn) error {
		for _, mark := range []string{publicMark, intranetMark, loginMark} {
			for rest := range kv.Keys(tx, mark, "") {
				if key := mark + rest; key != publicSentinel {
					keys = append(keys, key)
				}
			}
		}
		return tx.Err()
	})
	if err != nil {
		return fmt.Errorf("reading the marks of an earlier version: %w", err)
	}
	for batch := range slices.Chunk(keys, originsPerTransaction) {
		err := s.records.Update(func(tx kv.Txn) error {
			for _, key := range batch {
				if err := tx.Delete(key); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("deleting the marks of an earlier version: %w", err)
		}
	}
	return nil
}

// DropOldMarks stops trusting an earlier version's "public" marks in the given repositories: their FromOldMark origins
// become FromOldVersion. It is for repositories whose registry has since been asked for proofs.
func (s *Origins) DropOldMarks(repositories ...string) error {
	var changed []digest.Digest
	s.mu.Lock()
	for d, origins := range s.stored {
		for i, o := range origins {
			if o.Source == FromOldMark && slices.Contains(repositories, o.Repository) {
				changed = append(changed, d)
				s.stored[d] = slices.Clone(s.stored[d])
				s.stored[d][i].Source = FromOldVersion
			}
		}
	}
	s.mu.Unlock()
	return s.save(changed...)
}

// oldCache holds the marks of an earlier version, the database keys by which it recorded who may read each blob.
type oldCache struct {
	wasStrict bool
	shared    map[digest.Digest]bool
	logins    map[string]bool // by "HOST DIGEST"
}

func (c *oldCache) readMarks(tx kv.Txn) error {
	c.shared, c.logins = map[digest.Digest]bool{}, map[string]bool{}
	for _, mark := range []string{publicMark, intranetMark} {
		for d := range kv.Keys(tx, mark, "") {
			c.shared[digest.Digest(d)] = true
		}
	}
	for key := range kv.Keys(tx, loginMark, "") {
		c.logins[key] = true
	}
	return tx.Err()
}

// originOf converts an earlier version's marks of blob d into d's origin in repository r. listedBy holds all cached
// repositories that contain d, including r.
func (c *oldCache) originOf(d digest.Digest, r OldRepository, listedBy []OldRepository) Origin {
	o := Origin{Source: FromOldVersion, Scope: NodeLogin, Repository: r.Name}
	if r.Restricted {
		o.Scope = ClientLogin
	}
	var onSameHost int
	var anyRestricted, anyLogin bool
	for _, other := range listedBy {
		anyRestricted = anyRestricted || other.Restricted
		anyLogin = anyLogin || other.HadLogin
		if o.isOnHostOf(other.Name) {
			onSameHost++
		}
	}
	switch {
	case c.shared[d] && !anyLogin && !r.Restricted:
		o.Scope = Intranet
	case c.shared[d] && !r.Restricted:
		o.Source = FromOldMark
	case c.shared[d]:
	case anyRestricted && !r.Restricted:
		return Origin{}
	case c.logins[hostOf(r.Name)+" "+d.String()]:
		if onSameHost == 1 { // the mark does not name the repository
			o.Source = FromRegistry
		}
	case c.wasStrict && len(listedBy) > 1, c.wasStrict && !r.HadLogin:
		return Origin{}
	}
	return o
}
