package exchange

import (
	"context"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

// Types that describe image pulls through the node's registry, and their progress.
type (
	Content      = transfers.Content
	Progress     = transfers.Progress
	PullConfig   = transfers.PullConfig
	PullRecord   = transfers.PullRecord
	PullRequest  = transfers.PullRequest
	Pulled       = transfers.Pulled
	PullsRequest = transfers.PullsRequest
	Transfer     = transfers.Transfer
)

// States of a PullRecord.
const (
	PullDone    = transfers.PullDone
	PullFailed  = transfers.PullFailed
	PullRunning = transfers.PullRunning
)

// ErrBusy means that too many transfers are running.
var ErrBusy = transfers.ErrBusy

// Types for the pull-through cache, which serves images from upstream registries.
type (
	ReferrersRequest = mirror.ReferrersRequest
	Upstream         = mirror.Upstream
	UpstreamStats    = mirror.UpstreamStats
)

// OpenContent opens blob d. The blob must belong to an image pulled from the repository name, such as "alice/app", or
// to a local image with a valid release. Reads fail once ctx is done.
func (x *Exchange) OpenContent(ctx context.Context, name string, d digest.Digest) (transfers.Content, error) {
	return x.services().Pulls.Open(ctx, pull.Blob{Name: name, Digest: d}, pull.Options{Requester: access.As(access.Local)})
}

// Whole returns the file behind c, at its current offset, so that it can be sent without copying. It returns nil if
// c is still downloading.
func Whole(c Content) *os.File { return transfers.CompleteFile(c) }

// Pull resolves an image name, and checks the release's validity and the user's trust rules. It returns as soon as the
// manifests and configs are local, without waiting for layers.
func (x *Exchange) Pull(ctx context.Context, req PullRequest) (Pulled, error) {
	return x.services().Pulls.Pull(ctx, req, pull.Options{Requester: access.As(access.Local), Interactive: true})
}

// Pulls lists what clients pulled, the newest first.
func (x *Exchange) Pulls(ctx context.Context, req PullsRequest) ([]PullRecord, error) {
	return x.services().Transfers.Pulls(ctx, req)
}

// Referrers lists the OCI referrers of a digest in a repository, apart from the ones pushed to the local registry.
func (x *Exchange) Referrers(ctx context.Context, req ReferrersRequest) ([]image.Descriptor, error) {
	got, err := x.services().Puller.Referrers(ctx, access.As(access.Local), req)
	return got.Manifests, err
}

// Transfers lists the running fetches, oldest first.
func (x *Exchange) Transfers() []Transfer {
	return x.services().Transfers.Transfers()
}

// UpstreamStats returns the counters of third-party registries, for metrics.
func (x *Exchange) UpstreamStats() UpstreamStats {
	return x.services().Puller.UpstreamStats()
}
