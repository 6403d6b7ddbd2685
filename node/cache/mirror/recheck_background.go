package mirror

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
)

// Neighbours cannot make the node send a request, and in an outage it is too late for one. So old marks are also
// rechecked in the background, as long as an outsider can ask for them (see [Puller.hasOutsiders]).

const (
	// recheckPause is the pause between two rechecks in the background.
	recheckPause = 200 * time.Millisecond
	// limitedRecheckPause replaces it for a registry that has sent a 429 within proofRetry.
	limitedRecheckPause = 5 * time.Second
)

// runRechecks starts a round of rechecks for each value from rounds, until ctx ends.
func (p *Puller) runRechecks(ctx context.Context, rounds <-chan struct{}) {
	pauses := checkPauses{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-rounds:
			p.recheckStored(ctx, pauses)
			p.repeatDoubted(ctx)
		}
	}
}

// A doubt is a refusal that no control has confirmed.
type doubt struct {
	mark        access.Origin
	first, last time.Time // when the registry has refused
}

// maxDoubt is how long a refusal is doubted, and so the longest outage after which its blob opens without a pull or a
// restart.
const maxDoubt = 12 * time.Hour

// doubt records that the registry has refused the blob ref.Digest, without a control.
func (p *Puller) doubt(ref upstream.Ref, mark access.Origin) {
	known, _ := p.doubts.Get(ref)
	now := time.Now()
	p.doubts.Set(ref, doubt{mark: mark, first: cmp.Or(known.first, now), last: now})
}

// repeatDoubted repeats the requests whose refusals are doubted. Each waits twice as long as its doubt has lasted.
func (p *Puller) repeatDoubted(ctx context.Context) {
	for ref, d := range maps.Collect(p.doubts.All()) {
		age := d.last.Sub(d.first)
		switch {
		case age > maxDoubt:
			p.doubts.Delete(ref)
		case time.Since(d.last) < 2*age, p.isInKnownOutage(d.mark.Host()):
		case !p.awaitIdle(ctx, ref):
			return
		default:
			if err := p.settle(ctx, ref, d.mark); err != nil {
				p.doubt(ref, d.mark)
			}
		}
	}
}

// recheckStored rechecks the old marks of all stored blobs, except where a registry or repository has a pause.
// Documents come last, so that images can still inherit the marks of shared layers (see [Puller.refuse]).
func (p *Puller) recheckStored(ctx context.Context, pauses checkPauses) {
	var documents []image.Descriptor
	for _, d := range p.origins.WithOldMarks() {
		if _, ok := p.nextMark(d, pauses); !ok || ctx.Err() != nil {
			continue
		}
		if blob := p.describe(d); pulled.IsDocument(blob) {
			documents = append(documents, blob)
		} else if blob.Size > 0 {
			p.recheckSlowly(ctx, blob, pauses)
		}
	}
	for _, blob := range documents {
		p.recheckSlowly(ctx, blob, pauses)
	}
}

// recheckSlowly rechecks the old marks of a stored blob, each after a pause. It adopts the members' results if it can.
func (p *Puller) recheckSlowly(ctx context.Context, blob image.Descriptor, pauses checkPauses) {
	for {
		mark, ok := p.nextMark(blob.Digest, pauses)
		if !ok {
			return
		}
		ref, _ := upstream.ParseRef(mark.Repository) // recheck returns the error
		if !p.awaitIdle(ctx, ref) || !p.hasOutsiders() {
			return
		}
		if o := p.deps.Site.OriginAtMembers(ctx, blob, p.termsFor(access.As(access.Guest), ref, blob)); o.IsChecked() {
			p.addOrigin(blob.Digest, o)
		}
		err := p.recheck(ctx, blob.Digest, mark)
		pauses.update(mark.Repository, err == nil)
		pauses.update(mark.Host(), !upstream.IsAway(err) && !errors.Is(err, api.ErrRegistryRateLimited))
	}
}

// nextMark returns an old mark of blob d whose registry may be asked now.
func (p *Puller) nextMark(d digest.Digest, pauses checkPauses) (_ access.Origin, ok bool) {
	for _, o := range p.origins.Of(d) {
		if o.IsOldMark() && pauses.isOver(o.Host()) && pauses.isOver(o.Repository) && !p.isInKnownOutage(o.Host()) {
			return o, true
		}
	}
	return access.Origin{}, false
}

// awaitIdle pauses before a recheck at ref's registry, and then until no client reads a blob. It reports whether ctx is
// still alive.
func (p *Puller) awaitIdle(ctx context.Context, ref upstream.Ref) bool {
	pause := recheckPause
	if p.deps.Registries.WasLimited(ref, proofRetry) {
		pause = limitedRecheckPause
	}
	if !p.deps.ServesOthers { // a site's members are upgraded together, and often share one address
		pause *= time.Duration(1 + len(p.deps.Site.Members()))
	}
	for retry.Sleep(ctx, pause) {
		if !p.deps.Transfers.PullList.HasActiveClients() {
			return true
		}
	}
	return false
}
