package tags

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const (
	// An outage begins when outageProbes requests have failed, which were sent outageProbeGap apart.
	outageProbes       = 3
	outageProbeGap     = 500 * time.Millisecond
	outageProbeTimeout = 5 * time.Second
	// outageProbeTime is the longest that they take together.
	outageProbeTime = outageProbes*outageProbeGap + outageProbeTimeout
	// outageTTL is how long an outage counts as known after its last failed probe. During that time, one more failed
	// probe confirms it, instead of outageProbes.
	outageTTL = time.Minute
	// outageProbeDelay is how long a client's request may be silent before the probes begin.
	outageProbeDelay = time.Second
)

// An outageProber sends its own requests, the probes, to find out whether a repository's registry is down. Its result
// permits waivers, and so decides who may read private images. That is why, unlike [registryHealth], it does not count
// the failed requests of clients and members.
type outageProber struct {
	registry probeTarget
	rounds   *transfers.Tasks[time.Time] // by repository, with their start
	failedAt *lru.LRU[string, time.Time] // by the results of outageScope.key
	beganAt  *lru.LRU[string, time.Time] // the first round of a possible outage, by repository
}

// A probeTarget sends the requests that test whether a repository's registry is down.
type probeTarget interface {
	ping(context.Context, upstream.Ref) error
	askAnonymously(context.Context, upstream.Ref) error
	// askWithLogin asks for a cached manifest with the last accepted login, or returns errNoLogin.
	askWithLogin(context.Context, upstream.Ref) error
	// tokenServerFailsAll reports whether a token server that has answered 500 to an anonymous request is down.
	tokenServerFailsAll(context.Context, upstream.Ref) bool
}

// An outageScope says which requests to a registry fail: none, a repository's requests with a login, all of a
// repository's, or all of the host's.
type outageScope int

const (
	noOutage    outageScope = iota
	behindLogin             // only a repository's requests that carry a valid login
	ofRepository
	ofHost
)

func (s outageScope) key(ref upstream.Ref) string {
	if s == ofHost {
		return access.HostOf(ref)
	}
	return fmt.Sprint(ref.Repository(), " ", s)
}

func newOutageProber(registry probeTarget) *outageProber {
	return &outageProber{
		registry: registry,
		rounds:   transfers.NewTasks[time.Time](maxQueries, outageProbeTime),
		failedAt: lru.New[string, time.Time](maxRepositories),
		beganAt:  lru.New[string, time.Time](maxRepositories),
	}
}

// isDown reports whether the last probes of ref's repository or host have shown an outage.
func (o *outageProber) isDown(ref upstream.Ref) bool {
	return o.has(ref, behindLogin, ofRepository, ofHost)
}

func (o *outageProber) has(ref upstream.Ref, scopes ...outageScope) bool {
	return slices.ContainsFunc(scopes, func(s outageScope) bool {
		at, _ := o.failedAt.Get(s.key(ref))
		return time.Since(at) < outageTTL
	})
}

// isDeciding reports whether the first probes of a possible outage of ref's repository began so recently that a waiver
// may still follow. The period covers this node's probes, and then those of a member.
func (o *outageProber) isDeciding(ref upstream.Ref) bool {
	at, _ := o.beganAt.Get(ref.Repository())
	return time.Since(at) < 3*outageProbeTime
}

// noteAnswer records that the registry has answered about ref, which ends an outage of the host or the repository. Only
// a success also ends one of scope behindLogin, because the registry can still refuse requests during that.
func (o *outageProber) noteAnswer(ref upstream.Ref, isSuccess bool) {
	o.failedAt.Delete(ofHost.key(ref))
	o.failedAt.Delete(ofRepository.key(ref))
	if isSuccess {
		o.failedAt.Delete(behindLogin.key(ref))
		o.beganAt.Delete(ref.Repository())
	}
}

