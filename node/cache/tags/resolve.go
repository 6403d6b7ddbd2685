package tags

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// While a pull waits, members are asked again after pauses that double from minPollPause to maxPollPause.
const minPollPause, maxPollPause = 250 * time.Millisecond, 4 * time.Second

// Resolve resolves tag ref to an image for the requester. It asks the registry, unless it has an answer within
// PullConfig.Fresh. If that fails, [decideTag] chooses between the error, an old answer and a remembered refusal.
func (ts *Resolver) Resolve(ctx context.Context, who access.Requester, ref upstream.Ref) (transfers.Pulled, error) {
	who.Approved, who.Waived = false, false // both apply to one digest, which is not known yet
	got, err := ts.resolve(ctx, who, ref)
	if err != nil && ctx.Err() == nil {
		err = cmp.Or(ts.loginRequest(who, ref), err)
	}
	return got, ts.withSharersHint(ctx, ref, err)
}

func (ts *Resolver) resolve(ctx context.Context, who access.Requester, ref upstream.Ref) (transfers.Pulled, error) {
	if last, ok := ts.fresh(who, ref); ok {
		return transfers.Pulled{Root: last.Root}, nil
	}
	ts.health.want(ref)
	timeout := ts.health.timeout(ref, ts.pullConfig.Soon)
	q, leave, err := ts.startQuery(who, ref)
	if errors.Is(err, transfers.ErrBusy) && ts.health.state(ref).symptom != healthy { // its queries have piled up
		ts.pollMembers(ctx, ref, memberTimeout)
		return ts.apply(ctx, who, ref, result{outcome: down, err: err})
	}
	if err != nil {
		return transfers.Pulled{}, err
	}
	defer leave()
	stopProbeTimer := ts.deps.Waivers.ProbeIfSilent(ctx, who, ref)
	defer stopProbeTimer()
	awaitFirstTry(ctx, q, timeout)
	if q.Value.hasDigest.Load() {
		awaitFirstTry(ctx, q, 2*ts.pullConfig.Soon) // silent members may delay the manifest, which is no outage
	}
	if ctx.Err() != nil {
		return transfers.Pulled{}, context.Cause(ctx)
	}
	if r, _ := resultSoFar(q); ts.allowsOld(who, ref, r) {
		got, err := ts.resolveInOutage(ctx, who, ref, q)
		if !errors.Is(err, errOutageOver) {
			return got, err
		}
	}
	r, _ := resultSoFar(q)
	if r.outcome == answered {
		return transfers.Pulled{Root: q.Value.root}, nil
	}
	if r.outcome == missing && response.Of(r.err).FromMirror {
		ts.pollMembers(ctx, ref, memberShortTimeout) // only once, because most such tags never existed
	}
	return ts.apply(ctx, who, ref, r)
}

// awaitFirstTry waits up to timeout until q, a request to a registry for a tag, is done or has begun to retry.
func awaitFirstTry(ctx context.Context, q *queryTask, timeout time.Duration) {
	select {
	case <-q.Done:
	case <-q.Value.busy:
	case <-time.After(timeout):
	case <-ctx.Done():
	}
}

var errOutageOver = errors.New("the registry has answered")

// resolveInOutage finds an old answer for tag ref while q, the request to its registry, is late or has failed. It asks
// the members again and again, and returns as soon as there is an image to serve.
//
// It gives up once q has failed, and either all members have responded or LastResortTimeout has passed. If the client
// could retry with a login, it does not wait for q: it gives up once all members have responded or outageProbeTime has
// passed. It also ends when ctx does, and returns errOutageOver as soon as q's result rules out an old answer.
func (ts *Resolver) resolveInOutage(
	ctx context.Context, who access.Requester, ref upstream.Ref, q *queryTask,
) (transfers.Pulled, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func(who access.Requester) {
		if awaitClose(ctx, q.Done) && !ts.allowsOld(who, ref, q.Value.result) {
			cancel(errOutageOver)
		}
	}(who)
	began, timeout := time.Now(), memberTimeout
	if _, ok := ts.storedImage(who, ref); ok {
		timeout = memberShortTimeout
	}
	ts.pollMembers(ctx, ref, timeout)
	for pause, heardAll := time.Duration(0), false; ; pause = min(max(2*pause, minPollPause), maxPollPause) {
		if r, _ := resultSoFar(q); !who.Waived && r.outcome != unusable {
			who.Waived = ts.awaitWaiver(ctx, who, ref)
		}
		r, isFinal := resultSoFar(q)
		if !ts.allowsOld(who, ref, r) {
			return transfers.Pulled{}, errOutageOver
		}
		got, err := ts.apply(ctx, who, ref, r)
		switch {
		case ctx.Err() != nil:
			return transfers.Pulled{}, context.Cause(ctx)
		case err == nil, isFinal && (heardAll || time.Since(began) >= LastResortTimeout):
			return got, err
		case ts.loginRequest(who, ref) != nil && (heardAll || time.Since(began) >= outageProbeTime):
			return got, err
		case isFinal:
			retry.Sleep(ctx, min(pause, minPollPause))
		default:
			pausing, stop := context.WithTimeout(ctx, pause)
			awaitClose(pausing, q.Done)
			stop()
		}
		heardAll = ts.pollAllMembers(ctx, ref)
	}
}

