package mirror

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// blobSources connects one run of [blobfetch.Run] to the blob's registry, the neighbours and the swarm.
type blobSources struct {
	blobRequest
	transfers.SourceHooks
	registry   *registrySource // set by run
	neighbours *site.Finder    // nil if they are not asked
	swarm      *swarmFinder    // nil if it is not asked

	// These are set for a download through memory that cannot hold its bytes back until the digest has matched.
	// lastResort finds any neighbour, for when the registry has failed. check wraps such a peer in a checkedSource.
	lastResort *site.Finder
	check      func(blobfetch.Source) blobfetch.Source // makes a source a trusted one
}

// A blobRequest names a layer or config, and on whose behalf it is downloaded.
type blobRequest struct {
	puller *Puller
	who    access.Requester
	ref    upstream.Ref // the blob's registry, repository and digest
	desc   image.Descriptor
	pull   *transfers.TrackedPull // nil if the request belongs to no client's pull

	hasConsent bool // see consentKey
}

// run downloads the blob. The caller sets the range and the store of job, and run fills in the rest. Errors of the
// registry and wrong content become upstream errors. Errors of the store are returned as they are.
func (s *blobSources) run(ctx context.Context, job blobfetch.Job) error {
	p := s.puller
	job.Digest, job.Size, job.Find, job.Note = s.desc.Digest, s.desc.Size, s.find, s.Note
	s.registry = newRegistrySource(s)
	job.Registry = s.registry
	job.LoginExpires = s.who.Login.IsFor(s.ref.Repository()) || p.deps.Client.expectsLogin(s.who, s.ref, s.desc.Digest)
	job.Queued = func() func() { return s.Stats.StartPhase(transfers.PhaseQueue) }
	pull := s.ref.Name()
	if s.pull != nil {
		pull = strconv.FormatUint(s.pull.ID, 10)
	}
	job.Share = p.connections.Join(access.HostOf(s.ref), pull)
	defer job.Share.Leave()

	policy, cfg := p.policy, p.deps.Transfers.PullConfig
	policy.Stall, policy.Silence, policy.Swarms.After = cfg.Patience/2, p.searchInterval(s.ref), cfg.SwarmBudget
	p.deps.Site.Configure(&job, &policy)
	err := blobfetch.Run(ctx, job, policy)
	switch _, isRegistry := errors.AsType[*blobfetch.SourceError](err); {
	case errors.Is(err, blobfetch.ErrMismatch):
		return fmt.Errorf("%w: %w: %w", api.ErrUpstream, swarmdefs.ErrWrongContent, blobs.ErrDigestMismatch)
	case errors.Is(err, blobfetch.ErrStalled):
		return api.UpstreamError(fmt.Errorf("%w: %w", api.ErrRegistryUnreachable, err))
	case isRegistry:
		return api.UpstreamError(err)
	}
	return err
}

// find implements [blobfetch.Job.Find]. It asks the swarm only if the neighbours offer no source. Of several neighbours
// that want a blob at once, only the one that they elect to download it therefore uses the swarm.
func (s *blobSources) find(ctx context.Context, what blobfetch.Search, from int64) (found []blobfetch.Source) {
	if s.neighbours != nil {
		found = s.neighbours.Find(ctx, what, from)
	}
	if len(found) == 0 && s.lastResort != nil && what == blobfetch.LastResort {
		found = s.lastResort.Find(ctx, what, from)
	}
	if len(found) == 0 && s.swarm != nil && what != blobfetch.MoreHolders {
		var cause error
		if what == blobfetch.LastResort {
			cause = s.registry.lastFailure()
		}
		found = s.swarm.find(ctx, cause != nil || s.puller.isUnreachable(s.ref), cause)
	}
	for i, peer := range found {
		if s.check != nil && !peer.Info().Trusted {
			found[i] = s.check(peer)
		}
	}
	return found
}

// maxNotesLength limits the explanation of one download, in bytes.
const maxNotesLength = 1000

// notes collects the explanation of why a download used the sources it did.
type notes struct {
	mu   sync.Mutex
	text string
}

func (n *notes) add(why string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case strings.Contains(n.text, why), len(n.text) > maxNotesLength:
		return
	case n.text != "":
		why = n.text + "; " + why
	}
	n.text = why
}

func (n *notes) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text
}
