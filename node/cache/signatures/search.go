package signatures

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// maxSignatureBytes limits the total size of one image's signature data, in bytes.
const maxSignatureBytes = 32 << 20

var errSignaturesTooLarge = fmt.Errorf("%w: the signatures of an image have more than %d bytes", api.ErrUpstream, maxSignatureBytes)

// signatureSearch queries a registry for an image's signatures, in the places where cosign and others store them:
//
//	GET /v2/org/app/manifests/sha256-….sig    cosign's legacy tag
//	GET /v2/org/app/referrers/sha256:…        the referrers API
//	GET /v2/org/app/manifests/sha256-…        the fallback tag, for registries without that API
type signatureSearch struct {
	finder   *Finder
	registry access.Registry
	trace    login.Trace
	ref      upstream.Ref // the repository and digest of the signed image
	last     signatureRecord

	lastResponse atomic.Int64 // time of the registry's last response, in Unix nanoseconds
	slots        chan struct{}
	wg           sync.WaitGroup

	mu        sync.Mutex
	found     signatureRecord
	responses pulled.SignatureResponses // without the documents that the last search has downloaded
	err       error                     // the first error
}

func newSignatureSearch(
	x *Finder, who access.Requester, ref upstream.Ref, last signatureRecord,
) *signatureSearch {
	s := &signatureSearch{finder: x, ref: ref, last: last, slots: make(chan struct{}, maxDocuments), found: newSignatureRecord()}
	s.registry = x.deps.Registries.As(who.Identity(), &s.trace)
	s.responses = pulled.SignatureResponses{
		Tags:           map[string]digest.Digest{},
		Blobs:          map[digest.Digest]pulled.SignatureBlob{},
		MayHideContent: !who.Identity().Node || who.Login.IsFor(ref.Repository()),
	}
	s.touch()
	return s
}

func (s *signatureSearch) touch() { s.lastResponse.Store(time.Now().UnixNano()) }
func (s *signatureSearch) idleTime() time.Duration {
	return time.Since(time.Unix(0, s.lastResponse.Load()))
}

func (s *signatureSearch) snapshot() signatureRecord {
	s.mu.Lock()
	defer s.mu.Unlock()
	return signatureRecord{Checked: s.found.Checked, ByManifest: maps.Clone(s.found.ByManifest)}
}

// run searches for signatures and caches them. It also caches partial results, so that the next search can resume.
func (s *signatureSearch) run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		patience := s.finder.pullConfig.Patience
		for s.idleTime() < patience {
			if !retry.Sleep(ctx, patience-s.idleTime()) {
				return
			}
		}
		cancel(fmt.Errorf("%w: it does not answer", api.ErrRegistryUnreachable))
	}()
	at := s.finder.deps.Clock.Now().UTC()
	s.wg.Go(func() { s.readLegacyTag(ctx) })
	s.wg.Go(func() { s.readReferrers(ctx) })
	s.wg.Go(func() { s.readReferrersTag(ctx) })
	s.wg.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.found.Checked, s.found.Public = at, s.isPublic()
		s.found.Responses = s.completeResponses(ctx, at)
		s.finder.cooldown.Set(s.ref.Host, time.Time{})
	}
	s.finder.mergeRecord(s.ref, s.last, s.found)
	return s.err
}

// request calls the function, limiting concurrent registry requests to maxDocuments.
func (s *signatureSearch) request(ctx context.Context, request func() error) error {
	select {
	case s.slots <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-s.slots }()
	defer s.touch()
	return request()
}

// recordError saves the search's first error. It ignores missing or invalid content.
func (s *signatureSearch) recordError(err error) {
	if err == nil || isMissing(err) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = api.UpstreamError(err)
	}
}

// readLegacyTag reads the signatures under cosign's legacy .sig tag. It revalidates cached signatures with HEAD, which
// does not count against rate limits.
func (s *signatureSearch) readLegacyTag(ctx context.Context) {
	ref := s.ref
	ref.Digest, ref.Tag = "", image.ReferrersTag(s.ref.Digest)+".sig"
	if len(s.last.ByManifest) > 0 {
		d, err := s.registry.Head(ctx, ref)
		s.touch()
		if err == nil && s.last.ByManifest[d] != nil && s.reuseCached(d) {
			s.noteTag(ref.Tag, d, nil)
			return
		}
	}
	s.readManifest(ctx, ref)
}

// readReferrers reads the signatures that the registry's referrers API lists.
func (s *signatureSearch) readReferrers(ctx context.Context) {
	for page, err := range s.registry.ReferrerPages(ctx, s.ref, "") {
		s.touch()
		s.recordError(err)
		s.noteReferrers(page, err)
		s.readCandidates(ctx, page)
	}
}

// readReferrersTag reads the signatures under the fallback tag, which clients maintain if the registry has no
// referrers API.
func (s *signatureSearch) readReferrersTag(ctx context.Context) {
	ref := s.ref
	ref.Digest, ref.Tag = "", image.ReferrersTag(s.ref.Digest)
	d, b, err := s.registry.Manifest(ctx, ref)
	s.touch()
	s.noteManifest(ref, d, b, err)
	if err != nil || !image.IsIndex(d.MediaType) {
		s.recordError(err)
		return
	}
	doc, err := image.Parse(d.MediaType, b)
	s.recordError(err)
	if err == nil {
		s.readCandidates(ctx, doc.Manifests)
	}
}

