package retention

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store"
)

// removal is the plan to remove an image or one of its names.
type removal struct {
	gc *Collector
	selection
	digest      digest.Digest
	removed     []store.Held  // images to delete, because they will have no name left
	children    []pulledImage // platform manifests of the removed indexes
	attachments []pulledImage // signatures and other artifacts of the removed images
	names       []string      // the names to remove
	seederNames []string      // the names to remove, as seed.Seeder stores them
	otherNames  []string      // the image's remaining names

	published, shared, followed []string
	pinned                      []digest.Digest
}

func (gc *Collector) newRemoval(ctx context.Context, x *snapshot, c selection) (*removal, error) {
	r := &removal{gc: gc, selection: c, digest: c.root()}
	if _, err := gc.deps.Pinner.updateWanted(ctx); err != nil {
		return nil, err
	}
	for _, rec := range c.local {
		if err := r.inspect(ctx, rec); err != nil {
			return nil, err
		}
	}
	for _, p := range c.pulled {
		r.names = append(r.names, p.names()...)
	}
	if err := r.findOtherNames(ctx, x); err != nil {
		return nil, err
	}
	for _, root := range r.removedRoots() {
		if gc.deps.Clients.IsPulling(root) || !gc.awaitPulls(ctx, root) {
			return nil, fmt.Errorf("%w: a client is pulling it", api.ErrInUse)
		}
	}
	r.findPins()
	return r, nil
}

// removalGap is how long a client must have sent no request before a removal treats its pull as finished. A client
// skips the layers that it already has, so the node cannot always see the end of a pull. The gap is shorter than
// eviction's transfers.LeaseTimeout, because users often remove an image right after such a pull.
const removalGap = time.Second

// awaitPulls waits briefly for clients to finish pulling the image root, and reports whether they did.
func (gc *Collector) awaitPulls(ctx context.Context, root digest.Digest) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*removalGap)
	defer cancel()
	for slices.Contains(gc.deps.Clients.LeasedImages(removalGap), root) {
		if !retry.Sleep(ctx, removalGap/20) {
			return false
		}
	}
	return true
}

// inspect adds the seeded image rec to the removal plan. It decides whether to delete the image or only one of its
// names, and records whether the user published or shares it.
func (r *removal) inspect(ctx context.Context, rec store.Held) error {
	noted, err := r.gc.deps.LocalImages.NamesOf(rec.Infohash)
	if err != nil {
		return err
	}
	shared, err := r.gc.deps.Sharer.SharedAs(rec.Infohash)
	if err != nil {
		return err
	}
	if r.matches != nil {
		if others := slices.DeleteFunc(slices.Clone(noted), r.matches); len(others) > 0 {
			matching := slices.DeleteFunc(noted, func(name string) bool { return !r.matches(name) })
			return r.dropName(matching, others, shared)
		}
	}
	r.removed = append(r.removed, rec)
	rules, _ := r.gc.deps.PinState.keptBy(rec.Infohash)
	for _, key := range rules {
		r.followed = append(r.followed, followName(r.gc.deps.Catalog, key))
	}
	r.seederNames = append(r.seederNames, noted...)
	r.shared = append(r.shared, shared...)
	r.names = append(r.names, r.gc.namesOf(ctx, rec)...)
	for _, rel := range r.gc.releasesOf(ctx, rec.Infohash) {
		if rel.Author == r.gc.deps.Me && rel.Revoked == "" {
			r.published = append(r.published, r.gc.deps.Catalog.RefOf(rel.Author, rel.Repo, rel.Tag))
		}
	}
	return nil
}

// dropName plans to remove only the requested name, from an image that keeps the names in others. noted holds the
// database's forms of the requested name. shared holds the upstream names under which the user shares the image with
// peers. dropName returns ErrNotFound if the name was neither recorded nor pulled here, and only appears in an
// author's log.
func (r *removal) dropName(noted, others, shared []string) error {
	for _, name := range others {
		r.otherNames = append(r.otherNames, r.gc.displayName(name))
	}
	if len(noted) == 0 && len(r.pulled) == 0 {
		return fmt.Errorf("%w: it is here only as %s; remove that, or its digest",
			api.ErrNotFound, strings.Join(compacted(r.otherNames), ", "))
	}
	if len(noted) > 0 {
		r.names, r.seederNames = append(r.names, r.name), append(r.seederNames, noted...)
	}
	if slices.Contains(shared, r.name) {
		r.shared = append(r.shared, r.name)
	}
	return nil
}

// displayName replaces the author id in a recorded name by the user's name for that author.
func (gc *Collector) displayName(noted string) string {
	first, rest, _ := strings.Cut(noted, "/")
	if author, err := ledger.ParseAuthorID(first); err == nil {
		repo, tag, _ := strings.Cut(rest, ":")
		return gc.deps.Catalog.RefOf(author, repo, tag)
	}
	return noted
}