// awaitWaiver reports whether the requester may use waivers for tag ref: it is eligible, it has no public answer, and
// probes confirm an outage. Before it returns true, it asks all members again, to collect the private answers that they
// reveal under a waiver.
func (ts *Resolver) awaitWaiver(ctx context.Context, who access.Requester, ref upstream.Ref) bool {
	waivers := ts.deps.Waivers
	if !waivers.Concern(who, ref) {
		return false
	}
	last, r := ts.recall(who, ref)
	hasPublicImage := last != nil && r == nil && last.Anonymous
	if hasPublicImage && !ts.deps.Source.IsKnownPrivate(ref) {
		return false
	}
	isDown := waivers.confirm(ctx, ref)
	if !isDown {
		return false
	}
	ts.pollAllMembers(ctx, ref) // they have probed meanwhile
	return true
}

// withAccess sets the requester's Approved and Waived for the newest known image of tag ref. It returns the updated
// requester, that image if the requester may get it, and the refusal that applies. o is the outcome of the query.
func (ts *Resolver) withAccess(
	who access.Requester, ref upstream.Ref, o outcome,
) (access.Requester, *pulled.TagRecord, *refusal) {
	var newest upstream.Ref
	if last := ts.memory.get(canonicalTag(ref)).Image; last != nil {
		newest = access.WithDigest(ref, last.Root.Digest)
	}
	isRestricted := ts.deps.Restricted.Has(ref)
	isDeletedButPinned := func() bool { return o == missing && ts.isPinnedFor(who, newest) }
	who.Approved = isRestricted && (ts.isApproved(who, newest) || isDeletedButPinned())
	who.Waived = who.Waived && newest.Digest != "" && ts.deps.Waivers.Cover(who.Role, newest)
	last, refusal := ts.recall(who, ref)
	if who.Approved || who.Waived {
		if last != nil && last.Root.Digest != newest.Digest { // it has just moved
			last = nil
		}
	} else if isRestricted {
		last = nil
	}
	return who, last, refusal
}

// registryFacts returns the part of decideTag's input that describes the registry and the client, given r, the result
// of a request for tag ref. It leaves out the tag's remembered image and refusal.
func (ts *Resolver) registryFacts(who access.Requester, ref upstream.Ref, r result) tagFacts {
	return tagFacts{
		registry:       r.outcome,
		rejectingFor:   ts.memory.rejectingFor(ref),
		mayBeLoggedOut: mayBeLoggedOut(r.err),
		dependsOnNode:  r.outcome == unusable && !hasUnknownIssuer(r.err) && ts.dependsOnNode(who, ref),
		mayLogIn: r.outcome.isOutage() && !who.Login.IsFor(ref.Repository()) &&
			strings.HasPrefix(ts.deps.Source.Challenge(who, r.err), "Bearer "),
	}
}

// allowsOld reports whether the query result r lets the requester fall back to an old answer, assuming that one exists.
func (ts *Resolver) allowsOld(who access.Requester, ref upstream.Ref, r result) bool {
	facts := ts.registryFacts(who, ref, r)
	facts.hasImage = true
	return decideTag(facts) == serveOld
}

