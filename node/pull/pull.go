package pull

import (
	"cmp"
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// Pull returns the root manifest of an image. It does not wait for the layers, which [Service.Open] reads while they
// arrive.
func (s *Service) Pull(ctx context.Context, req transfers.PullRequest, opts Options) (transfers.Pulled, error) {
	return resolve(ctx, s.deps.Domains, req.Target, opts, func() (transfers.Pulled, error) {
		return s.pull(ctx, req, opts)
	})
}

func (s *Service) pull(ctx context.Context, req transfers.PullRequest, opts Options) (transfers.Pulled, error) {
	if b := s.blockOfName(req.Target); b != nil {
		return transfers.Pulled{}, b.Refusal(req.Target)
	}
	if check, ok := s.rules(opts).CheckPull(opts.Requester, req.Target); ok {
		req.Approver = check
	}
	if !s.deps.Mirror.IsThirdParty(req.Target) {
		return s.deps.Releases.PullReleased(ctx, req)
	}
	req.Approver = upstreamApprover{service: s, target: req.Target, rules: req.Approver, opts: opts}
	got, err := s.pullUpstream(ctx, req, opts)
	if owner := s.deps.Owners.Owner(ctx, req.Target); owner != "" {
		got.OutdatedLog = s.deps.Catalog.Outdated(owner)
	}
	return got, err
}

func (s *Service) pullUpstream(ctx context.Context, req transfers.PullRequest, opts Options) (transfers.Pulled, error) {
	if s.deps.OnPull == nil {
		return s.deps.Mirror.PullUpstream(ctx, opts.Requester, req)
	}
	end := s.deps.OnPull(opts.Requester, req)
	got, err := s.deps.Mirror.PullUpstream(ctx, opts.Requester, req)
	end(got.Root, err)
	return got, err
}

// Open opens a blob for reading. The blob must belong to an image that was pulled from repository blob.Name, or to a
// local image that passed validation. Open fails if that repository is on the blocklist, even if another image has the
// same blob. Reads fail once ctx is done.
//
// Open never looks up which author owns a domain in the name: the pull of the manifest has done that.
func (s *Service) Open(ctx context.Context, blob Blob, opts Options) (transfers.Content, error) {
	if b := s.BlockOf(blob.Name, blob.Digest); b != nil {
		return nil, b.Refusal(blob.Name)
	}
	if err := image.CheckDigest(blob.Digest); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	thirdParty := s.deps.Mirror.IsThirdParty(blob.Name)
	if thirdParty {
		s.deps.Mirror.DiscoverBlob(ctx, opts.Requester, blob.Name, blob.Digest) // the rules need the blob's manifest
		// The rules may need the client's login too, to read signatures.
		if err := s.deps.Mirror.CheckAccess(ctx, opts.Requester, blob.Name, blob.Digest); err != nil {
			return nil, err
		}
	}
	if err := s.rules(opts).CheckOpen(ctx, opts.Requester, blob.Name, blob.Digest); err != nil {
		return nil, err
	}
	if thirdParty && opts.obeysOwners() {
		if err := s.deps.Owners.CheckOwnersBlob(ctx, blob.Name, blob.Digest); err != nil {
			return nil, err
		}
	}
	if thirdParty {
		return s.deps.Mirror.OpenUpstream(ctx, opts.Requester, blob.Name, blob.Digest)
	}
	repo, err := s.repository(blob)
	if err != nil {
		return nil, err
	}
	return s.deps.Releases.OpenReleased(ctx, opts.Requester, repo, blob.Digest, blob.Peek)
}

// Fetch downloads and verifies an image, and loads or exports it if req says so.
//
// The image's source checks the blocklist, so that a refusal lists the block together with all other validation
// results.
func (s *Service) Fetch(ctx context.Context, req api.FetchRequest, opts Options) (api.Fetched, error) {
	got, err := resolve(ctx, s.deps.Domains, req.Target, opts, func() (api.Fetched, error) {
		return s.fetch(ctx, req, opts)
	})
	if err == nil {
		opts.notifyFetched(got)
	}
	return got, err
}

func (s *Service) fetch(ctx context.Context, req api.FetchRequest, opts Options) (api.Fetched, error) {
	if opts.Interactive {
		if err := s.deps.Releases.CheckDestination(ctx, req); err != nil {
			return api.Fetched{}, err
		}
		if !req.Load && req.Export == "" { // loading and exporting verify the blobs anyway
			ctx = fetch.WithLocalCheck(ctx)
		}
		if s.deps.Domains != nil {
			s.deps.Domains.Choose(req.Target)
		}
	}
	if s.deps.Logs != nil {
		s.deps.Logs.FetchLogs(ctx, req.Target)
	}
	shared, ok, err := s.deps.Shares.Lookup(req.Target)
	if err != nil {
		return api.Fetched{}, err
	}
	if ok && opts.ForPulls {
		if err := s.deps.Shares.CheckRepository(ctx, shared); err != nil {
			return api.Fetched{}, err
		}
	}
	if ok {
		var subject fetch.Subject
		check := s.checkUpstream(shared.String(), opts)
		note := func(ctx context.Context, resolved fetch.Subject) (*ledger.Reason, error) {
			subject = resolved
			return check(ctx, resolved)
		}
		got, err := s.deps.Shares.FetchShared(ctx, shared, req, note, opts.Progress)
		if err == nil && s.deps.OnKept != nil {
			got.Lacks = s.deps.OnKept(ctx, subject.Repo, cmp.Or(subject.Index, subject.Digest), opts.Progress)
		}
		if err == nil && opts.obeysOwners() { // a revocation may have arrived during the download
			err = s.deps.Owners.CheckOwner(ctx, shared.String(), subject.Digest, subject.Index)
		}
		return got, err
	}
	req.Resumes = opts.SkipRules == AlreadyApproved
	return s.deps.Releases.FetchReleased(ctx, req, s.checkFetch(req.Target, opts), opts.Progress)
}

// Download caches one platform of an image from another registry. Like a client's pull, it tries nearby nodes first. d
// is the digest to which the caller has resolved ref. An empty platform means that of this machine.
func (s *Service) Download(
	ctx context.Context, ref upstream.Ref, d digest.Digest, platform string, opts Options,
) error {
	check := s.checkUpstream(ref.String(), opts)
	_, err := s.deps.Shares.FetchUpstream(ctx, ref, d, api.FetchRequest{Platform: platform}, check, opts.Progress)
	if err == nil && s.deps.OnKept != nil {
		s.deps.OnKept(ctx, ref.Name(), d, opts.Progress)
	}
	if err == nil && opts.obeysOwners() { // as after a fetch
		err = s.CheckOwner(ctx, ref, d)
	}
	return err
}
