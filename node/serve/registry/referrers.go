package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
)

// Referrers publishes the OCI referrers of images, such as signatures, SBOMs and attestations.
type Referrers interface {
	// PublishReferrers releases the referrers that were pushed to a repository of this node's author, if their subject
	// is released, or if cosign has pushed them to a repository that publishes on push. See
	// [publish.Publisher.PublishReferrers].
	PublishReferrers(ctx context.Context, name string, subject digest.Digest) error
}

// Limits for one page of referrers (CVE-2023-33957).
const (
	maxReferrers      = 256
	maxReferrersBytes = image.MaxManifest
)

// referrersIndex is the response body of the referrers API. Manifests is never null.
type referrersIndex struct {
	SchemaVersion int                `json:"schemaVersion"`
	MediaType     string             `json:"mediaType"`
	Manifests     []image.Descriptor `json:"manifests"`
}

// listReferrers handles the referrers API. It merges pushed referrers with those that the author released or the
// upstream registry lists. The subject need not be stored, and a subject without referrers gets an empty list. If no
// source is available it responds 404, so that clients fall back to the tag image.ReferrersTag.
func (r *Registry) listReferrers(x *requestState) error {
	subject, err := parseDigest(x.last)
	if err != nil {
		return err
	}
	q := x.req.URL.Query()
	p, err := parsePage(q, maxReferrers)
	if err != nil {
		return err
	}
	filter := q.Get("artifactType")
	list, more := []image.Descriptor{}, false
	if x.repo.writable() {
		if list, more, err = r.pushedReferrers(x, subject, p, filter); err != nil {
			return err
		}
	}
	if x.repo.owner != ownLocal {
		others, err := r.otherReferrers(x, subject, filter)
		if err != nil {
			return err
		}
		list, more = mergePage(p, list, more, others)
	}
	if filter != "" {
		x.w.Header().Set("OCI-Filters-Applied", "artifactType")
	}
	if len(list) > 0 {
		link(x, p, []string{list[len(list)-1].Digest.String()}, more)
	}
	return writeJSON(x, ocispec.MediaTypeImageIndex, referrersIndex{SchemaVersion: 2, MediaType: ocispec.MediaTypeImageIndex, Manifests: list})
}

// pushedReferrers returns a page of subject's pushed referrers, sorted by digest, and reports whether more follow. A
// non-empty filter selects one artifact type.
func (r *Registry) pushedReferrers(x *requestState, subject digest.Digest, p page, filter string) ([]image.Descriptor, bool, error) {
	all, more, err := r.repositories.referrers(x.repo.name, subject, p.last, p.n, filter)
	if err != nil {
		return nil, false, err
	}
	list, last, err := r.describe(x, all)
	if last != "" {
		more = more || last != all[len(all)-1].digest
	}
	return list, more, err
}

// otherReferrers returns the referrers of subject that an author has published or an upstream registry lists, without
// those that were deleted from this registry. A non-empty filter is the artifact type to ask for.
func (r *Registry) otherReferrers(x *requestState, subject digest.Digest, filter string) ([]image.Descriptor, error) {
	mine := x.repo.owner == ownMine
	x.w.clearDeadlines()
	got, err := r.Requesters.Referrers(x.req.Context(), x.who, mirror.ReferrersRequest{
		Name: x.repo.name, Subject: subject, ArtifactType: filter, Client: x.req.UserAgent(), Peek: x.req.Method != http.MethodGet,
	})
	switch {
	case mine && errors.Is(err, api.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("asking for the referrers of %s: %w", subject, err)
	case mine:
		return r.repositories.remaining(x.repo.name, got.Manifests)
	}
	x.warnOfOldAnswer(got.Old)
	return got.Manifests, nil
}

// mergePage returns page p of an image's referrers, and reports whether more pages follow. pushed is that page of the
// referrers pushed to this registry, and more says whether further pushed ones exist. others holds all published or
// upstream referrers. The result is sorted by digest, unless the whole list fits on one page.
func mergePage(p page, pushed []image.Descriptor, more bool, others []image.Descriptor) ([]image.Descriptor, bool) {
	known := map[digest.Digest]bool{}
	for _, d := range pushed {
		known[d.Digest] = true
	}
	list := pushed
	for _, d := range others {
		if !known[d.Digest] {
			known[d.Digest] = true
			list = append(list, d)
		}
	}
	if p.last == "" && !more && len(list) <= p.n {
		return list, false
	}
	end := digest.Digest("~") // sorts after all digests
	if more && len(pushed) > 0 {
		end = pushed[len(pushed)-1].Digest
	}
	list = slices.DeleteFunc(list, func(d image.Descriptor) bool { return d.Digest.String() <= p.last || d.Digest > end })
	slices.SortFunc(list, func(a, b image.Descriptor) int { return cmp.Compare(a.Digest, b.Digest) })
	if len(list) > p.n {
		return list[:p.n], true
	}
	return list, more
}

// describe returns the descriptors of the manifests, with their annotations, up to maxReferrersBytes. last is the last
// digest included.
func (r *Registry) describe(x *requestState, all []manifestInfo) (list []image.Descriptor, last digest.Digest, err error) {
	list = []image.Descriptor{}
	room := int64(maxReferrersBytes)
	for _, m := range all {
		if room -= m.Size; room < 0 && last != "" {
			return list, last, nil
		}
		d, err := r.describeOne(x, m)
		if errors.Is(err, api.ErrNoBlob) {
			continue // deleted from the disk by hand
		}
		if err != nil {
			return nil, "", err
		}
		list = append(list, d)
		last = m.digest
	}
	return list, last, nil
}

func (r *Registry) describeOne(x *requestState, m manifestInfo) (image.Descriptor, error) {
	if err := r.documents.Acquire(x.req.Context(), m.Size); err != nil {
		return image.Descriptor{}, errors.Join(errClient, err)
	}
	defer r.documents.Release(m.Size)
	return describeManifest(r.Blobs, m)
}
