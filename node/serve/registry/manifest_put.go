package registry

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/query/views"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// maxTags limits the ?tag= parameters in one manifest push.
const maxTags = 100

// putManifest handles the push of a manifest or index, by tag, or by digest with optional ?tag= parameters.
func (r *Registry) putManifest(x *requestState) error {
	ref, err := parseReference(x.last)
	if err != nil {
		return err
	}
	tags, err := tagsToPut(x, ref)
	if err != nil {
		return err
	}
	b, release, err := r.readManifest(x)
	if err != nil {
		return err
	}
	defer release()
	d, err := digestOf(b, ref.digest)
	if err != nil {
		return err
	}
	doc, err := image.Parse(declaredType(x.req), b)
	if err != nil {
		return err
	}
	ctx := x.req.Context()
	p := push{name: x.repo.name, mine: x.repo.owner == ownMine, digest: d, size: int64(len(b)), document: doc, tags: tags}
	p.awaited = r.awaits(x.repo)
	p.isGateway = x.repo.isGateway
	p.byCosign = isCosign(x.req)
	var warning string
	if p.mine {
		if p.overrides, err = r.overridesOf(ctx, p); err != nil {
			return err
		}
		warning, p.refusal = r.checkPublish(ctx, p)
	}
	// Another client that pushes what it has read is restoring a copy, and not editing.
	if read, ok := r.tagReads.Get(tagClientOf(x, ref.tag)); ok && (p.byCosign || read.digest != d) {
		p.read = read.digest
	}
	lease := r.Blobs.NewLease().Add(d)
	defer lease.Release() // protects the blobs until the repository references them
	for _, blob := range references(doc) {
		lease.Add(blob.Digest)
	}
	if p.adopted, err = r.adopt(x, doc); err != nil {
		return err
	}
	if err := r.checkLimits(p); err != nil {
		return err
	}
	if err := r.syncReferences(doc); err != nil {
		return err
	}
	if err := r.Blobs.Put(ctx, d, p.size, bytes.NewReader(b)); err != nil {
		return err
	}
	if err := r.checkSupplied(x, p); err != nil {
		return err
	}
	if err := r.refuseDisguisedDeletion(x, p); err != nil {
		return err
	}
	if p.mine { // after the manifest is stored, because the error may advise publishing it
		if err := r.refuseRevoked(x, p); err != nil {
			return err
		}
	}
	if p.awaited && doc.Subject != nil && len(tags) == 0 {
		_, isKnown, _, err := r.repositories.manifest(p.name, reference{digest: d})
		p.isNew = err == nil && !isKnown
	}
	queued, replaced, err := r.repositories.put(p)
	if err != nil {
		return err
	}
	r.tagReads.Delete(tagClientOf(x, ref.tag))
	if queued {
		r.wake()
		r.warnOfAudience(x.w, p.name, warning)
	}
	if queued && p.awaited {
		if isPublished, err := r.awaitPublish(x, p, replaced); !isPublished {
			return err
		}
	}
	r.observePush(x, p)
	r.writePushResponse(x, ref, p)
	return nil
}

// checkPublish returns why p must not be published, or else a warning, which may be "". Both matter only if its
// repository publishes on push. A queued push is answered before its first attempt, so this is its only way to fail.
func (r *Registry) checkPublish(ctx context.Context, p push) (warning string, refusal error) {
	if refusal := r.publishRefusal(p.name); refusal != nil {
		return "", refusal
	}
	warning, refusal = r.checkAudience(ctx, p.name)
	if refusal != nil {
		return "", refusal
	}
	return warning, r.Releases.CheckRelease(ctx, p.name, p.digest)
}

