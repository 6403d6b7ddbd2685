package signatures

import (
	"context"
	"errors"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// maxResponseAge is how long after the start of a search its responses count as current.
const maxResponseAge = time.Minute

// Responses returns what the registry has just sent in a complete search for the signatures of image ref. It returns no
// older responses, because the registry may have refused them since.
func (s *Finder) Responses(ref upstream.Ref) (_ pulled.SignatureResponses, ok bool) {
	ref, err := upstream.ParseRef(ref.Repository() + "@" + ref.Digest.String())
	if err != nil {
		return pulled.SignatureResponses{}, false
	}
	r := s.loadRecord(ref).Responses
	if r == nil || s.deps.Clock.Now().Sub(r.Checked).Abs() > s.pullConfig.Fresh+maxResponseAge {
		return pulled.SignatureResponses{}, false
	}
	return *r, true
}

// noteReferrers records a page of the referrers API, or its error.
func (s *signatureSearch) noteReferrers(page []image.Descriptor, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.responses.Referrers = nil
		s.responses.MayHideContent = s.responses.MayHideContent || response.Of(err).FromMirror
		return
	}
	if s.responses.Referrers == nil {
		s.responses.Referrers = []image.Descriptor{}
	}
	s.responses.Referrers = append(s.responses.Referrers, page...)
}

// noteTag records that a tag has the digest d, or the error of its request.
func (s *signatureSearch) noteTag(tag string, d digest.Digest, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err == nil:
		s.responses.Tags[tag] = d
	case errors.Is(err, api.ErrRegistryNotFound):
		s.responses.Tags[tag] = ""
		s.responses.MayHideContent = s.responses.MayHideContent || response.Of(err).FromMirror
	}
}

// noteManifest records the response to a request for the manifest or index ref.
func (s *signatureSearch) noteManifest(ref upstream.Ref, d image.Descriptor, b []byte, err error) {
	if ref.Digest == "" {
		s.noteTag(ref.Tag, d.Digest, err)
	}
	if err != nil {
		return
	}
	if _, err := image.Parse(d.MediaType, b); err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.responses.Blobs[d.Digest] = pulled.SignatureBlob{MediaType: d.MediaType, Data: b}
	}
}

// noteBlob records the payload or bundle d, unless b is nil.
func (s *signatureSearch) noteBlob(d digest.Digest, b []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isKnown := s.responses.Blobs[d]; b != nil && !isKnown {
		s.responses.Blobs[d] = pulled.SignatureBlob{Data: b}
	}
}

// completeResponses returns the responses of a search that began at the given time, with their origin. It adds the
// manifests and payloads that the search has not downloaded again. The caller holds mu.
func (s *signatureSearch) completeResponses(ctx context.Context, at time.Time) *pulled.SignatureResponses {
	r, sent := s.responses, s.trace.Sent()
	r.Checked = at
	r.FromMirror = sent&login.ViaPassedOnMirror != 0
	r.Unverified = sent&login.ViaUnverified != 0
	if sent&login.ViaOtherHost != 0 {
		r.Alias = s.finder.deps.Registries.Alias(s.ref)
	}
	r.Origin = access.OriginOf(ctx, s.finder.deps.Registries, s.ref, sent).String()
	for d, blob := range r.Blobs {
		blob.Origin = r.Origin
		r.Blobs[d] = blob
	}
	if s.last.Responses == nil {
		return &r
	}
	carryOver := func(d digest.Digest) {
		_, isDownloaded := r.Blobs[d]
		if blob, ok := s.last.Responses.Blobs[d]; ok && !isDownloaded {
			r.Blobs[d] = blob
		}
	}
	for d := range s.found.ByManifest {
		carryOver(d)
		if doc, err := image.Parse(r.Blobs[d].MediaType, r.Blobs[d].Data); err == nil {
			for _, layer := range doc.Layers {
				carryOver(layer.Digest)
			}
		}
	}
	return &r
}
