package stick

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

var errOlder = errors.New("a newer import or answer has set its tag")

// setTag points ref to root, for a stick of that date. Members order answers by their age, and take none from the
// future. So the answer counts as given now if the date would not replace what they have heard.
func (im *importing) setTag(ref upstream.Ref, root image.Descriptor, date time.Time) {
	last, _ := im.deps.Tags.LastImage(ref)
	rec := pulled.TagRecord{Root: root, Checked: date, Dated: date}
	if !date.After(last.Checked) && last.Root.Digest == root.Digest {
		rec.Checked = last.Checked
	}
	if now := im.deps.Clock.Now().UTC(); rec.Checked.After(now) || rec.Checked.Before(last.Checked) {
		rec.Checked = now
	}
	im.deps.Tags.RememberTag(ref, rec)
}

// overrules reports whether the import moves tags whatever their dates are.
func (im *importing) overrules() bool { return im.isForeign || im.req.AllowOlder }

// addUpstream imports an image of another registry, adds the outcome to the result, and returns its error.
func (im *importing) addUpstream(ctx context.Context, img Image) error {
	err := im.importUpstream(ctx, img)
	im.addResult(ctx, img, err)
	if prefix := im.deps.RegistryPrefix; err == nil && prefix != "" {
		im.warn("clients get %s only as %s/%[1]s. To keep its name, export and import it without --network",
			img.name(), strings.Trim(prefix, "/"))
	}
	return err
}

// importUpstream stores and pins an image with its attachments. Its tag moves last, so a failure leaves it as it was.
func (im *importing) importUpstream(ctx context.Context, img Image) error {
	img.Checked = img.Checked.Truncate(time.Millisecond)
	if im.isForeign {
		img.Checked = im.deps.Clock.Now().UTC().Truncate(time.Millisecond)
	}
	last, hasTag := im.deps.Tags.LastImage(img.ref())
	isLate := hasTag && !im.overrules() && isOlder(img.Checked, last.Date())
	keepsTag := isLate && last.Root.Digest != img.Root.Digest
	if keepsTag && last.Date().After(im.deps.Clock.Now()) {
		im.warn("a stick dated %s has set %s. That is in the future, so a clock was or is wrong",
			last.Date().Format(time.DateTime), img.name())
	}
	origin := im.originOf(img)
	err := im.storeBlobs(ctx, img, origin) // also of an older stick, because a newer one may have left them out
	if keepsTag && img.Label == "" {
		if err != nil {
			im.warn("the layers of the older %s were not stored: %v", img.name(), err)
		}
		return errOlder
	}
	if err != nil {
		return err
	}
	if keepsTag {
		img.Tag = "" // it is still needed by its digest
	}
	if err := im.keep(ctx, img, origin); err != nil || img.Tag == "" {
		return err
	}
	if isLate {
		img.Checked = last.Date()
	}
	im.setTag(img.ref(), img.Root, img.Checked)
	if now, _ := im.deps.Tags.Cached(img.ref()); now.Root.Digest != img.Root.Digest {
		return errors.Join(errOlder, im.deps.Pinner.UnpinName(img.name(), img.Root.Digest))
	}
	if !hasTag || last.Root.Digest == img.Root.Digest {
		return nil
	}
	if err := im.deps.Pinner.UnpinName(img.name(), last.Root.Digest); err != nil {
		return err
	}
	old := img.name() + "@" + last.Root.Digest.String()
	staysPinned := im.isNamed[old] || im.deps.Pins.IsPinned(last.Root.Digest)
	if im.isForeign {
		im.warn("%s was %s, and is now the file's image. If that is from elsewhere, import it with --as, and pin %[1]s again",
			img.name(), last.Root.Digest)
	} else if img.Label != "" && !staysPinned {
		im.noteUnpinned(old)
	}
	return nil
}

// keep records the stored img with its attachments, and pins it.
func (im *importing) keep(ctx context.Context, img Image, origin access.Origin) error {
	manifests, platforms := im.platformsOf(ctx, img)
	if len(manifests) == 0 {
		return fmt.Errorf("%w: no platform has all its files", api.ErrStickDamaged)
	}
	for _, d := range append([]image.Descriptor{img.Root}, manifests...) {
		if err := im.deps.Pulled.Add(img.Repo, d); err != nil {
			return err
		}
	}
	if err := im.attach(ctx, img, origin); err != nil {
		return fmt.Errorf("importing its signatures: %w", err)
	}
	if err := im.deps.Origins.Sync(); err != nil {
		return err
	}
	pin := func(name string) error {
		return im.deps.Pinner.PinStored(ctx, name, img.Root.Digest, platformNames(platforms))
	}
	if err := pin(img.line()); err != nil {
		return err
	}
	if img.Label != "" && img.Tag != "" { // the tag is a name of its own, which may move on without the label
		return pin(img.name())
	}
	return nil
}

// originOf returns the origin that decides who may read img inside the site.
func (im *importing) originOf(img Image) access.Origin {
	origin := access.Origin{Source: access.FromRegistry, Scope: access.Intranet, Repository: img.ref().Repository()}
	switch {
	case img.Private:
		origin.Scope = access.NodeLogin
	case img.Unproved || im.isForeign:
		origin.Source = access.FromOldVersion
	}
	return origin
}

// storeBlobs stores the blobs of img with their origin, unless the user has blocked it.
func (im *importing) storeBlobs(ctx context.Context, img Image, origin access.Origin) error {
	if b := im.deps.Pulls.BlockOf(img.Repo, img.Root.Digest); b != nil {
		return b.Refusal(img.name())
	}
	mayRead := func(b Blob) bool { return im.deps.Puller.MayRead(ctx, local, img.ref(), b.Digest) }
	if err := im.copyBlobs(ctx, img, mayRead); err != nil {
		return err
	}
	for _, d := range blobsOf([]Image{img}) {
		if err := im.deps.Origins.AddUnsynced(d.Digest, origin); err != nil {
			return err
		}
	}
	return nil
}
