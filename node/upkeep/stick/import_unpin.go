package stick

import (
	"context"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
)

// unpinReplaced ends the pins that earlier sticks have made under the tags of c, except the tags in isIncomplete.
//
// A pin by TAG@DIGEST may belong to another application, and the site cannot download its image again. So it ends only
// if c replaces that digest. A pin by the tag alone ends when the tag moves, which importUpstream handles for other
// registries. A release stays pinned while any tag points to it, because its pin may have only one of those names.
func (im *importing) unpinReplaced(ctx context.Context, c Contents, isIncomplete map[string]bool) error {
	successors := map[string]Image{} // by tagName
	isReplaced := map[string]bool{}  // by TAG@DIGEST
	for _, img := range c.Images {
		tag := img.tagName()
		isLatest := !img.isRelease() || (im.isCurrent(ctx, img) && !im.deps.Syncer.FileDate(img.Author).After(c.Written))
		if tag != "" && isLatest && !isIncomplete[tag] {
			successors[tag] = img
		}
		for _, d := range img.Replaces {
			isReplaced[tag+"@"+d.String()] = true
		}
	}
	for _, img := range c.Images {
		delete(isReplaced, img.line())
	}
	unpinned, err := im.deps.Pinner.UnpinNames(func(name string, root digest.Digest, isOnly bool) bool {
		tag, _, isLabel := strings.Cut(name, "@")
		img, hasSuccessor := successors[tag]
		isMovedRelease := !isLabel && img.isRelease() && !im.isNamed[tag+"@"+root.String()]
		isOutdated := isReplaced[name] || isMovedRelease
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
	return err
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
