package mirror

import (
	"bytes"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// Migrate converts what earlier versions have recorded about cached blobs into origins. wasStrict says whether the
// earlier version withheld a blob even from local clients, unless it had recorded who may read it.
func (p *Puller) Migrate(wasStrict bool) error {
	defer p.deps.Tags.RememberCachedTags() // after the origins, which show the public ones

	p.exemptImports()
	if p.deps.Registries == nil { // offline, the node's logins are unknown
		return nil
	}
	if err := p.migrateMarks(wasStrict); err != nil {
		return err
	}
	return p.origins.DeleteMarks()
}

// migrateMarks gives origins to the blobs that a version without origins has cached. See [access.Origins.Migrate].
func (p *Puller) migrateMarks(wasStrict bool) error {
	if !p.origins.NeedsMigration() {
		return nil
	}
	images, err := p.deps.Pulled.Images()
	if err != nil {
		return err
	}
	hadLogin, err := p.hostsWithOldLogins()
	if err != nil {
		return err
	}
	roots := map[upstream.Ref][]image.Descriptor{}
	for _, a := range images {
		if ref, err := upstream.ParseRef(a.Name); err == nil {
			ref.Host, ref.Repo, _ = strings.Cut(ref.Repository(), "/")
			roots[ref] = append(roots[ref], a.Root)
		}
	}
	var all []access.OldRepository
	for ref := range roots {
		all = append(all, access.OldRepository{
			Name:       ref.Repository(),
			Blobs:      p.storedBelow(roots[ref]),
			Restricted: p.deps.Restricted.Has(ref),
			HadLogin:   hadLogin[ref.Host] || p.deps.Registries.HasLogin(ref),
		})
	}
	return p.origins.Migrate(all, wasStrict)
}

// hostsWithOldLogins returns the registries for which the node had a login under an earlier version. It infers them
// from records that were written only with a login: permits, and images that are marked as not open.
func (p *Puller) hostsWithOldLogins() (map[string]bool, error) {
	hosts := map[string]bool{}
	add := func(key string) {
		name, _, _ := strings.Cut(key, "@")
		if ref, err := upstream.ParseRef(name); err == nil && !p.deps.Restricted.Has(ref) {
			hosts[access.HostOf(ref)] = true
		}
	}
	return hosts, p.deps.Store.Upstream().View(func(tx kv.Txn) error {
		for key := range kv.Keys(tx, permitKey, "") {
			add(key)
		}
		for key, b := range tx.Each(pulled.ImageKey, "") {
			if bytes.Contains(b, []byte(`"open":false`)) {
				add(key)
			}
		}
		return tx.Err()
	})
}

// storedBelow returns the stored blobs among roots and all that they list.
func (p *Puller) storedBelow(roots []image.Descriptor) (stored []digest.Digest) {
	seen := map[digest.Digest]bool{}
	for next := slices.Clone(roots); len(next) > 0; next = next[1:] {
		d := next[0]
		if seen[d.Digest] {
			continue
		}
		seen[d.Digest] = true
		if _, err := p.deps.Layers.Stat(d.Digest); err == nil {
			stored, next = append(stored, d.Digest), append(next, p.deps.Pulled.ListedBy(d)...)
		}
	}
	return stored
}
