package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// A passed-on mirror may hold a login, so outsiders get its bytes only after the registry has shown that they are
// public. Even if this node serves no outsiders, a member that gets the bytes from it may. In an outage it is too late
// to ask the registry. So a node checks such bytes in the background, if any outsider can ask for them (see
// [Puller.hasOutsiders]).
//
// The node that downloaded them from the mirror checks them at once. Members that got them from that node wait for
// their next round of upkeep, and then adopt its result instead of asking the registry.

// checkDelay is how long a round of background proofs waits for more of an image to arrive, or for a new neighbour to
// prove its membership.
const checkDelay = time.Second

// checkSoon makes [Puller.Run] start its next round of background proofs early.
func (p *Puller) checkSoon() {
	select {
	case p.hasUnchecked <- struct{}{}:
	default: // it is already due
	}
}

// Connected tells p of a new peer. A neighbour may be, or serve, the first outsider. It then starts the background
// proofs that were left out so far.
func (p *Puller) Connected(id peer.ID) {
	if p.skipsChecks.Load() && p.deps.Site.IsNeighbour(id) {
		p.checkSoon()
	}
}

// noteMirrorDownload is called when a passed-on mirror has sent a blob to this node. It schedules the background proofs
// that show whether the blob is public, if an outsider can ask for it.
func (p *Puller) noteMirrorDownload() {
	if p.hasOutsiders() {
		p.checkSoon()
	}
}

// hasOutsiders reports whether an outsider can ask for a blob of this cache: as a mere neighbour, or through a node that
// serves him.
func (p *Puller) hasOutsiders() bool { return p.siteServesOthers() || p.deps.Site.HasMereNeighbours() }

// siteServesOthers reports whether this node or a member serves outsiders.
func (p *Puller) siteServesOthers() bool {
	return p.deps.ServesOthers || p.deps.Site.HasServingMember()
}

// checkPauses stop the background checks at the registries that have not answered them. A firewall may permanently let
// the node reach only the mirror, so a pause grows with each failure. A node that serves outsiders itself never pauses
// the checks that would open a blob. It reports the registry in [Puller.Unchecked] instead.
type checkPauses map[string]checkPause

type checkPause struct {
	length time.Duration
	until  time.Time
}

func (c checkPauses) isOver(host string) bool { return !time.Now().Before(c[host].until) }

// update ends the pause of a registry that has answered, or else doubles it, up to proofRetry.
func (c checkPauses) update(host string, hasAnswered bool) {
	if hasAnswered {
		delete(c, host)
		return
	}
	length := min(max(2*c[host].length, upkeepInterval/2), proofRetry)
	c[host] = checkPause{length, time.Now().Add(length)}
}

// awaitRound waits for the next round of upkeep, and reports whether ctx is still alive.
func (p *Puller) awaitRound(ctx context.Context) bool {
	timer := time.NewTimer(upkeepInterval)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	case <-p.hasUnchecked:
	}
	isAlive := retry.Sleep(ctx, checkDelay)
	select {
	case <-p.hasUnchecked: // this round covers it
	default:
	}
	return isAlive
}

// isFromMirror reports whether a passed-on mirror has sent blob d, to this node or to a member.
func (p *Puller) isFromMirror(d digest.Digest) bool {
	return slices.ContainsFunc(p.origins.Of(d), access.Origin.IsFromMirror)
}

// proveMirrored adds an origin for a stored blob that a passed-on mirror has sent. It asks the members first, and never
// downloads a whole layer.
func (p *Puller) proveMirrored(ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor) error {
	p.adoptMembersOrigin(ctx, who, ref, blob)
	if p.MayRead(ctx, who, ref, blob.Digest) {
		return nil
	}
	if pulled.IsDocument(blob) {
		return p.proveDocument(ctx, who, ref)
	}
	err := p.shareProof(ctx, who, ref, func(ctx context.Context) error { return p.proveBySample(ctx, who, ref, blob) })
	if errors.Is(err, errNoSample) {
		return nil // an outsider's own pull downloads it
	}
	return err
}

// adoptMembersOrigin asks the members which origins they have recorded for a stored blob, and adds the best to this
// node's. A proof that one member has made thus serves the others too.
func (p *Puller) adoptMembersOrigin(ctx context.Context, who access.Requester, ref upstream.Ref, blob image.Descriptor) {
	p.addOrigin(blob.Digest, p.deps.Site.OriginAtMembers(ctx, blob, p.termsFor(who, ref, blob)))
}

// IsPrivate reports whether the registry is known to refuse the manifest or index d of ref's repository to outsiders.
func (p *Puller) IsPrivate(ref upstream.Ref, d digest.Digest) bool {
	return p.deps.Client.IsKnownPrivate(ref) || p.isPrivateToMirror(access.As(access.Guest), ref, d)
}