// findOtherNames finds the image's remaining names, in other registries and by other authors.
func (r *removal) findOtherNames(ctx context.Context, x *snapshot) error {
	all, err := x.pulledImages()
	if err != nil {
		return err
	}
	for _, p := range r.pulled {
		if len(p.otherTags) == 0 {
			parts, err := r.gc.childManifests(p, all)
			if err != nil {
				return err
			}
			r.children = append(r.children, parts...)
		}
	}
	if err := r.addAttachments(all); err != nil {
		return err
	}
	for _, p := range all {
		i := slices.IndexFunc(r.pulled, p.isSame)
		switch {
		case i >= 0:
			r.otherNames = append(r.otherNames, r.pulled[i].otherTags...)
		case p.root == r.digest || slices.ContainsFunc(r.pulled, func(q pulledImage) bool { return q.root == p.root }):
			r.otherNames = append(r.otherNames, p.withAllTags().names()...)
		}
	}
	held, err := x.filterLocal(func(rec store.Held) bool {
		return rec.Root.Digest == r.digest && !slices.ContainsFunc(r.local, func(h store.Held) bool {
			return h.Infohash == rec.Infohash
		})
	})
	for _, rec := range held {
		r.otherNames = append(r.otherNames, r.gc.namesOf(ctx, rec)...)
	}
	r.otherNames = compacted(r.otherNames)
	return err
}

// addAttachments adds the signatures and other artifacts of the removed images to the plan. They are the elements of
// all that are attached to one, are in its repository, and have no ordinary tag and no pin.
func (r *removal) addAttachments(all []pulledImage) error {
	var names []string
	for _, p := range r.pulled {
		names = append(names, p.name)
	}
	isOrdinary := func(name string) bool { return !image.IsBesideTag(name[strings.LastIndexByte(name, ':')+1:]) }
	mayBeAttached := func(p pulledImage) bool {
		return slices.Contains(names, p.name) && !slices.ContainsFunc(p.otherTags, isOrdinary)
	}
	if !slices.ContainsFunc(all, mayBeAttached) {
		return nil
	}
	var attached map[digest.Digest][]digest.Digest
	err := r.gc.deps.Upstream.View(func(tx kv.Txn) error {
		attached = pulled.ReadAttachments(tx, names)
		return tx.Err()
	})
	if err != nil {
		return err
	}
	isPinned := map[digest.Digest]bool{}
	for _, rec := range r.gc.deps.PinState.Pins.List() {
		isPinned[rec.Digest] = true
	}
	for _, subject := range slices.Concat(r.pulled, r.children) {
		if len(subject.otherTags) > 0 {
			continue
		}
		for _, p := range all {
			isAttached := p.name == subject.name && slices.Contains(attached[subject.root], p.root)
			if !isAttached || isPinned[p.root] || !mayBeAttached(p) {
				continue
			}
			// In a registry without the referrers API, p is an index under the tag sha256-HEX that lists the actual
			// referrers. Remove those too.
			listed, err := r.gc.childManifests(p, all)
			if err != nil {
				return err
			}
			listed = slices.DeleteFunc(listed, func(child pulledImage) bool { return isPinned[child.root] })
			r.attachments = append(append(r.attachments, p.withAllTags()), listed...)
		}
	}
	return nil
}

// removedRoots returns the digests of the images that will have no name left after the removal.
func (r *removal) removedRoots() (roots []digest.Digest) {
	if len(r.otherNames) > 0 {
		return nil
	}
	for _, rec := range r.removed {
		roots = append(roots, rec.Root.Digest)
	}
	for _, p := range r.pulled {
		if !slices.Contains(roots, p.root) {
			roots = append(roots, p.root)
		}
	}
	return roots
}

// removesTorrent reports whether r deletes the seeded image with this infohash.
func (r *removal) removesTorrent(infohash string) bool {
	return slices.ContainsFunc(r.removed, func(rec store.Held) bool { return rec.Infohash == infohash })
}

// untagged returns the pulled images that lose tags or their record.
func (r *removal) untagged() []pulledImage { return slices.Concat(r.pulled, r.children, r.attachments) }

// findPins records the image's pins in r. They must be removed too, or the node would fetch the image again.
func (r *removal) findPins() {
	going := r.removedRoots()
	r.pinned = nil
	for _, rec := range r.gc.deps.PinState.Pins.List() {
		if !slices.Contains(going, rec.Digest) && !r.removesTorrent(rec.Infohash) {
			continue
		}
		r.pinned = append(r.pinned, rec.Digest)
		if rec.Follows != "" {
			r.followed = append(r.followed, followName(r.gc.deps.Catalog, rec.Follows))
		}
	}
}

// keepReason returns why the removal needs confirmation, as the end of a sentence, or "" if it does not.
func (r *removal) keepReason() string {
	var parts []string
	if len(r.published) > 0 {
		parts = append(parts, "you published it as "+strings.Join(compacted(r.published), ", "))
	}
	if len(r.shared) > 0 {
		parts = append(parts, "you share it as "+strings.Join(compacted(r.shared), ", "))
	}
	lost := ""
	if len(parts) > 0 && len(r.removed) > 0 {
		lost = "; if you remove it, others can no longer get it from this node, and if no other node has it, it is lost"
	}
	if len(r.pinned) > 0 {
		parts = append(parts, "you pinned it")
	} else if len(r.followed) > 0 {
		parts = append(parts, "you follow "+strings.Join(compacted(r.followed), ", "))
	}
	return strings.Join(parts, ", and ") + lost
}
