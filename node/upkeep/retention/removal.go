package retention

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Remove deletes an image and stops seeding it. Files that are still in use stay. After a crash, the same request or a
// collection finishes the work.
func (gc *Collector) Remove(ctx context.Context, req api.RemoveRequest) (api.RemovedImage, error) {
	result := gc.removeBatch(ctx, []api.RemoveRequest{req})[0]
	if result.err != nil {
		return api.RemovedImage{}, result.err
	}
	return result.image, nil
}

// RemoveAll is like a call of Remove for each of req.Images in turn, and returns the two results of each. It stops
// after the first image that needs confirmation, or when ctx is done.
func (gc *Collector) RemoveAll(ctx context.Context, req api.RemoveAllRequest) (images []api.RemovedImage, errs []error) {
	var all []api.RemoveRequest
	for _, name := range req.Images {
		all = append(all, api.RemoveRequest{Image: name, Yes: req.Yes})
	}
	for len(images) < len(all) {
		for _, result := range gc.removeBatch(ctx, all[len(images):]) {
			images, errs = append(images, result.image), append(errs, result.err)
		}
		if errors.Is(errs[len(errs)-1], api.ErrKept) || ctx.Err() != nil {
			break
		}
	}
	return images, errs
}

// deleteRecords removes the image, but not its files. It unshares and unpins the image first, so that nothing fetches
// it again meanwhile. text is what the user called the image.
func (r *removal) deleteRecords(ctx context.Context, text string) error {
	steps := []func(context.Context) error{r.unshare, r.recordRemoved, r.unpin, r.stopSeeding, r.unpin, r.untag}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	roots := r.removedRoots()
	for _, p := range r.attachments {
		roots = append(roots, p.root)
	}
	r.gc.endUses(r.gc.usesOf(text, roots...))
	return nil
}

func (r *removal) unshare(ctx context.Context) error {
	for _, name := range compacted(r.shared) {
		if err := r.gc.deps.Sharer.Unshare(ctx, name); err != nil && !errors.Is(err, api.ErrNotFound) {
			return err
		}
	}
	return nil
}

// recordRemoved records that the user removed the image. It must run before unpin: otherwise the sync of a followed
// repository could find the pin missing and fetch the image again.
func (r *removal) recordRemoved(context.Context) error {
	for _, rec := range r.removed {
		if err := r.gc.deps.LocalImages.MarkRemoved(rec.Infohash); err != nil {
			return err
		}
	}
	return nil
}

// unpin removes the image's pins. A removal calls it twice, because the sync of a followed repository may be pinning
// the image concurrently.
func (r *removal) unpin(context.Context) error {
	r.findPins()
	for _, root := range r.pinned {
		if err := r.gc.deps.Pinner.dropPin(root); err != nil {
			return err
		}
	}
	return r.unpinNames()
}

// unpinNames removes the names that an image loses from its pin, if the image stays. A pin keeps its last name,
// because the removal of one name asks for no confirmation.
func (r *removal) unpinNames() error {
	pins := &r.gc.deps.PinState.Pins
	for _, name := range r.names {
		s, _ := r.gc.deps.Pinner.parseSelector(name) // a name that does not parse selects nothing
		rec, _ := pins.pin(r.digest)
		names := s.named(rec)
		if len(names) == 0 || len(names) == len(rec.names) {
			continue
		}
		if err := r.gc.deps.Pinner.dropNames(r.digest, names...); err != nil {
			return err
		}
	}
	return nil
}

// stopSeeding unregisters the image and deletes its records.
func (r *removal) stopSeeding(ctx context.Context) error {
	for _, rec := range r.removed {
		ih, err := metainfo.ParseInfohash(rec.Infohash)
		if err == nil {
			err = r.gc.deps.Seeder.Unregister(ctx, ih)
		}
		if err == nil {
			err = r.gc.deps.Store.DeleteHeld(rec.Infohash) // also covers incomplete images
		}
		if err != nil {
			return err
		}
		r.gc.deps.Pinner.ForgetReplica(ih)
		r.gc.deps.Donor.Forget(ih)
	}
	for _, root := range r.removedRoots() {
		r.gc.deps.LocalImages.DeleteAccessTime(root)
	}
	return r.gc.deps.LocalImages.RemoveNames(r.seederNames...)
}

// untag deletes the cached upstream tags that are being removed, so that the next pull resolves them again. It also
// deletes the records of images that have no other tag.
func (r *removal) untag(context.Context) error {
	if len(r.pulled) == 0 {
		return nil
	}
	err := kv.MakeRoom(r.gc.deps.Upstream, func(tx kv.Txn) error {
		var errs []error
		for _, p := range r.untagged() {
			for _, tag := range p.tags {
				errs = append(errs, tx.Delete(pulled.TagKey+tag))
			}
			if len(p.otherTags) == 0 {
				errs = append(errs, pulled.DeleteImageRecord(tx, p.name, p.root))
			}
		}
		return errors.Join(errs...)
	})
	if err != nil {
		return fmt.Errorf("forgetting an image of another registry: %w", err)
	}
	for _, p := range r.untagged() {
		r.gc.deps.Pulled.Forget(p.name, p.root)
	}
	return nil
}

// describe builds the result that the user sees: the removed names, the remaining names, and notes on side effects.
// has is the set of files still in use after the removal.
func (r *removal) describe(has *liveSet) api.RemovedImage {
	out := api.RemovedImage{Ref: r.names[0], Digest: r.digest.String(), Left: r.otherNames}
	if slices.Contains(r.names, r.name) {
		out.Ref = r.name
	}
	out.Names = slices.DeleteFunc(compacted(r.names), func(name string) bool { return name == out.Ref })
	if has.registry[r.digest] && len(r.otherNames) == 0 {
		out.Notes = append(out.Notes,
			"Its files stay, because it was also pushed to the local registry. "+
				"dockchain repo rm REPOSITORY removes that.")
	}
	for _, name := range compacted(r.followed) {
		if isPattern(name) {
			name = "'" + name + "'" // for the shell
		}
		out.Notes = append(out.Notes,
			"You follow "+name+", so the node fetches its next release. To stop that: dockchain unpin "+name)
	}
	return out
}

// namesOf returns the names under which a seeded image is listed.
func (gc *Collector) namesOf(ctx context.Context, rec store.Held) (names []string) {
	releases := gc.releasesOf(ctx, rec.Infohash)
	hasTag := slices.ContainsFunc(releases, func(r authorlog.Release) bool { return r.IsCurrent })
	for _, rel := range releases {
		// List a tag that has moved to another image only if this image has no current tag.
		if rel.IsCurrent || !hasTag {
			names = append(names, gc.deps.Catalog.RefOf(rel.Author, rel.Repo, rel.Tag))
		}
	}
	if len(names) > 0 {
		return names
	}
	sharers, _, _ := gc.deps.Shares.Of(rec.Infohash) // on error, fall back to the digest
	for _, s := range sharers {
		names = append(names, s.Name())
	}
	if len(names) == 0 {
		names = append(names, rec.Root.Digest.String())
	}
	return names
}

func compacted(names []string) []string {
	names = slices.Clone(names)
	slices.Sort(names)
	return slices.Compact(names)
}
