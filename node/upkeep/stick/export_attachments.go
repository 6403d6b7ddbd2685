package stick

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// addAttachments downloads and lists the referrers and cosign's tags of img, and those of its attachments.
func (e *export) addAttachments(ctx context.Context, img *Image) error {
	subjects := e.subjectsOf(ctx, *img)
	for i := 0; i < len(subjects); i++ {
		found, err := e.attachmentsOf(ctx, img.ref(), subjects[i].Digest)
		if err != nil {
			return err
		}
		for _, a := range found {
			if slices.ContainsFunc(img.Attachments, a.equals) {
				continue
			}
			if len(img.Attachments) == maxAttachments {
				return fmt.Errorf("%w: it has more than %d", image.ErrTooLarge, maxAttachments)
			}
			if err := e.download(ctx, img, a.Root); isAbsent(err) { // a registry may have deleted its blobs
				continue
			} else if err != nil {
				return err
			}
			img.Attachments = append(img.Attachments, a)
			if a.Tag == "" {
				subjects = append(subjects, a.Root)
			}
		}
	}
	return nil
}

func (a Attachment) equals(b Attachment) bool {
	return a.Tag == b.Tag && a.Root.Digest == b.Root.Digest
}

// attachmentsOf asks a repository what is attached to one manifest.
func (e *export) attachmentsOf(ctx context.Context, ref upstream.Ref, subject digest.Digest) (found []Attachment, _ error) {
	list, err := e.deps.Puller.Referrers(ctx, local, mirror.ReferrersRequest{Name: ref.Name(), Subject: subject, Peek: true})
	if err != nil && !isAbsent(err) {
		return nil, err
	}
	hasAPI, referrers := err == nil, list.Manifests
	for _, ending := range besideEndings {
		if ending == "" && hasAPI {
			continue
		}
		ref.Tag = image.ReferrersTag(subject) + ending
		got, err := e.resolve(ctx, ref)
		switch {
		case isAbsent(err):
		case err != nil:
			return nil, err
		case got.Root.Digest == subject: // its platforms need not be downloaded to see that they are no referrers
		case ending == "":
			referrers = e.deps.Pulled.ListedBy(got.Root)
		default:
			found = append(found, Attachment{Root: plain(got.Root), Tag: ref.Tag})
		}
	}
	for _, d := range referrers {
		isReferrer, err := e.refersTo(ctx, ref, d, subject)
		if err != nil {
			return nil, err
		}
		if isReferrer {
			found = append(found, Attachment{Root: plain(d)})
		}
	}
	return found, nil
}

// refersTo reports whether d, in ref's repository, names subject as its subject. A list alone does not show that,
// because cosign copy and GitLab let the tag sha256-DIGEST name the image itself.
func (e *export) refersTo(ctx context.Context, ref upstream.Ref, d image.Descriptor, subject digest.Digest) (bool, error) {
	if !pulled.IsDocument(d) {
		return false, nil
	}
	got, err := e.resolve(ctx, access.WithDigest(ref, d.Digest))
	if isAbsent(err) { // a list may name deleted manifests
		return false, nil
	}
	if err != nil {
		return false, err
	}
	doc, err := e.readDocument(ctx, got.Root)
	return err == nil && doc.Subject != nil && doc.Subject.Digest == subject, err
}

// isAbsent reports whether a registry lacks what was asked for. Some answer that with a refusal.
func isAbsent(err error) bool {
	return api.IsNotFound(err) || errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, api.ErrRegistryDenied)
}
