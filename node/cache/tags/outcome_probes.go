package tags

import (
	"context"
	"path"
	"time"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const (
	// classifyTimeout limits the requests that show what an error response means.
	classifyTimeout = 5 * time.Second
	// A broken registry may answer 401 to its own tokens, which looks like a repository that has become private. To
	// tell the two apart, the node asks for up to maxControls other public repositories, the controls. The registry
	// counts as rejecting if it serves none and rejects at least minControls. That finding is reused for rejectionTTL.
	minControls, maxControls = 2, 4
	rejectionTTL             = 5 * time.Second
)

// A result is the error, if any, of a request to a registry, with its class, such as a refusal or an outage.
type result struct {
	outcome outcome
	err     error
	// isDoubtful marks a refusal that may be part of an outage, because too few other repositories could be asked.
	isDoubtful bool
}

// classify returns what err, the result of a request for ref, says about ref and its registry.
func (ts *Resolver) classify(ctx context.Context, ref upstream.Ref, err error) result {
	r, res := result{outcome: outcomeOf(err), err: err}, response.Of(err)
	if r.outcome != missing && r.outcome != refused {
		return r
	}
	ctx, cancel := context.WithTimeout(upstream.Promptly(ctx), classifyTimeout)
	defer cancel()
	switch {
	case res.RejectsToken():
		r.outcome, r.isDoubtful = ts.classifyRejection(ctx, ref)
	case mayBeErrorPage(err):
		if err := ts.deps.Source.Ping(ctx, ref); err != nil {
			r.outcome = down
		}
	}
	if r.outcome.isOutage() {
		ts.deps.Source.ForgetPrivate(ref)
	}
	return r
}

// classifyRejection finds out whether ref's registry rejects the tokens for all public repositories, or only ref's.
func (ts *Resolver) classifyRejection(ctx context.Context, ref upstream.Ref) (_ outcome, isDoubtful bool) {
	repository := ts.memory.get(ref.Repository())
	if repository.Anonymous != nil {
		return refused, !repository.Anonymous.Shared
	}
	tags := ts.memory.publicTags(ref)
	if repository.PublicTag == "" || len(tags) <= minControls {
		tags = append(tags, ts.tagsAtMembers(ctx, ref, answerRequest{List: listPublic})...)
	}
	controls, wasPublic := chooseControls(ref, tags)
	if !wasPublic || len(controls) < minControls {
		return refused, true
	}
	if !ts.rejections.Active(access.HostOf(ref), time.Now()) {
		served, rejected := ts.askControls(ctx, controls)
		if served > 0 {
			ts.memory.setRejecting(ref, time.Time{})
			return refused, false
		}
		if rejected < minControls && ts.memory.get(access.HostOf(ref)).Rejecting.IsZero() {
			return refused, true
		}
		ts.rejections.Set(access.HostOf(ref), time.Now().Add(rejectionTTL))
	}
	ts.memory.setRejecting(ref, ts.deps.Clock.Now())
	return rejecting, false
}

// chooseControls selects the tags with which to test whether ref's registry rejects all tokens. It takes them from the
// public tags of other repositories, and reports whether ref's repository has a public tag too. It prefers other
// namespaces, because an owner may make all of its repositories private at once.
func chooseControls(ref upstream.Ref, tags []upstream.Ref) (controls []upstream.Ref, wasPublic bool) {
	var related []upstream.Ref
	seen := map[string]bool{}
	for _, t := range tags {
		switch name := t.Repository(); {
		case seen[name], access.HostOf(t) != access.HostOf(ref):
		case name == ref.Repository():
			wasPublic = true
		case path.Dir(name) == path.Dir(ref.Repository()):
			related = append(related, t)
		default:
			controls = append(controls, t)
		}
		seen[t.Repository()] = true
	}
	controls = append(controls, related...)
	return controls[:min(len(controls), maxControls)], wasPublic
}

// askControls requests controls, which are public tags of other repositories, to see whether their registry rejects all
// tokens. It counts the tags that the registry serves to the node, and those for which it rejects the token.
func (ts *Resolver) askControls(ctx context.Context, controls []upstream.Ref) (served, rejected int) {
	results := make(chan error, len(controls))
	for _, ref := range controls {
		go func() { results <- ts.checkManifest(ctx, access.As(access.Local), ref) }()
	}
	for range controls {
		switch err := <-results; {
		case err == nil:
			served++
		case response.Of(err).RejectsToken():
			rejected++
		}
	}
	return served, rejected
}

// rejectingFor returns how long ref's registry has rejected all tokens.
func (m *Answers) rejectingFor(ref upstream.Ref) time.Duration {
	return m.now().Sub(m.get(access.HostOf(ref)).Rejecting).Abs()
}

// recordHealth updates the state of ref's registry with the result of a request.
func (ts *Resolver) recordHealth(who access.Requester, ref upstream.Ref, sentAt time.Time, r result) {
	isOwnLogin := who.Login.IsFor(ref.Repository())
	if r.outcome != down && r.outcome != localFault && faultOf(r.err) == noFault {
		ts.deps.Waivers.outages.noteAnswer(ref, r.outcome == answered)
	}
	if !r.outcome.isOutage() {
		ts.RecordLoginResult(who, ref, r.err)
	}
	if status := response.Of(r.err).Status; isOwnLogin && r.outcome == down && status/100 == 4 {
		return // the registry may only dislike that login
	}
	switch r.outcome {
	case localFault, helperFailed:
	case unusable:
		ts.health.update(ref, func(s *registryState) { s.outage = outage{} })
	case down, limited:
		ts.recordFailure(who, ref, symptomOf(r.err, time.Since(sentAt)), sentAt, r.err)
	case rejecting:
		ts.recordFailure(who, ref, rejectsAll, sentAt, r.err)
	case refused, missing:
		if ts.health.state(ref).symptom != rejectsAll { // private repositories are refused in that outage too
			ts.health.succeed(ref)
		}
	case answered:
		ts.health.succeed(ref)
		if !isOwnLogin {
			ts.rejections.Set(access.HostOf(ref), time.Time{})
			ts.memory.setRejecting(ref, time.Time{})
		}
	}
}
