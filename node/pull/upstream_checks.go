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
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// The name of another registry's image may belong to an author, so three checks apply to it, in this order:
//
//  1. Its host may be hers. The image is refused while that is unknown.
//  2. The user's rules, which may bring her newest log.
//  3. She may own its namespace, and have revoked the image.

// An upstreamApprover applies those checks to a pull.
type upstreamApprover struct {
	service *Service
	target  string
	rules   transfers.Approver // nil if none applies
	opts    Options
}

// Approve implements [transfers.Approver]. If the host turns out to be an author's, [resolve] repeats the pull.
func (a upstreamApprover) Approve(ctx context.Context, root image.Descriptor) error {
	if _, err := a.service.meetHost(ctx, a.target); err != nil {
		return err
	}
	if a.rules != nil {
		if err := a.rules.Approve(ctx, root); err != nil {
			return err
		}
	}
	if !a.opts.obeysOwners() {
		return nil
	}
	return a.service.deps.Owners.CheckOwner(ctx, a.target, root.Digest, "")
}

// CheckOwner applies the last of those checks to the image d of ref, for callers that download nothing.
func (s *Service) CheckOwner(ctx context.Context, ref upstream.Ref, d digest.Digest) error {
	return s.deps.Owners.CheckOwner(ctx, ref.String(), d, "")
}

// checkUpstream returns those checks for a download of target. They also fail if the registry has just turned out to be
// an author's host, so that nothing is kept or loaded without her verdict.
func (s *Service) checkUpstream(target string, opts Options) fetch.Approve {
	check := s.checkFetch(target, opts)
	return func(ctx context.Context, subject fetch.Subject) (*ledger.Reason, error) {
		isHers, err := s.meetHost(ctx, target)
		if err != nil {
			return nil, err
		}
		if isHers {
			return nil, fmt.Errorf("%w: %s has become the name of a release; ask for it again", api.ErrNotFound, target)
		}
		return check(ctx, subject)
	}
}

// checkFetch returns the user's rules for target, and the check of its owner if it is another registry's image.
func (s *Service) checkFetch(target string, opts Options) fetch.Approve {
	rules := s.rules(opts).CheckRelease(target)
	return func(ctx context.Context, subject fetch.Subject) (*ledger.Reason, error) {
		reason, err := rules(ctx, subject)
		if err != nil || subject.Author != "" || !opts.obeysOwners() {
			return reason, err
		}
		root := cmp.Or(subject.Index, subject.Digest)
		name := target
		if metainfo.IsMagnet(target) {
			name = subject.Repo + "@" + root.String()
		}
		err = s.deps.Owners.CheckOwner(ctx, name, subject.Digest, subject.Index)
		if err == nil {
			err = s.deps.Owners.RequireOwnersLog(ctx, name, root)
		}
		return reason, err
	}
}

func (s *Service) meetHost(ctx context.Context, target string) (isHers bool, _ error) {
	if s.deps.Domains == nil {
		return false, nil
	}
	return s.deps.Domains.MeetHost(ctx, target)
}