// confirm probes ref's repository, and reports whether it is down. Concurrent calls share a round of probes. If the
// outage is already known, it waits at most RecoveryTimeout for a sign of recovery.
func (o *outageProber) confirm(ctx context.Context, ref upstream.Ref) (isDown bool) {
	ref.Tag, ref.Digest = image.DefaultTag, "" // no client may choose a name on which the registry fails
	round, leave, err := o.rounds.Join(ref.Repository(), time.Now,
		func(ctx context.Context, _ *transfers.Task[time.Time]) error { return o.runRound(ctx, ref) })
	if err != nil {
		return false
	}
	defer leave()
	wait := outageProbeTime
	if o.isDown(ref) {
		wait = RecoveryTimeout
	}
	ctx, cancel := context.WithDeadline(ctx, round.Value.Add(wait))
	defer cancel()
	awaitClose(ctx, round.Done)
	return o.isDown(ref)
}

// runRound sends probes, and records their result. It returns errOutageOver at the first one that shows no outage.
func (o *outageProber) runRound(ctx context.Context, ref upstream.Ref) error {
	scopes, wasDown := make([]outageScope, outageProbes), o.isDown(ref)
	if wasDown {
		scopes = scopes[:1]
	}
	if !o.has(ref, behindLogin, ofRepository) && !o.isDeciding(ref) {
		o.beganAt.Set(ref.Repository(), time.Now())
	}
	g, ctx := errgroup.WithContext(ctx)
	for i := range scopes {
		g.Go(func() error {
			if !retry.Sleep(ctx, time.Duration(i)*outageProbeGap) {
				return ctx.Err()
			}
			scopes[i] = o.probe(ctx, ref)
			if scopes[i] == noOutage {
				return errOutageOver
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		o.noteAnswer(ref, true)
		return err
	}
	if wasDown && !o.isDown(ref) { // a pull got an answer meanwhile
		return nil
	}
	scope := slices.Min(scopes)
	o.failedAt.Set(min(scope, ofRepository).key(ref), time.Now())
	if scope != ofHost {
		o.failedAt.Delete(ofHost.key(ref))
	} else if !wasDown || o.has(ref, ofHost) { // one probe is too few to begin an outage
		o.failedAt.Set(ofHost.key(ref), time.Now())
	}
	return nil
}

// probe tests ref's repository once, and returns which requests fail. It asks without a login first. If that is
// inconclusive, it also asks with a login, or pings the registry's /v2/ endpoint.
func (o *outageProber) probe(ctx context.Context, ref upstream.Ref) outageScope {
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), outageProbeTimeout)
	defer cancel()
	ping := sync.OnceValue(func() fault { return faultOf(o.registry.ping(ctx, ref)) })
	// If the request below hangs, it uses up the whole timeout. So the ping starts alongside it after a short delay.
	earlyPing := time.AfterFunc(outageProbeGap, func() { ping() })
	defer earlyPing.Stop()
	anonymous := o.registry.askAnonymously(ctx, ref)
	res := response.Of(anonymous)
	mayNeedLogin := res.FromTokenServer && res.Status == http.StatusInternalServerError
	switch f := faultOf(anonymous); {
	case f == noConnection:
		if atRoot := ping(); atRoot == noConnection {
			return ofHost
		}
		return ofRepository
	case f == serverError && (!mayNeedLogin || o.registry.tokenServerFailsAll(ctx, ref)):
		return ofRepository
	case anonymous == nil:
		return noOutage
	}
	withLogin := o.registry.askWithLogin(ctx, ref)
	mayBeFromProxy := faultOf(anonymous) == errorPage || mayBeErrorPage(anonymous)
	switch {
	case faultOf(withLogin) == serverError:
		return behindLogin
	case withLogin == nil, res.Form == response.JSON, !mayBeFromProxy:
		return noOutage
	}
	if atRoot := ping(); atRoot == errorPage || atRoot == serverError { // some proxies send a page to all without a login
		return ofRepository
	}
	return noOutage
}