// readCandidates starts reading the referrers in list that may be signatures.
func (s *signatureSearch) readCandidates(ctx context.Context, list []image.Descriptor) {
	for _, d := range list {
		if image.IsManifest(d.MediaType) && cosign.MayBe(d.ArtifactType, d.Annotations) && !s.reuseCached(d.Digest) {
			ref := s.ref
			ref.Digest = d.Digest
			s.wg.Go(func() { s.readManifest(ctx, ref) })
		}
	}
}

// reuseCached reports whether the signatures in manifest d are already known, and carries them over from the previous
// search if so.
func (s *signatureSearch) reuseCached(d digest.Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, is := s.found.ByManifest[d]; is {
		return true
	}
	known, is := s.last.ByManifest[d]
	if is {
		s.found.ByManifest[d] = known
	}
	return is
}

// readManifest reads the signatures that are in a manifest.
func (s *signatureSearch) readManifest(ctx context.Context, ref upstream.Ref) {
	var d image.Descriptor
	var b []byte
	err := s.request(ctx, func() (err error) {
		d, b, err = s.registry.Manifest(ctx, ref)
		return err
	})
	s.noteManifest(ref, d, b, err)
	if err != nil {
		s.recordError(err)
		return
	}
	doc, err := image.Parse(d.MediaType, b)
	if err != nil || doc.Kind != image.KindManifest {
		return // ignore anything that is not a valid manifest
	}
	of, err := s.readPayloads(ctx, doc.Layers)
	if err != nil {
		s.recordError(err)
		return
	}
	all, size := []cosign.Signature{}, 0
	for _, l := range doc.Layers {
		s.noteBlob(l.Digest, of[l.Digest])
		more, err := signaturesIn(l, of[l.Digest])
		if err != nil {
			s.finder.log.Debug("cannot parse a signature", "ref", s.ref, "layer", l.Digest, "err", err)
		}
		for _, one := range more {
			if one.Names(s.ref.Digest) {
				all = append(all, one)
				size += len(one.Payload)
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.found.size += size; s.found.size > maxSignatureBytes {
		s.err = errSignaturesTooLarge
		return
	}
	s.found.ByManifest[d.Digest] = all
}

// readPayloads downloads the layers that may be signatures. It reads each digest once, because payloads are often
// identical, and skips missing or invalid blobs.
func (s *signatureSearch) readPayloads(ctx context.Context, layers []image.Descriptor) (map[digest.Digest][]byte, error) {
	of := map[digest.Digest][]byte{}
	for _, all := range s.last.ByManifest {
		for _, one := range all {
			of[digest.FromBytes(one.Payload)] = one.Payload
		}
	}
	var wanted []image.Descriptor
	for _, l := range layers {
		if _, known := of[l.Digest]; !known && l.Size <= documentLimit(l) {
			of[l.Digest] = nil
			wanted = append(wanted, l)
		}
	}
	var mu sync.Mutex
	g, ctx := errgroup.WithContext(ctx)
	for _, l := range wanted {
		g.Go(func() error {
			return s.request(ctx, func() error {
				b, err := s.registry.Document(ctx, s.ref, l.Digest, documentLimit(l))
				if err != nil && !isMissing(err) {
					return err
				}
				mu.Lock()
				defer mu.Unlock()
				of[l.Digest] = b
				return nil
			})
		})
	}
	return of, g.Wait()
}

// documentLimit returns the maximum allowed size of signature layer l, in bytes. It returns -1 if l is neither a
// Sigstore bundle nor a key-based cosign signature.
func documentLimit(l image.Descriptor) int64 {
	switch {
	case cosign.IsBundle(l.MediaType):
		return cosign.MaxBundle
	case l.MediaType == cosign.SimpleType && l.Annotations[cosign.Annotation] != "" && l.Annotations[cosign.Certificate] == "":
		return cosign.MaxPayload
	}
	return -1
}

func signaturesIn(l image.Descriptor, b []byte) ([]cosign.Signature, error) {
	switch {
	case b == nil || documentLimit(l) < 0:
		return nil, nil
	case cosign.IsBundle(l.MediaType):
		return cosign.ReadBundle(b)
	}
	one, err := cosign.ReadSimple(b, l.Annotations[cosign.Annotation])
	if err != nil {
		return nil, err
	}
	return []cosign.Signature{one}, nil
}

// isMissing reports whether err means missing, invalid or oversized content. Such errors do not fail a signature
// search.
func isMissing(err error) bool {
	return errors.Is(err, api.ErrRegistryNotFound) || errors.Is(err, image.ErrBadManifest) || errors.Is(err, image.ErrTooLarge)
}

// isPublic reports whether neighbours may have the signatures: the repository serves the image without credentials, and
// no other login than the node's own for that registry has read them.
func (s *signatureSearch) isPublic() bool {
	return s.trace.Sent()&(login.SentClient|login.SentElsewhere) == 0 &&
		slices.ContainsFunc(s.finder.deps.Transfers.Origins.Of(s.ref.Digest), func(o access.Origin) bool {
			return !o.NeedsLogin() && (s.trace.Sent().IsAnonymous() || o.Repository == s.ref.Repository())
		})
}
