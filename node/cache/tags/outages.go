package tags

import (
	"context"
	"errors"
	"time"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

// IsPartOfOutage reports whether err is caused by an outage of the registry, rather than being its decision about ref.
// It uses only what is already known, and sends no request.
func (m *Answers) IsPartOfOutage(ref upstream.Ref, err error) bool {
	if response.Of(err).RejectsToken() {
		return m.rejectingFor(ref) <= maxRejection && m.get(ref.Repository()).Anonymous == nil
	}
	return outcomeOf(err).isOutage()
}

// IsDecision reports whether err, the result of a request for ref, is a refusal or a 404 by the registry itself, and no
// part of an outage. It may send requests to find that out.
func (ts *Resolver) IsDecision(ctx context.Context, ref upstream.Ref, err error) bool {
	o := ts.classify(ctx, ref, err).outcome
	return o == refused || o == missing
}

// IsFailing reports whether ref's registry is in a known outage, other than one in which it rejects all tokens.
func (ts *Resolver) IsFailing(ref upstream.Ref) bool {
	s := ts.health.state(ref).symptom
	return s != healthy && s != rejectsAll
}

// IsOutage reports whether err means that a registry could not answer.
func IsOutage(err error) bool { return outcomeOf(err).isOutage() }

// IsHelperFailure reports whether err means that a credential helper has failed.
func IsHelperFailure(err error) bool { return outcomeOf(err) == helperFailed }

// IsDenial reports whether the registry itself has refused a request, as opposed to a proxy.
func IsDenial(err error) bool { return outcomeOf(err) == refused }

// RecordSilence records that a request for ref has got no response.
func (ts *Resolver) RecordSilence(who access.Requester, ref upstream.Ref, sentAt time.Time, err error) {
	ts.recordFailure(who, ref, noResponse, sentAt, err)
}

// RecordAnswer updates the state of ref's registry with err, the result of a request that was sent at sentAt. It reports
// whether err is part of an outage, and may send requests to find that out.
func (ts *Resolver) RecordAnswer(
	ctx context.Context, who access.Requester, ref upstream.Ref, sentAt time.Time, err error,
) (isOutage bool) {
	if errors.Is(err, ErrRegistrySilent) {
		ts.recordFailure(who, ref, silent, sentAt, ErrRegistrySilent)
		return true
	}
	r := ts.classify(ctx, ref, err)
	ts.recordHealth(who, ref, sentAt, r)
	return r.outcome.isOutage()
}

// Patience returns how long a request with an old answer waits for ref's registry.
func (ts *Resolver) Patience(ref upstream.Ref) time.Duration {
	return ts.health.timeout(ref, ts.pullConfig.Soon)
}

// AllowsOldAnswer reports whether who gets an old answer about ref after the registry's error err. It calls hasOld only
// in an outage.
func (ts *Resolver) AllowsOldAnswer(
	ctx context.Context, who access.Requester, ref upstream.Ref, err error, hasOld func(context.Context) bool,
) bool {
	facts := ts.registryFacts(who, ref, ts.classify(ctx, ref, err))
	facts.hasImage = facts.registry.isOutage() && hasOld(ctx)
	return decideTag(facts) == serveOld
}
