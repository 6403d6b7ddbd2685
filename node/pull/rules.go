package pull

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// An Exemption is a reason for a pull or fetch to skip the user's trust policy.
type Exemption int

const (
	// StoreOnly skips the trust rules for images that are only stored and seeded: pinned or followed images, and
	// replicas kept for peers. The rules still apply when a client pulls the image or the node loads it into Docker.
	StoreOnly Exemption = iota + 1
	// InspectOnly skips the trust rules for the verify and diff commands, which users run to decide whether to trust
	// an image.
	InspectOnly
	// AlreadyApproved skips the trust rules when downloading the remaining layers of a lazily pulled image. The rules
	// have accepted its manifest, and a running container may be waiting for the layers.
	AlreadyApproved
)

// rules returns the user's trust policy or, if opts.SkipRules is set, a policy that accepts every image.
func (s *Service) rules(opts Options) Rules {
	if opts.SkipRules != 0 {
		return noRules{}
	}
	return s.deps.Rules
}

// noRules accepts every image.
type noRules struct{}

func (noRules) CheckPull(access.Requester, string) (transfers.Approver, bool)            { return nil, false }
func (noRules) CheckOpen(context.Context, access.Requester, string, digest.Digest) error { return nil }
func (noRules) CheckRelease(string) fetch.Approve                                        { return fetch.ApproveAll }
