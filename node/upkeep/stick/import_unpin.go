package stick

import (
	"context"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
)

// unpinReplaced ends the pins that earlier sticks have made under the tags of c, unless c names those images under the
// same tag. It leaves out the tags in isIncomplete. The image that another registry's tag points to is unpinned only
// when that tag moves.
func (im *importing) unpinReplaced(ctx context.Context, c Contents, isIncomplete map[string]bool) error {
	replacements := map[string]Image{}
	for _, img := range c.Images {
		tag := img.tagName()
		isLatest := !img.isRelease() || (im.isCurrent(ctx, img) && !im.deps.Syncer.FileDate(img.Author).After(c.Written))
		if tag != "" && isLatest && !isIncomplete[tag] {
			replacements[tag] = img
		}
	}
	unpinned, err := im.deps.Pinner.UnpinNames(func(name string, root digest.Digest) bool {
		tag, _, isLabel := strings.Cut(name, "@")
		img, isReplaced := replacements[tag]
		if !isReplaced || im.isNamed[tag+"@"+root.String()] {
			return false
		}
		if img.isRelease() {
			return true
		}
		ref := img.ref()
		ref.Tag = image.ReferrersTag(root)
		imported, _ := im.deps.Tags.Cached(ref)
		return isLabel && (im.req.AllowOlder || !isOlder(img.Checked, imported.Date()))
	})
	for _, pin := range unpinned {
		im.noteUnpinned(pin)
	}
	return err
}

// noteUnpinned tells the user of an image, given as NAME:TAG@DIGEST, that another application may still need.
func (im *importing) noteUnpinned(name string) {
	im.warn("%s is no longer pinned, because the stick has replaced it. Pin that digest if you still need it", name)
}
