package tags

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/cache/response"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

const (
	// An outage begins when outageProbes requests have failed, which were sent outageProbeGap apart.
	outageProbes       = 3
	outageProbeGap     = 500 * time.Millisecond
	outageProbeTimeout = 5 * time.Second
	// outageProbeTime is the longest that they take together.
	outageProbeTime = outageProbes*outageProbeGap + outageProbeTimeout
	// outageTTL is how long after the last failed probe one more is enough.
	outageTTL = time.Minute
)

// An outageProber finds out with requests of its own whether a repository's registry cannot be asked. Unlike
// [registryHealth] it decides about access, so the failures of clients and members do not count.
type outageProber struct {
	send     func(context.Context, upstream.Ref) error
	rounds   *transfers.Tasks[time.Time]   // by repository, with their start
	failedAt *cache.LRU[string, time.Time] // by repository
}

func newOutageProber(send func(context.Context, upstream.Ref) error) *outageProber {
	return &outageProber{
		send:     send,
		rounds:   transfers.NewTasks[time.Time](maxQueries, outageProbeTime),
		failedAt: cache.New[string, time.Time](maxRepositories),
	}
}

// isDown reports whether the last probes of ref's repository have shown an outage.
func (o *outageProber) isDown(ref upstream.Ref) bool {
	at, _ := o.failedAt.Get(ref.Repository())
	return time.Since(at) < outageTTL
}

// noteAnswer ends the outage of ref's repository.
func (o *outageProber) noteAnswer(ref upstream.Ref) { o.failedAt.Delete(ref.Repository()) }

// confirm probes ref's repository, and then calls isDown. In a known outage, it waits only for a quick answer.
func (o *outageProber) confirm(ctx context.Context, ref upstream.Ref) (isDown bool) {
	ref.Tag, ref.Digest = image.DefaultTag, "" // no client may choose a name on which the registry fails
	round, leave, err := o.rounds.Join(ref.Repository(), time.Now,
		func(ctx context.Context, _ *transfers.Task[time.Time]) error { return o.probe(ctx, ref) })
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

// probe runs one round, and records its result. It returns errOutageOver at the first probe that shows no outage.
func (o *outageProber) probe(ctx context.Context, ref upstream.Ref) error {
	count, wasDown := outageProbes, o.isDown(ref)
	if wasDown {
		count = 1
	}
	g, ctx := errgroup.WithContext(ctx)
	for i := range count {
		g.Go(func() error {
			if !retry.Sleep(ctx, time.Duration(i)*outageProbeGap) {
				return ctx.Err()
			}
			asking, cancel := context.WithTimeout(upstream.Promptly(ctx), outageProbeTimeout)
			defer cancel()
			if err := o.send(asking, ref); !showsOutage(err) {
				return errOutageOver
			}
			return nil
		})
	}
	err := g.Wait()
	if err != nil {
		o.noteAnswer(ref)
	} else if !wasDown || o.isDown(ref) { // unless a pull got an answer meanwhile
		o.failedAt.Set(ref.Repository(), time.Now())
	}
	return err
}

// showsOutage reports whether a probe could not connect, timed out, or got a server's error.
func showsOutage(err error) bool {
	res := response.Of(err)
	limit, isLimited := errors.AsType[*upstream.RateError](err)
	_, isUnresolved := errors.AsType[*net.DNSError](err)
	switch {
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE), errors.Is(err, upstream.ErrDenied):
		return false
	case res.FromTokenServer && res.Status == http.StatusInternalServerError: // it may only dislike anonymous requests
		return false
	case res.Status != 0:
		return res.Status >= http.StatusInternalServerError
	case isLimited:
		return limit.Busy
	}
	// A load balancer without servers accepts connections, and then closes them.
	return upstream.IsAway(err) || isUnresolved || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}
