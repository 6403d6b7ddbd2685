package tags

import (
	"context"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
)

// roundsPerOwnProbe makes a node probe an unreachable registry itself in one of this many retry rounds. In the other
// rounds it relies on the leader. It cannot always do so, because the leader's own route to the registry may be broken.
const roundsPerOwnProbe = 4

// recordFailure records that a request for ref, a tag or a digest, has failed. If the registry is unreachable, it
// repeats the request in the background until the registry responds or no client needs it.
func (ts *Resolver) recordFailure(who access.Requester, ref upstream.Ref, how symptom, sentAt time.Time, err error) {
	ts.health.fail(ref, how, sentAt, err)
	if !how.isUnreachable() {
		return
	}
	who = access.As(who.Role) // a client's login must not outlive its request
	// The task ends by itself. Without it, the next pull notices the end of the outage.
	_, _, _ = ts.probes.Join(access.HostOf(ref), func() any { return nil },
		func(ctx context.Context, _ *transfers.Task[any]) error {
			ts.probeWhileUnreachable(ctx, who, ref)
			return nil
		})
}

func (ts *Resolver) probeWhileUnreachable(ctx context.Context, who access.Requester, ref upstream.Ref) {
	backoff := retry.Backoff{Min: ts.pullConfig.Away, Max: ts.pullConfig.AwayMost}
	for turn, pause := 1, backoff.Min; retry.Sleep(ctx, pause); turn, pause = turn+1, backoff.Next(pause) {
		state := ts.health.state(ref)
		if !state.symptom.isUnreachable() {
			return
		}
		if turn%roundsPerOwnProbe == 0 || ref.Digest != "" || ts.shouldProbe(ctx, ref, state.since) {
			ts.probe(ctx, who, ref)
		}
	}
}

// shouldProbe reports whether this node is the first responsive member for ref's registry, or that member has reached
// the registry since the given time.
func (ts *Resolver) shouldProbe(ctx context.Context, ref upstream.Ref, since time.Time) bool {
	for _, p := range ts.rankedMembers(access.HostOf(ref)) {
		if p == ts.deps.Net.ID() || !ts.mayQueryMembers(ref) {
			break
		}
		asking, cancel := context.WithTimeout(ctx, memberTimeout)
		a, err := requestAnswer(asking, ts.deps.Net, p, answerRequest{Ref: canonicalTag(ref), Refresh: true, Insecure: true})
		cancel()
		if err == nil {
			return a.isKnown() && a.age() < time.Since(since)
		}
	}
	return true
}

// probe checks whether ref's registry has recovered, and records the result. It resolves a tag, or pings the registry if
// ref has a digest, and waits a limited time for the answer.
func (ts *Resolver) probe(ctx context.Context, who access.Requester, ref upstream.Ref) {
	ctx, cancel := context.WithTimeout(ctx, ts.pullConfig.Patience)
	defer cancel()
	if ref.Digest == "" {
		_, _ = ts.query(ctx, who, ref) // it records its own result
	} else if err := ts.deps.Source.Ping(ctx, ref); err == nil {
		ts.health.succeed(ref)
	}
}
