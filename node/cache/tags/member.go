package tags

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/response"
)

const (
	// memberTimeout is how long a pull waits for all members, in case one has a newer answer than the others.
	// memberShortTimeout applies instead if this node could serve the tag by itself.
	memberTimeout      = time.Second
	memberShortTimeout = 600 * time.Millisecond
	// memberCooldown is how long pulls do not wait for a member that was late, unless nobody else has an answer.
	memberCooldown = 30 * time.Second
	// LastResortTimeout is how long a request that would otherwise fail waits for silent neighbours, and for the
	// members that a node has not met since its start.
	LastResortTimeout = 5 * time.Second
)

// mayQueryMembers reports whether members are worth asking for tag ref without a waiver.
func (ts *Resolver) mayQueryMembers(ref upstream.Ref) bool {
	return !ts.deps.Source.IsKnownPrivate(ref)
}

// rankedMembers returns this node and the responsive members in an order that is the same on every node. The first is
// the leader, which asks the registry host for all of them.
func (ts *Resolver) rankedMembers(host string) []peer.ID {
	return peers.Rank(host, append(slices.DeleteFunc(ts.deps.Site.Members(), ts.isLate), ts.deps.Net.ID()))
}

func (ts *Resolver) isLate(p peer.ID) bool { return ts.lateMembers.Active(string(p), time.Now()) }

// pollMembers asks members about tag ref, and remembers their answers. It waits up to timeout, but not for members that
// were recently late. Answers that arrive after it returns are still remembered.
func (ts *Resolver) pollMembers(ctx context.Context, ref upstream.Ref, timeout time.Duration) {
	if len(ts.deps.Site.Members()) == 0 {
		return
	}
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if leader := ts.rankedMembers(access.HostOf(ref))[0]; leader != ts.deps.Net.ID() && ts.mayQueryMembers(ref) {
		leaderDone := ts.askMember(leader, ref, true) // it may reach the registry
		defer awaitClose(waiting, leaderDone)
	}
	surveying, cancel := context.WithTimeout(ctx, timeout/2)
	defer cancel()
	pending := map[peer.ID]<-chan struct{}{}
	for _, p := range ts.deps.Site.MembersWithTag(surveying, canonicalTag(ref)) {
		wasLate := ts.isLate(p)
		done := ts.askMember(p, ref, false)
		if !wasLate {
			pending[p] = done
		}
	}
	for p, done := range pending {
		hasResponded := awaitClose(waiting, done)
		if !hasResponded && ctx.Err() == nil {
			ts.lateMembers.Set(string(p), time.Now().Add(memberCooldown))
		}
	}
}

// pollAllMembers asks every member about tag ref, and remembers their answers. It waits up to memberTimeout, even for
// members that were recently late. It reports whether all have responded, which is false while this node is still
// joining its site.
func (ts *Resolver) pollAllMembers(ctx context.Context, ref upstream.Ref) (isComplete bool) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	isComplete = !ts.deps.Site.IsJoining()
	var pending []<-chan struct{}
	for _, p := range ts.deps.Site.Members() {
		pending = append(pending, ts.askMember(p, ref, false))
	}
	for _, done := range pending {
		hasResponded := awaitClose(ctx, done)
		isComplete = isComplete && hasResponded
	}
	return isComplete
}

