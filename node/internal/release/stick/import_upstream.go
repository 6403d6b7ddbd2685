package stick

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/mirror"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/upstream"
)

var errOlder = errors.New("a newer import or answer has set its tag")

// The values of the annotation mirror.ImportedList. An undated list comes, in part, from another tool's layout, which
// may lack any attachment.
const (
	datedList   = "dated"
	undatedList = "undated"
)

// after returns the earliest time that is at least date, and later than last. Dates of sticks are whole milliseconds, so
// the nanoseconds count the imports that have overruled one.
func after(last, date time.Time) time.Time {
	if date.After(last) {
		return date
	}
	return last.Add(time.Nanosecond)
}

// addUpstream imports an image of another registry, and adds the outcome to the result.
func (im *importing) addUpstream(ctx context.Context, img Image) {
	err := im.importUpstream(ctx, img)
	r := im.describe(ctx, img, err)
	if errors.Is(err, errOlder) {
		r.Failure, r.Older = Failure{}, true
	}
	if prefix := im.deps.RegistryPrefix; err == nil && prefix != "" {
		im.result.Warnings = append(im.result.Warnings, fmt.Sprintf("clients get %s only as %s/%[1]s. To keep its name, "+
			"export and import it without --network", img.name(), strings.Trim(prefix, "/")))
	}
	im.result.Images = append(im.result.Images, r)
}

