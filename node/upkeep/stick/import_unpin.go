package stick

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// unpinReplaced ends the pins that earlier sticks have made under the tags of c, except the tags in isIncomplete.
//
// A pin by TAG@DIGEST may belong to another application, and the site cannot download its image again. So it ends only
// if c replaces that digest, and no other stick has brought it. A pin by the tag alone ends when the tag moves, which
// importUpstream handles for other registries. A release stays pinned while any tag points to it, because its pin may
// have only one of those names.
func (im *importing) unpinReplaced(ctx context.Context, c Contents, isIncomplete map[string]bool) error {
	im.unpinning.Lock()
	defer im.unpinning.Unlock()
	successors := map[string]Image{} // by tagName
	holders := im.loadHolders()
	isReplaced := map[string]bool{} // by TAG@DIGEST
	for _, img := range c.Images {
		tag := img.tagName()
		isLatest := !img.isRelease() || (im.isCurrent(ctx, img) && !im.deps.Syncer.FileDate(img.Author).After(c.Written))
		if tag != "" && isLatest && !isIncomplete[tag] {
			successors[tag] = img
		}
	}
	for _, img := range c.Images {
		if _, hasSuccessor := successors[img.tagName()]; !hasSuccessor {
			continue
		}
		for _, d := range img.Replaces {
			line := img.tagName() + "@" + d.String()
			wasHeld := holders.remove(line, img.Since)
			isReplaced[line] = isReplaced[line] || wasHeld
		}
	}
	for _, img := range c.Images {
		if img.Label != "" {
			holders.add(img.line(), c.identity())
		}
	}
	unpinned, err := im.deps.Pinner.UnpinNames(func(name string, root digest.Digest, isOnly bool) bool {
		tag, _, isLabel := strings.Cut(name, "@")
		img, hasSuccessor := successors[tag]
		isMovedRelease := !isLabel && img.isRelease() && !im.isNamed[tag+"@"+root.String()]
		isOutdated := (isReplaced[name] && len(holders[name]) == 0) || isMovedRelease
		if !hasSuccessor || !isOutdated {
			return false
		}
		if img.isRelease() {
			return !isOnly || !im.hasCurrentTag(ctx, img, root)
		}
		ref := img.ref()
		ref.Tag = image.ReferrersTag(root)
		imported, _ := im.deps.Tags.Cached(ref)
		return im.req.AllowOlder || !isOlder(img.Checked, imported.Date())
	})
	for _, pin := range unpinned {
		im.noteUnpinned(pin)
	}
	return errors.Join(err, im.saveHolders(holders))
}

// hasCurrentTag reports whether a valid tag in the repository of the release img points to root.
func (im *importing) hasCurrentTag(ctx context.Context, img Image, root digest.Digest) bool {
	t, err := im.deps.Catalog.ParseTarget(string(img.Author) + "/" + img.Repo + "@" + root.String())
	if err != nil {
		return false
	}
	releases, _ := im.deps.Catalog.Releases(ctx, t) // without a log, none does
	return slices.ContainsFunc(releases, func(r authorlog.Release) bool { return r.IsCurrent && r.Revoked == "" })
}

// noteUnpinned tells the user of an image, given as NAME:TAG@DIGEST, that another application may still need.
func (im *importing) noteUnpinned(name string) {
	im.warn("%s is no longer pinned, because the stick has replaced it. Pin that digest if you still need it", name)
}