// awaitClose reports whether done is closed before ctx ends.
func awaitClose(ctx context.Context, done <-chan struct{}) bool {
	select {
	case <-done:
	case <-ctx.Done():
	}
	return isClosed(done)
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// askMember adds p's answer for tag ref to the memory, in the background. With refresh, p first tries the registry.
func (ts *Resolver) askMember(p peer.ID, ref upstream.Ref, refresh bool) (done <-chan struct{}) {
	q := answerRequest{Ref: canonicalTag(ref), Refresh: refresh, Waive: true, Insecure: !ts.verifies(ref)}
	task, leave, err := ts.polls.Join(fmt.Sprint(p, q), func() any { return nil },
		func(ctx context.Context, _ *transfers.Task[any]) error {
			// An age counts from the request, so that a delay cannot make an answer look newer. After a long delay,
			// a second request gets a closer time.
			for range 2 {
				sentAt := time.Now()
				a, err := requestAnswer(ctx, ts.deps.Net, p, q)
				if err != nil {
					break
				}
				took := time.Since(sentAt)
				ts.lateMembers.Set(string(p), time.Time{})
				ts.receive(p, ref, a, sentAt)
				if took < memberTimeout || !a.isKnown() {
					break
				}
			}
			return nil
		})
	if err != nil {
		return nil // counts as silent, so the next round asks again
	}
	leave()
	return task.Done
}

// receive takes from a, the response of member p about tag ref, what applies to this node.
func (ts *Resolver) receive(p peer.ID, ref upstream.Ref, a answerResponse, sentAt time.Time) {
	if a.Waived && a.Root != nil {
		ts.deps.Waivers.Receive(ref.Repository(), a.Root.Digest)
	}
	if a.Waived || ts.mayQueryMembers(ref) {
		ts.hear(p, ref, a, sentAt)
	}
	if a.Outsiders != nil && ts.mayQueryMembers(ref) {
		ts.hearForOutsiders(p, ref, *a.Outsiders, sentAt)
	}
}

// hear remembers said, the answer of member p about tag ref. sentAt is the result of time.Now when this node sent its
// request. The answer's age is counted back from then.
func (ts *Resolver) hear(p peer.ID, ref upstream.Ref, said answerResponse, sentAt time.Time) {
	alias, isSameTag := ts.aliasOfHeard(ref, said.Renamed, said.Direct)
	if !isSameTag || !ts.isShared(p, ref) {
		return // the tag stands for other images on that machine
	}
	lacksTagAtOtherSource := said.Root == nil && said.Renamed != ts.Renamed(ref)
	if lacksTagAtOtherSource && ts.alias(ref) != "" && ts.answerFor(ref).Image == nil {
		return // the tag may exist only at this machine's mirrors
	}
	at, now := ts.deps.Clock.At(sentAt).Add(-said.age()), ts.deps.Clock.Now()
	slack := time.Duration(said.Slack) * time.Millisecond
	var rec pulled.TagRecord
	if said.Root != nil {
		rec = ts.heardRecord(p, ref, said, sentAt, alias)
	}
	isNews := ts.changeImage(ref, func(a *answer) {
		switch {
		case said.Root != nil:
			a.hearImage(rec, now)
		case !said.isKnown():
		case !said.Waived:
			reason := response.OneLine(said.Reason)
			a.hearRefusal(refusal{At: at, Slack: slack, Missing: said.Missing, Reason: reason, Shared: true})
		case a.Ban == nil || at.After(a.Ban.At):
			a.Ban = &refusal{At: at, Missing: said.Missing}
		}
	})
	if isNews {
		ts.memory.save()
	}
}

// hearForOutsiders remembers said, the second answer about tag ref that member p has sent for outsiders. Its image is
// known to be public, so outsiders may get it even if it came from a mirror.
func (ts *Resolver) hearForOutsiders(p peer.ID, ref upstream.Ref, said answerResponse, sentAt time.Time) {
	alias, isSameTag := ts.aliasOfHeard(ref, said.Renamed, said.Direct)
	if !isSameTag || !ts.isShared(p, ref) {
		return
	}
	at, now := ts.deps.Clock.At(sentAt).Add(-said.age()), ts.deps.Clock.Now()
	var rec pulled.TagRecord
	if said.Root != nil {
		rec = ts.heardRecord(p, ref, said, sentAt, alias)
	}
	isNews := ts.changeImage(ref, func(a *answer) {
		switch last := a.registryAnswer(); {
		case said.Root != nil:
			a.hearImage(rec, now)
			a.keepForOutsiders(&rec)
		case a.Withdrawn != nil && !at.After(a.Withdrawn.At):
		case last == nil || last.FromMirror || at.After(last.Checked.Add(last.Slack)):
			a.Withdrawn = &refusal{At: at, Missing: said.Missing, Reason: response.OneLine(said.Reason), Shared: true}
		}
	})
	if isNews {
		ts.memory.save()
	}
}

// heardRecord converts said, the answer of member p, into a tag record. said.Root must not be nil. sentAt is when this
// node sent its request.
func (ts *Resolver) heardRecord(
	p peer.ID, ref upstream.Ref, said answerResponse, sentAt time.Time, alias string,
) pulled.TagRecord {
	return pulled.TagRecord{
		Root:       *said.Root,
		Checked:    ts.deps.Clock.At(sentAt).Add(-said.age()),
		Slack:      time.Duration(said.Slack) * time.Millisecond,
		FromMember: p.String(),
		FromMirror: said.Mirror,
		Alias:      alias,
		Anonymous:  !said.Waived,
		Waived:     said.Waived,
		Unverified: !said.Verified && !ts.verifies(ref), // or the member would not have sent such an answer
	}
}

// tagsAtMembers asks the members for the list of tags that q.List selects for ref, and returns all their tags.
func (ts *Resolver) tagsAtMembers(ctx context.Context, ref upstream.Ref, q answerRequest) (tags []upstream.Ref) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	q.Ref, q.Insecure = canonicalTag(ref), !ts.verifies(ref)
	members := slices.DeleteFunc(ts.deps.Site.Members(), func(p peer.ID) bool { return !ts.isShared(p, ref) })
	for _, a := range requestAnswers(ctx, ts.deps.Net, members, q) {
		for _, name := range a.Tags {
			if t, err := upstream.ParseRef(name); err == nil && t.Tag != "" && t.Digest == "" {
				tags = append(tags, t)
			}
		}
	}
	return tags
}