// syncReferences makes the blobs that doc references durable. It fails if one is missing.
func (r *Registry) syncReferences(doc *image.Document) error {
	for _, d := range references(doc) {
		if image.IsForeign(d.MediaType) {
			continue
		}
		_, err := r.Blobs.Stat(d.Digest)
		if err == nil {
			err = r.Blobs.Sync(d.Digest) // a pull may have replaced a lost file
		}
		if errors.Is(err, api.ErrNoBlob) {
			return notPushed(d.Digest)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// adopt finds the blobs that the manifest doc references and that were never pushed to the repository, but are part of
// an image that this author published under its name. Clients skip uploading such blobs, so it downloads missing ones.
// It returns their sizes by digest, so that the push can add them to the repository.
func (r *Registry) adopt(x *requestState, doc *image.Document) (map[digest.Digest]int64, error) {
	if x.repo.owner != ownMine {
		return nil, nil
	}
	found := map[digest.Digest]int64{}
	for _, d := range references(doc) {
		_, ok, gone, err := r.repositories.linked(x.repo.name, d.Digest)
		if err != nil {
			return nil, err
		}
		if ok || gone || image.IsForeign(d.MediaType) {
			continue
		}
		if len(doc.Manifests) > 0 {
			_, _, _ = r.findManifest(x, reference{digest: d.Digest}) // fetches a released one; the open fails too
		}
		c, err := r.openPulled(x, d.Digest)
		if err != nil {
			continue // not part of a release
		}
		if found[d.Digest] = c.Size(); transfers.CompleteFile(c) == nil {
			x.w.clearDeadlines()
			err = transfers.AwaitContent(c, func(int64) {})
		}
		if err = errors.Join(err, c.Close()); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// writePushResponse sends the 201 response for a pushed manifest.
func (r *Registry) writePushResponse(x *requestState, ref reference, p push) {
	h := x.w.Header()
	h.Set("Location", "/v2/"+x.repo.requested+"/manifests/"+p.digest.String())
	setDigest(h, p.digest)
	if p.document.Subject != nil {
		h.Set("OCI-Subject", p.document.Subject.Digest.String())
	}
	if ref.tag == "" {
		for _, tag := range p.tags {
			h.Add("OCI-Tag", tag)
		}
	}
	writeCreated(x)
}

// observePush emits one push event per tag, or a single event for an untagged manifest.
func (r *Registry) observePush(x *requestState, p push) {
	e := event{action: views.ActionPush, mediaType: p.document.MediaType, digest: p.digest, size: p.size, references: references(p.document)}
	if len(p.tags) == 0 {
		r.observe(x, e)
	}
	for _, tag := range p.tags {
		e.tag = tag
		r.observe(x, e)
	}
}

// writeCreated sends 201 Created with an empty body.
func writeCreated(x *requestState) {
	x.w.Header().Set("Content-Length", "0")
	x.w.WriteHeader(http.StatusCreated)
}

// tagsToPut returns the validated tags that a manifest push sets.
func tagsToPut(x *requestState, ref reference) ([]string, error) {
	if ref.tag != "" {
		return []string{ref.tag}, nil
	}
	tags := x.req.URL.Query()["tag"]
	if len(tags) > maxTags {
		return nil, newError(http.StatusRequestURITooLong, "TAG_INVALID", fmt.Sprintf("more than %d tags at once", maxTags))
	}
	for _, tag := range tags {
		if err := checkTag(tag); err != nil {
			return nil, err
		}
	}
	return tags, nil
}

// readManifest waits for space in the manifest memory budget, and reads the request body. Call release to return the
// space.
func (r *Registry) readManifest(x *requestState) (b []byte, release func(), err error) {
	size := x.req.ContentLength
	if size > image.MaxManifest {
		return nil, nil, tooLarge()
	}
	if size < 0 {
		size = image.MaxManifest
	}
	if err := r.documents.Acquire(x.req.Context(), size); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errClient, err)
	}
	release = func() { r.documents.Release(size) }
	if b, err = io.ReadAll(io.LimitReader(r.body(x), image.MaxManifest+1)); err == nil && len(b) > image.MaxManifest {
		err = tooLarge()
	}
	if err != nil {
		release()
		return nil, nil, err
	}
	return b, release, nil
}

func tooLarge() *Error {
	return newError(http.StatusRequestEntityTooLarge, "SIZE_INVALID", fmt.Sprintf("a manifest has at most %d bytes", image.MaxManifest))
}

// digestOf returns the digest of b. It fails if want is set and does not match.
func digestOf(b []byte, want digest.Digest) (digest.Digest, error) {
	if want == "" {
		return digest.FromBytes(b), nil
	}
	if got := want.Algorithm().FromBytes(b); got != want {
		return "", badDigest("the manifest is " + got.String())
	}
	return want, nil
}

// declaredType returns the request's Content-Type without parameters.
func declaredType(req *http.Request) string {
	text := req.Header.Get("Content-Type")
	if t, _, err := mime.ParseMediaType(text); err == nil {
		return t
	}
	return text
}
