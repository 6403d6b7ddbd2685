package notify

// A row holds the statistics of one repository of one registry. The first registry to use a repository name keeps it
// as the name of its row, and the rows of others are called REGISTRY/REPO. A row without an owner, from a star or an
// earlier version, goes to the next registry that uses its name. Owners have records of their own.

import (
	"cmp"
	"strings"

	"github.com/dockchains/dockchain/internal/kv"
)

// rowOwner says whose events a row counts.
type rowOwner struct {
	Registry   string `json:"registry"` // "" if the events do not say
	Repository string `json:"repository"`
}

// matches reports whether o and other may be the same. Events without a registry fit any but the node's own.
func (o rowOwner) matches(other rowOwner) bool {
	isUnknown := (o.Registry == "" && other.Registry != ownRegistry) || (other.Registry == "" && o.Registry != ownRegistry)
	return o.Repository == other.Repository && (o.Registry == other.Registry || isUnknown)
}

// findRow returns the name of o's row, and its stored owner, which is zero if the row is free.
func findRow(tx kv.Txn, o rowOwner) (name string, stored rowOwner, err error) {
	prefix := cmp.Or(o.Registry, "unknown") + "/"
	// The second name can be too long, or taken by the node's cache of that registry.
	for _, name := range []string{o.Repository, prefix + o.Repository, prefix + hashKey(o.Registry, o.Repository)} {
		if checkRepository(name) != nil {
			continue
		}
		var stored rowOwner
		found, err := load(tx, ownerPrefix+name, &stored)
		if err != nil || !found || stored.matches(o) {
			return name, stored, err
		}
	}
	return "", rowOwner{}, errFull
}

// repositoryOf returns the row that counts the event, creating it if needed.
func (b *batch) repositoryOf(it item) (*repoRecord, error) {
	registry, err := b.registryOf(it)
	if err != nil {
		return nil, err
	}
	owner := rowOwner{registry, it.event.Target.Repository}
	if name, ok := b.rows[owner]; ok {
		return b.repository(name)
	}
	name, stored, err := findRow(b.tx, owner)
	if err != nil {
		return nil, err
	}
	r, err := b.repository(name)
	if err != nil {
		return nil, err
	}
	b.rows[owner], r.Registry = name, cmp.Or(stored.Registry, registry)
	if stored.Registry != "" || stored == owner {
		return r, nil
	}
	b.size += 768
	return r, save(b.tx, ownerPrefix+name, owner)
}

// resolveRow returns the name of the row that a user means. REGISTRY/REPO also finds a row that has another name.
func resolveRow(tx kv.Txn, name string) (string, error) {
	registry, repository, ok := strings.Cut(name, "/")
	if !ok || checkRepository(name) != nil {
		return name, nil
	}
	if found, err := load(tx, repoPrefix+name, &repoRecord{}); found || err != nil {
		return name, err
	}
	owner := rowOwner{registry, repository}
	row, stored, err := findRow(tx, owner)
	if stored != owner {
		return name, err
	}
	return row, nil
}