// importUpstream stores and pins an image with its attachments. Its tag moves last, so a failure leaves it as it was.
func (im *importing) importUpstream(ctx context.Context, img Image) error {
	ref := img.ref()
	last, hasTag := im.deps.Tags.LastImage(ref)
	isMove := hasTag && last.Root.Digest != img.Root.Digest
	img.Checked = img.Checked.Truncate(time.Millisecond)
	if im.isForeign {
		img.Checked = im.deps.Clock.Now().UTC().Truncate(time.Millisecond)
	}
	isOlder := img.Checked.Before(last.Checked.Truncate(time.Millisecond))
	origin := im.originOf(img)
	err := im.storeBlobs(ctx, img, origin) // also of an older stick, because a newer one may have left them out
	if isMove && isOlder && !im.isForeign && !im.req.AllowOlder {
		if err != nil {
			im.result.Warnings = append(im.result.Warnings, fmt.Sprintf("the layers of the older %s were not stored: %v", img.name(), err))
		}
		return errOlder
	}
	if err != nil {
		return err
	}
	manifests, platforms := im.platformsOf(ctx, img)
	if len(manifests) == 0 {
		return fmt.Errorf("%w: no platform has all its files", errdefs.ErrStickDamaged)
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
	if err := im.pin(ctx, img, platforms); err != nil || img.Tag == "" {
		return err
	}
	im.deps.Tags.RememberTag(ref, pulled.TagRecord{Root: img.Root, Checked: after(last.Checked, img.Checked)})
	if now, _ := im.deps.Tags.Cached(ref); now.Root.Digest != img.Root.Digest {
		return errors.Join(errOlder, im.deps.Pinner.UnpinName(img.name(), img.Root.Digest))
	}
	if !isMove {
		return nil
	}
	if im.isForeign {
		im.result.Warnings = append(im.result.Warnings, fmt.Sprintf("%s was %s, and is now the file's image. If that "+
			"is from elsewhere, import it with --as, and pin %[1]s again", img.name(), last.Root.Digest))
	}
	return im.deps.Pinner.UnpinName(img.name(), last.Root.Digest)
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

func (im *importing) pin(ctx context.Context, img Image, platforms []string) error {
	if platforms == nil {
		platforms = []string{""}
	}
	for _, platform := range platforms {
		if err := im.deps.Pinner.PinStored(ctx, img.name(), img.Root.Digest, platform); err != nil {
			return err
		}
	}
	return nil
}

// attach records the attachments of img as if its registry had answered for them, so that cosign and the user's rules
// find them. They then stay and go with the image.
func (im *importing) attach(ctx context.Context, img Image, origin access.Origin) error {
	subjects := im.subjectsOf(ctx, img)
	referrers, tagged := map[digest.Digest][]image.Descriptor{}, map[string]image.Descriptor{}
	for _, a := range img.Attachments {
		if !slices.ContainsFunc(img.Blobs, func(b Blob) bool { return b.Digest == a.Root.Digest && !b.Omitted }) {
			return fmt.Errorf("%w: it lacks %s", errdefs.ErrStickDamaged, a.Root.Digest)
		}
		doc, err := im.readDocument(ctx, a.Root)
		if err == nil {
			err = im.deps.Pulled.Add(img.Repo, a.Root)
		}
		switch {
		case err != nil:
			return err
		case a.Tag != "":
			tagged[a.Tag] = a.Root
		case doc.Subject != nil:
			d := plain(a.Root)
			d.ArtifactType, d.Annotations = artifactTypeOf(doc), doc.Annotations
			referrers[doc.Subject.Digest], subjects = append(referrers[doc.Subject.Digest], d), append(subjects, a.Root)
		}
	}
	for _, subject := range subjects {
		if err := im.attachTo(ctx, img, subject.Digest, referrers[subject.Digest], tagged, origin); err != nil {
			return err
		}
	}
	return nil
}

// attachTo records what is attached to one manifest, unless a later stick has done so.
func (im *importing) attachTo(
	ctx context.Context, img Image, subject digest.Digest, referrers []image.Descriptor, tagged map[string]image.Descriptor,
	origin access.Origin,
) error {
	ref := img.ref()
	at := access.WithDigest(ref, subject)
	last, isMerge := im.deps.Pulled.Referrers(at).List, im.isForeign
	if last != nil {
		isOlder := img.Checked.Before(last.Checked.Truncate(time.Millisecond))
		isMerge = isMerge || (isOlder && im.hasUndatedList(ctx, ref, subject))
		if isOlder && !isMerge {
			return nil
		}
		img.Checked = after(last.Checked, img.Checked)
	}
	if last != nil && isMerge {
		for _, d := range last.Manifests {
			if !slices.ContainsFunc(referrers, func(other image.Descriptor) bool { return other.Digest == d.Digest }) {
				referrers = append(referrers, d)
			}
		}
	}
	list, err := im.storeList(ctx, img.Repo, referrers, isMerge, origin)
	if err != nil {
		return err
	}
	signatures, absent := slices.Clone(referrers), []string{}
	for _, ending := range besideEndings {
		ref.Tag = image.ReferrersTag(subject) + ending
		root, ok := tagged[ref.Tag]
		if ending == "" {
			root, ok = list, true
		}
		if earlier, isCached := im.deps.Tags.Cached(ref); !ok && isCached && isMerge {
			root, ok = earlier.Root, true
		}
		if !ok {
			absent = append(absent, ref.Tag)
			continue
		}
		im.deps.Tags.RememberTag(ref, pulled.TagRecord{Root: root, Checked: img.Checked})
		if ending == ".sig" {
			signatures = append(signatures, root)
		}
	}
	im.deps.Pulled.UpdateReferrers(at, func(rec *pulled.ReferrersRecord) {
		*rec = pulled.ReferrersRecord{List: &pulled.ReferrerList{Manifests: referrers, Origin: origin.String(), Checked: img.Checked}}
		for _, tag := range absent {
			rec.SetAbsent(tag, img.Checked, true)
		}
	})
	read := func(d image.Descriptor, limit int64) ([]byte, error) {
		if !im.deps.Puller.MayRead(ctx, local, at, d.Digest) {
			return nil, fmt.Errorf("%w: it lacks %s", errdefs.ErrStickDamaged, d.Digest)
		}
		return im.deps.Content.ReadBlob(d.Digest, limit)
	}
	return im.deps.Signatures.Import(at, img.Checked, signatures, read)
}

func (im *importing) hasUndatedList(ctx context.Context, ref upstream.Ref, subject digest.Digest) bool {
	ref.Tag = image.ReferrersTag(subject)
	rec, isCached := im.deps.Tags.Cached(ref)
	if !isCached {
		return true // the image was removed, and its attachments with it
	}
	list, err := im.readDocument(ctx, rec.Root)
	return err != nil || list.Annotations[mirror.ImportedList] == undatedList
}

// storeList stores an index of referrers as a cached image of repo; see [mirror.ImportedList].
func (im *importing) storeList(
	ctx context.Context, repo string, referrers []image.Descriptor, isUndated bool, origin access.Origin,
) (image.Descriptor, error) {
	index := ocispec.Index{MediaType: ocispec.MediaTypeImageIndex, Manifests: append([]image.Descriptor{}, referrers...)}
	index.SchemaVersion, index.Annotations = 2, map[string]string{mirror.ImportedList: datedList}
	if isUndated {
		index.Annotations[mirror.ImportedList] = undatedList
	}
	b, err := json.Marshal(index)
	if err != nil {
		return image.Descriptor{}, err
	}
	d := image.Descriptor{MediaType: index.MediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	if err := im.store.Put(ctx, d.Digest, d.Size, bytes.NewReader(b)); err != nil {
		return d, err
	}
	if err := im.deps.Origins.AddUnsynced(d.Digest, origin); err != nil {
		return d, err
	}
	return d, im.deps.Pulled.Add(repo, d)
}
