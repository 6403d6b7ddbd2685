package pull

import (
	"context"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
)

// An Exemption is a reason to skip the user's rules.
type Exemption int

const (
	// StoreOnly is for pins, follows and replicas. They store and seed an image without using it. The rules apply
	// when a client pulls it or the node loads it.
	StoreOnly Exemption = iota + 1
	// InspectOnly is for verify and diff. Users run them to decide whether to trust an image.
	InspectOnly
	// AlreadyApproved is for the rest of a lazy pull. The rules accepted its manifest, and a running container may
	// be waiting for the layers.
	AlreadyApproved
)

// rules returns the rules that apply to a request.
func (s *Service) rules(opts Options) Rules {
	if opts.SkipRules != 0 {
		return noRules{}
	}
	return s.deps.Rules
}

// noRules accepts every image.
type noRules struct{}

func (noRules) CheckPull(string) (transfers.Approver, bool)            { return nil, false }
func (noRules) CheckOpen(context.Context, string, digest.Digest) error { return nil }
func (noRules) CheckRelease(string) images.Approve                     { return images.ApproveAll }
