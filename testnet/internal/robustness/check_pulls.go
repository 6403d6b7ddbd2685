package robustness

import (
	"errors"
	"slices"
	"time"

	"github.com/dockchains/dockchain/testnet/internal/world"
)

const (
	maxPullTime       = 90 * time.Second // without the time in which the registry is down or the machine is frozen
	maxOutagePullTime = 30 * time.Second // a longer pull has waited for the registry, not used a member
	revocationTime    = 45 * time.Second // until a connected member knows
)

func (r *run) checkPull(p *pull) {
	r.check(!errors.Is(p.Err, world.ErrWrongBytes), violation{rule: rightBytes, pull: p}, "the bytes differ")
	took := p.Took - r.timeBlocked(p)
	r.check(took <= maxPullTime, violation{rule: noHang, pull: p}, "it took %v without a reason", took)
	switch {
	case p.tag == nil:
		r.checkRelease(p)
	case !p.isAllowed() && p.tag.openInOutage && r.had(p.member, failing|silent|frozen, p.period().andBefore(time.Second)):
		r.checkSuccess(p)
		r.checkAnswer(p)
	case !p.isAllowed():
		r.check(p.Received() == 0 && p.Digest == "", violation{rule: privacy, pull: p}, "%d bytes leaked", p.Received())
	default:
		r.checkSuccess(p)
		r.checkAnswer(p)
	}
}

// timeBlocked returns for how much of a pull the registry was down or the machine was frozen, in whole seconds.
func (r *run) timeBlocked(p *pull) (total time.Duration) {
	for at := p.Began; at.Before(p.period().to); at = at.Add(time.Second) {
		if r.had(p.member, outage|frozen, period{at, at}) {
			total += time.Second
		}
	}
	return total
}

func (r *run) checkSuccess(p *pull) {
	if errors.Is(p.Err, world.ErrHungUp) || !p.isOfImage() || r.had(p.member, down|frozen, p.period()) {
		return
	}
	if !r.had(nil, outage, p.period()) && p.isAllowed() {
		r.check(p.Err == nil, violation{rule: pullWorks, pull: p}, "the registry has the image")
		return
	}
	var holders []*world.Member
	for _, m := range r.site {
		last := r.newestAnswer(m, p.tag, p.Began)
		knowsName := p.byDigest || last != nil && last.Digest == p.image.Root.Digest
		if knowsName && r.held(m, p.image, p.period()) && r.connected(m, p.member, p.period()) && r.mayServe(m, p) {
			holders = append(holders, m)
		}
	}
	if holders != nil {
		v := violation{rule: outageWorks, pull: p}
		r.check(p.Err == nil && p.Took <= maxOutagePullTime, v, "%v have the image", holders)
	}
}

// mayServe reports whether the manual lets holder serve p in an outage.
func (r *run) mayServe(holder *world.Member, p *pull) bool {
	if !p.tag.openInOutage {
		return !p.tag.private || holder == p.member && hasLogin(holder)
	}
	return slices.ContainsFunc(r.faults, func(f *fault) bool {
		return f.kind&(failing|silent) != 0 && !f.from.After(p.Began) && f.to.After(p.period().to)
	}) && !r.had(nil, limiting, p.period().andBefore(time.Minute)) // a node waits out a rate limit before it probes
}

func (r *run) checkAnswer(p *pull) {
	if p.byDigest || p.Digest == "" {
		return
	}
	// After an outage, the node gives the registry only 0.3 s until it has answered once.
	countsAsDown := p.Warning != "" && r.had(nil, delaying, p.period()) &&
		r.had(p.member, outage|frozen|flaky, p.period().andBefore(time.Minute))
	// If the answer for a tag is missing or late, the node serves the cached one with a warning.
	missedAnswer := p.Warning != "" && r.had(nil, flaky, p.period())
	if !r.had(p.member, outage|frozen|down, p.period()) && !countsAsDown && !missedAnswer {
		r.check(p.answer() >= p.tag.versionAt(p.Began), violation{rule: currentTag, pull: p}, "the tag has changed")
	}
	if earlier := r.newestAnswer(p.member, p.tag, p.Began); earlier != nil {
		v := violation{rule: noRollback, pull: p}
		r.check(p.answer() >= earlier.answer(), v, "it knew better at %.3f", r.w.Elapsed(earlier.Began).Seconds())
	}
}

func (r *run) checkRelease(p *pull) {
	switch {
	case p.image == r.revoked && r.mustKnowRevocation(p.member, p.Began):
		r.check(p.Err != nil && p.Received() == 0, violation{rule: revokedRefused, pull: p}, "the author has revoked it")
	case p.image == r.release && r.connected(r.author, p.member, p.period()):
		r.check(p.Got(r.release), violation{rule: releaseWorks, pull: p}, "the author is reachable")
	}
}

// mustKnowRevocation reports whether m was connected to the author for long enough between the revocation and now.
func (r *run) mustKnowRevocation(m *world.Member, now time.Time) bool {
	for at := r.revokedAt; now.Sub(at) >= revocationTime; at = at.Add(time.Second) {
		if r.connected(r.author, m, period{at, at.Add(revocationTime)}) && !r.had(m, wiped, period{at, now}) {
			return true
		}
	}
	return false
}