// apply answers a pull whose query has failed with r. It lets [decideTag] choose, given the answers remembered so far,
// and then returns an old image, a remembered refusal or r's error.
func (ts *Resolver) apply(ctx context.Context, who access.Requester, ref upstream.Ref, r result) (transfers.Pulled, error) {
	facts := ts.registryFacts(who, ref, r)
	who, last, refusal := ts.withAccess(who, ref, r.outcome)
	var images []pulled.TagRecord
	var said string
	if r.outcome.isOutage() && refusal == nil && !ts.deps.Restricted.Has(ref) {
		var agreed *pulled.TagRecord
		agreed, said = ts.fallBackToTrusted(ref)
		if agreed != nil && agreed.Checked.After(ts.memory.get(canonicalTag(ref)).time()) {
			images = append(images, *agreed) // tried first; the registry's last answer is the fallback
		}
	}
	if last != nil {
		images = append(images, *last)
		facts.isPinned = ts.deps.IsPinned(ref, last.Root.Digest)
	}
	facts.hasImage = images != nil
	facts.refusal = refusal
	facts.isFromMirror = response.Of(r.err).FromMirror
	action := decideTag(facts)
	switch action {
	case passOn:
		return transfers.Pulled{}, r.err
	case repeatRefusal:
		return transfers.Pulled{}, refusal.err()
	}
	for _, rec := range images {
		rec, err := ts.fetchDocument(ctx, who, ref, rec)
		if err != nil {
			ts.log.Debug("cannot get the manifest of an old answer", "ref", ref, "err", err)
			continue
		}
		if r.outcome.isOutage() {
			ts.health.countStale(ref)
		}
		got := transfers.Pulled{Root: rec.Root, Stale: rec.Checked, Whose: rec.FromMember, People: rec.By, Said: said}
		got.Deleted, got.InOutage = action == servePinned, r.outcome.isOutage()
		return got, nil
	}
	isOpen := ts.IsOpen(ref, images[0]) && !who.IsOutsider() // it may be only a mirror's word
	isSharedByAuthors := images[0].By != nil
	mayKnowDigest := isSharedByAuthors || isOpen || ts.usesLogin(who, ref) || who.Approved || who.Waived
	if !mayKnowDigest {
		return transfers.Pulled{}, r.err
	}
	newest := images[0].Root.Digest
	return transfers.Pulled{}, fmt.Errorf("%w; the tag was last %s, which no reachable node has", r.err, newest)
}

// ResolveUpstream resolves a tag with its registry, and never falls back to an old answer.
func (ts *Resolver) ResolveUpstream(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, error) {
	if last, ok := ts.fresh(who, ref); ok {
		return last.Root, nil
	}
	return ts.query(ctx, who, ref)
}

func (ts *Resolver) query(ctx context.Context, who access.Requester, ref upstream.Ref) (image.Descriptor, error) {
	q, leave, err := ts.startQuery(who, ref)
	if err != nil {
		return image.Descriptor{}, err
	}
	defer leave()
	if !awaitClose(ctx, q.Done) {
		return image.Descriptor{}, context.Cause(ctx)
	}
	return q.Value.root, q.Err
}

// fresh returns the image of ref, if this node got it from the registry within PullConfig.Fresh.
func (ts *Resolver) fresh(who access.Requester, ref upstream.Ref) (pulled.TagRecord, bool) {
	last, ok := ts.cachedWithin(who, ref, ts.pullConfig.Fresh)
	return last, ok && last.FromMember == "" && !ts.deps.Restricted.Has(ref)
}

// hasDocument reports whether this node has the manifest or index d, and who may read it.
func (ts *Resolver) hasDocument(who access.Requester, ref upstream.Ref, d image.Descriptor) bool {
	return ts.deps.Documents().HasBlob(d) && ts.deps.Documents().MayRead(context.Background(), who, ref, d.Digest)
}

// oldDocumentTimeout limits the download of an old answer's manifest.
const oldDocumentTimeout = 10 * time.Second

// fetchDocument gets the manifest of rec, and returns rec with its descriptor. Of another node's record, only the
// digest is trusted.
func (ts *Resolver) fetchDocument(
	ctx context.Context, who access.Requester, ref upstream.Ref, rec pulled.TagRecord,
) (_ pulled.TagRecord, err error) {
	if rec.FromMember != "" || rec.By != nil || !ts.hasDocument(who, ref, rec.Root) {
		ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), oldDocumentTimeout)
		defer cancel()
		rec.Root, err = ts.deps.Documents().Document(ctx, who, access.WithDigest(ref, rec.Root.Digest))
	}
	if err == nil && rec.By == nil {
		ts.cache(ref, rec)
	}
	return rec, err
}
