package tags

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

// dryRun returns a Resolver that runs the code of ts for one pull of ref, in a confirmed outage of every registry. It
// sends no request, and what it learns stays with it. It has none of the approvals and waivers that ts has received,
// because those expire. offer stands for the answers of all members. The caller must stop the Resolver.
func (ts *Resolver) dryRun(ref upstream.Ref, offer Offer) *Resolver {
	log := slog.New(slog.DiscardHandler)
	deps, waivers := ts.deps, *ts.deps.Waivers
	waivers.confirm = func(context.Context, upstream.Ref) bool { return true }
	waivers.received = lru.New[string, time.Time](maxRepositories)
	deps.Waivers = &waivers
	deps.Answers = newAnswers(nil, ts.memory.now, log)
	deps.Answers.base = ts.memory
	deps.Source = downRegistry{ts.deps.Source}
	deps.Site = noMembers{}
	deps.Documents = func() Documents { return assumedDocuments{ts.deps.Documents()} }

	dry := NewResolver(deps, log)
	dry.pullConfig.Fresh = 0
	isTold := offer != Offer{} && (!offer.Unverified || !ts.verifies(ref))
	if isTold {
		dry.receive("member", ref, ts.responseIn(ref, offer), time.Now())
	}
	return dry
}

// responseIn returns the response about tag ref that offer describes.
func (ts *Resolver) responseIn(ref upstream.Ref, offer Offer) answerResponse {
	a := answerResponse{
		Missing:  offer.Refusal == Deleted,
		Refused:  offer.Refusal == Refused,
		Age:      offer.Age.Milliseconds(),
		Waived:   offer.Waived,
		Renamed:  ts.Renamed(ref), // the offer of a refusal has no alias
		Direct:   offer.Direct,
		Verified: !offer.Unverified,
		Mirror:   offer.Mirror,
	}
	if offer.Digest != "" {
		a.Root = &image.Descriptor{Digest: offer.Digest}
		a.Renamed = ts.deps.Machine.Renamed(ref.Repository()) + offer.Alias
	}
	return a
}

var errDryRun = fmt.Errorf("%w: the registry is assumed to be down", api.ErrUpstream)

// downRegistry fails every request without sending it.
type downRegistry struct{ Source }

func (downRegistry) Head(context.Context, access.Requester, upstream.Ref) (digest.Digest, login.Sent, error) {
	return "", 0, errDryRun
}

func (downRegistry) Check(context.Context, login.Identity, upstream.Ref, access.Kind) (digest.Digest, login.Sent, error) {
	return "", 0, errDryRun
}

func (downRegistry) Ping(context.Context, upstream.Ref) error { return errDryRun }
func (downRegistry) ForgetPrivate(upstream.Ref)               {}

// assumedDocuments finds every digest without reading it, which would count as a use. A forecast asks all members for
// their blobs anyway.
type assumedDocuments struct{ Documents }

func (assumedDocuments) HasBlob(image.Descriptor) bool { return false }

func (assumedDocuments) Document(_ context.Context, _ access.Requester, ref upstream.Ref) (image.Descriptor, error) {
	return image.Descriptor{Digest: ref.Digest}, nil
}

func (assumedDocuments) DocumentByTag(context.Context, access.Requester, upstream.Ref) (image.Descriptor, login.Sent, error) {
	return image.Descriptor{}, 0, errDryRun
}

// noMembers is a site in which nobody needs to be asked.
type noMembers struct{}

func (noMembers) HasNeighbours() bool                              { return false }
func (noMembers) IsJoining() bool                                  { return false }
func (noMembers) IsMember(peer.ID) bool                            { return false }
func (noMembers) IsHere(peer.ID) bool                              { return false }
func (noMembers) Members() []peer.ID                               { return nil }
func (noMembers) MembersWithTag(context.Context, string) []peer.ID { return nil }
