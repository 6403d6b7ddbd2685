package signatures

import (
	"context"
	"fmt"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// signatureIdleTimeout is how long a registry may stay silent before callers get the signatures known so far.
	signatureIdleTimeout = 4 * time.Second
	// signatureCooldown is how long a registry is not queried for signatures after a timeout.
	signatureCooldown = time.Minute
	// signatureTTL is how long found signatures are reused, because one pull looks them up several times. It does not
	// apply to empty results: someone may be signing the image right now.
	signatureTTL = 2 * time.Second
	maxSearches  = 64
	maxDocuments = 6 // concurrent reads of signature documents
)

// CosignSignatures returns the signatures that a registry has for image d, in both of cosign's formats. repository is
// the normalized name, such as quay.io/org/app. A cached result is used while it is fresh or the registry is
// unreachable. An error means that the returned list may be incomplete.
func (s *Finder) CosignSignatures(
	ctx context.Context, who access.Requester, repository string, d digest.Digest,
) ([]cosign.Signature, error) {
	ref, err := upstream.ParseRef(repository + "@" + d.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	last := s.loadRecord(ref)
	now := s.deps.Clock.Now()
	if age := now.Sub(last.Checked); age >= 0 && (age < s.pullConfig.Fresh || (age < signatureTTL && len(last.ByManifest) > 0)) {
		return last.all(), nil
	}
	found, err := s.searchSignatures(ctx, who, ref, last)
	if err == nil {
		return found.all(), nil
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	s.queryNeighbours(ctx, ref, last, found)
	for from, signed := range last.ByManifest {
		if _, again := found.ByManifest[from]; !again {
			found.ByManifest[from] = signed
		}
	}
	if !last.Checked.IsZero() {
		s.log.Warn("cannot get signatures from a registry; using cached signatures", "ref", ref, "since", last.Checked, "err", err)
		return found.all(), nil
	}
	return found.all(), fmt.Errorf("looking up the signatures of %s: %w", ref, err)
}

// CachedSignatures returns the signatures that the registry had when it was last asked.
func (s *Finder) CachedSignatures(
	_ context.Context, _ access.Requester, repository string, d digest.Digest,
) ([]cosign.Signature, error) {
	ref, err := upstream.ParseRef(repository + "@" + d.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return s.loadRecord(ref).all(), nil
}

// searchSignatures queries the registry for signatures. Concurrent callers share one search. If the registry stalls,
// it returns the signatures found so far, with an error. last holds the cached signatures, which need not be
// downloaded again.
func (s *Finder) searchSignatures(
	ctx context.Context, who access.Requester, ref upstream.Ref, last signatureRecord,
) (signatureRecord, error) {
	if s.deps.Registries == nil {
		return newSignatureRecord(), api.ErrOffline
	}
	if s.cooldown.Active(ref.Host, time.Now()) {
		return newSignatureRecord(), fmt.Errorf("%w: %s did not answer a moment ago", api.ErrUpstream, ref.Host)
	}
	task, leave, err := s.searches.Join(access.RequestKey(who, ref),
		func() *signatureSearch { return newSignatureSearch(s, who, ref, last) },
		func(ctx context.Context, t *transfers.Task[*signatureSearch]) error {
			return t.Value.run(ctx)
		})
	if err != nil {
		return newSignatureRecord(), err
	}
	defer leave()
	for {
		wait := signatureIdleTimeout - task.Value.idleTime()
		if wait <= 0 {
			s.cooldown.Set(ref.Host, time.Now().Add(signatureCooldown))
			found := task.Value.snapshot()
			s.mergeRecord(ref, last, found)
			return found, fmt.Errorf("%w: %s does not answer", api.ErrUpstream, ref.Host)
		}
		select {
		case <-task.Done:
			return task.Value.snapshot(), task.Err
		case <-ctx.Done():
			return newSignatureRecord(), context.Cause(ctx)
		case <-time.After(wait):
		}
	}
}
