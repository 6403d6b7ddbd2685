package registryplan

import (
	"context"
	"errors"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// entriesPerRead limits the entries that a comparison holds in memory.
const entriesPerRead = 256

// A need is a release's image or a document that a valid entry names, and that a registry lacks.
type need struct {
	tags           []string
	entry          *ledger.Entry // the newest valid one that names it
	isRequired     bool          // see [Planner.compare]
	hasRevokedName bool
}

// name returns the name of a release, or "" for a document.
func (n *need) name() string {
	if r := n.entry.Release; r != nil {
		return authorlog.SelfAuthor + "/" + r.Repo + ":" + r.Tag
	}
	return ""
}

// A tagSet has the tags of a registry's repository.
type tagSet map[string]bool

func (s tagSet) hasAll(tags []string) bool {
	return !slices.ContainsFunc(tags, func(tag string) bool { return !s[tag] })
}

// tags lists the tags of the registry whose log is theirs. A 404 means that it has none only if it has no log either.
func (p *Planner) tags(ctx context.Context, theirs state) (tagSet, error) {
	all, err := p.deps.Client.Tags(ctx, theirs.Namespace)
	isMissing := theirs.Size == 0 && errors.Is(err, api.ErrRegistryNotFound)
	if err != nil && !isMissing {
		return nil, err
	}
	set := tagSet{}
	for _, tag := range all {
		set[tag] = true
	}
	return set, nil
}

// compare returns what the entries [from, to) need, and listed lacks, in the order of the log. It includes the needs of
// the entries that isRequired accepts, even if they are listed.
func (p *Planner) compare(
	from, to uint64, listed tagSet, isRequired func(*ledger.Entry) bool,
) (needs []*need, _ error) {
	me, byTag := p.deps.Me.ID, map[string]*need{}
	for ; from < to; from += entriesPerRead {
		leaves, err := p.deps.Ledger.Leaves(me, from, min(from+entriesPerRead, to))
		if err != nil {
			return nil, err
		}
		for i, leaf := range leaves {
			e, err := ledger.DecodeEntry(me, from+uint64(i), leaf)
			if err != nil {
				return nil, err
			}
			tags := p.tagsOf(e)
			if tags == nil || (listed.hasAll(tags) && !isRequired(e)) {
				continue
			}
			void, err := p.deps.Ledger.Stands(e)
			if err != nil {
				return nil, err
			}
			n := byTag[tags[0]]
			if n == nil {
				n = &need{tags: tags}
				byTag[tags[0]], needs = n, append(needs, n)
			}
			if void == "" {
				n.entry, n.isRequired = e, n.isRequired || isRequired(e)
			} else if e.Release != nil {
				n.hasRevokedName = true
			}
		}
	}
	return slices.DeleteFunc(needs, func(n *need) bool { return n.entry == nil }), nil
}

// tagsOf returns the tags that keep the content of e, or nil. Only a stored release shows whether it needs several.
func (p *Planner) tagsOf(e *ledger.Entry) []string {
	if document, ok := documents.AttachedBy(e); ok {
		return []string{registrykeeper.DocumentTag(document.Digest)}
	}
	if e.Release == nil {
		return nil
	}
	m, _ := p.storedMap(e.Release)
	if len(m.Blobs) < registrykeeper.MaxReleaseLayers {
		return []string{registrykeeper.ReleaseTag(e.Release.Image.Digest)}
	}
	var tags []string
	for _, img := range releaseImages(m, "") {
		tags = append(tags, img.Tag)
	}
	return tags
}

// storedMap returns the torrent map of r, if this node has all its files.
func (p *Planner) storedMap(r *ledger.Release) (_ image.TorrentMap, ok bool) {
	ih, err := metainfo.ParseInfohash(r.Infohash)
	if err != nil {
		return image.TorrentMap{}, false
	}
	held, ok := p.deps.Inventory.Complete(ih)
	if !ok {
		return image.TorrentMap{}, false
	}
	return held.Map, true
}

// servedMap is [Planner.storedMap] for a release that this node may also give to others.
func (p *Planner) servedMap(ctx context.Context, r *ledger.Release) (_ image.TorrentMap, ok bool) {
	m, isStored := p.storedMap(r)
	ih, _ := metainfo.ParseInfohash(r.Infohash) // storedMap has parsed it
	return m, isStored && !p.isBlocked(r) && p.deps.Validator.MayServe(ctx, ih)
}

func (p *Planner) isBlocked(r *ledger.Release) bool {
	return p.deps.Validator.IsReleaseBlocked(p.deps.Me.ID, r.Image.Digest)
}
