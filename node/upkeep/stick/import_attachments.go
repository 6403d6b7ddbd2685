package stick

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// isOlder reports whether a stick's date is before a stored one, which may be the result of [after].
func isOlder(date, stored time.Time) bool { return date.Before(stored.Truncate(time.Millisecond)) }

// after returns the earliest time that is at least date, and later than last. Dates of sticks are whole milliseconds, so
// the nanoseconds count the imports that have overruled one.
func after(last, date time.Time) time.Time {
	if date.After(last) {
		return date
	}
	return last.Add(time.Nanosecond)
}

// attach records the attachments of img as if its registry had answered for them, so that cosign and the user's rules
// find them. They then stay and go with the image.
func (im *importing) attach(ctx context.Context, img Image, origin access.Origin) error {
	subjects := im.subjectsOf(ctx, img)
	referrers, tagged := map[digest.Digest][]image.Descriptor{}, map[string]image.Descriptor{}
	for _, a := range img.Attachments {
		if !slices.ContainsFunc(img.Blobs, func(b Blob) bool { return b.Digest == a.Root.Digest && !b.Omitted }) {
			return fmt.Errorf("%w: it lacks %s", api.ErrStickDamaged, a.Root.Digest)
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
	date := img.Checked
	last, isMerge := im.deps.Pulled.Referrers(at).List, im.isForeign
	if last != nil {
		// Of a list from the future and one from the past, nobody knows which is newer.
		now := im.deps.Clock.Now()
		isInDoubt := last.Checked.After(now) && !img.Checked.After(now)
		isLate := isOlder(img.Checked, last.Checked)
		isMerge = isMerge || (isLate && (isInDoubt || im.hasUndatedList(ctx, ref, subject)))
		if isLate && !isMerge {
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
		im.setTag(ref, root, date)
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
			return nil, fmt.Errorf("%w: it lacks %s", api.ErrStickDamaged, d.Digest)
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
	return err != nil || pulled.IsUndatedList(list)
}

// storeList stores an index of referrers as a cached image of repo; see [pulled.ImportedList].
func (im *importing) storeList(
	ctx context.Context, repo string, referrers []image.Descriptor, isUndated bool, origin access.Origin,
) (image.Descriptor, error) {
	d, b := pulled.NewImportedList(referrers, isUndated)
	if err := im.store.Put(ctx, d.Digest, d.Size, bytes.NewReader(b)); err != nil {
		return d, err
	}
	if err := im.deps.Origins.AddUnsynced(d.Digest, origin); err != nil {
		return d, err
	}
	return d, im.deps.Pulled.Add(repo, d)
}
