package site

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
)

const (
	// viewTimeout is how long one member may take to respond in a fan-out. fanoutTimeout limits the whole fan-out.
	viewTimeout, fanoutTimeout = 2 * time.Second, 8 * time.Second
	// maxAskedMembers limits the members that a fan-out asks. It reports the others as missed.
	maxAskedMembers = 1000
	// maxRoutes limits the routes that a fan-out considers for one member.
	maxRoutes = 4
	// rerouteInterval is the shortest pause between two searches for new routes.
	rerouteInterval = 3 * time.Second
)

// Values of Member.Reason.
const (
	ReasonSilent      = "silent"
	ReasonLeft        = "left"
	ReasonUnsupported = "unsupported"
	ReasonUnreached   = "unreached"
)

// AskMembers sends req to all other members, and calls accept with each response, one call at a time. It returns the
// members that it missed, sorted by name. These include the ones for which accept returned an error.
//
// op must be in forwardedOps. req may have 32 KiB, and a response MaxViewResponse bytes.
func (s *Site) AskMembers(
	ctx context.Context, op string, req []byte, accept func(from api.SiteMember, response []byte) error,
) (missed []api.SiteMember, err error) {
	if !s.HasSecret() {
		return nil, errNoSite
	}
	var accepting sync.Mutex
	return s.fanOut(ctx, func(ctx context.Context, r route) routeOutcome {
		b, o := s.sendRouted(ctx, routedRequest{Route: r, Op: op, Body: req, Timeout: viewTimeout})
		if o != outcomeAnswered {
			return o
		}
		accepting.Lock()
		defer accepting.Unlock()
		if err := accept(s.members.directory.get(r.recipient()).member(), b); err != nil {
			s.log.Debug("a member's response is invalid", "peer", r.recipient(), "op", op, "err", err)
			return outcomeRefused
		}
		return outcomeAnswered
	}), nil
}

// QueryMember sends req to the member p, and returns the response. Without a connection to p, it uses the route of the
// last fan-out, and searches for another if that is broken.
func (s *Site) QueryMember(ctx context.Context, p peer.ID, op string, req []byte) ([]byte, error) {
	send := func() ([]byte, routeOutcome) {
		r := route{p}
		if !s.IsMember(p) {
			r = s.members.directory.get(p).route
		}
		return s.sendRouted(ctx, routedRequest{Route: r, Op: op, Body: req, Timeout: maxMemberTimeout})
	}
	b, o := send()
	if o == outcomeNoRoute {
		s.reroute(ctx)
		b, o = send()
	}
	if o != outcomeAnswered {
		return nil, fmt.Errorf("asking a member: %s", o.reason())
	}
	return b, nil
}

// reroute renews the routes to all members, unless that has just been done.
func (s *Site) reroute(ctx context.Context) {
	if s.rerouting.Acquire(ctx, 1) != nil {
		return
	}
	defer s.rerouting.Release(1)
	if time.Since(s.rerouted) > rerouteInterval {
		s.fanOut(ctx, func(context.Context, route) routeOutcome { return outcomeAnswered })
		s.rerouted = time.Now()
	}
}

// reason returns the Member.Reason for a request that was not answered.
func (o routeOutcome) reason() string {
	switch o {
	case outcomeRefused:
		return ReasonUnsupported
	case outcomeSilent:
		return ReasonSilent
	}
	return ReasonUnreached
}

// A fanout is one breadth-first search of the site. Only members that have just sent their roster become forwarders,
// so a dead or hung member hides no others.
type fanout struct {
	site    *Site
	ask     func(context.Context, route) routeOutcome
	workers sync.WaitGroup

	mu       sync.Mutex
	targets  map[peer.ID]*fanoutTarget
	branches map[peer.ID]*fanoutBranch // by first hop
	asked    int                       // targets that have a route
}

// A fanoutTarget is a member to which some member has a connection.
type fanoutTarget struct {
	firstHops []peer.ID // of the routes found so far
	spare     []route   // routes that were skipped while another was tried
	isClaimed bool      // a route is being tried, or has reached the member
	outcome   routeOutcome
}

// A fanoutBranch queues the routes with one first hop. A target waits in several branches, and the first with a free
// worker claims it. That spreads the load.
type fanoutBranch struct {
	queue   []route
	workers int
}

// fanOut calls ask with a route to each member, concurrently, and returns the members that did not answer.
func (s *Site) fanOut(ctx context.Context, ask func(context.Context, route) routeOutcome) (missed []api.SiteMember) {
	ctx, cancel := context.WithTimeout(ctx, fanoutTimeout)
	defer cancel()
	f := &fanout{site: s, ask: ask, targets: map[peer.ID]*fanoutTarget{}, branches: map[peer.ID]*fanoutBranch{}}
	f.discover(ctx, nil, roster{connected: s.members.list()})
	f.workers.Wait()
	return f.missed()
}

// discover adds the members in the roster of the member at the end of via.
func (f *fanout) discover(ctx context.Context, via route, found roster) {
	f.mu.Lock()
	defer f.mu.Unlock()
	forwards := len(via) < maxHops
	for _, p := range found.connected {
		t := f.targets[p]
		if t == nil {
			if p == f.site.deps.Net.ID() || len(f.targets) == maxKnownPeers {
				continue
			}
			t = &fanoutTarget{outcome: outcomeNoRoute}
			f.targets[p] = t
			f.site.members.directory.noteConnected(p)
		}
		if forwards && t.outcome == outcomeNoRoute && len(t.firstHops) < maxRoutes {
			f.addRoute(ctx, t, append(slices.Clip(via), p))
		}
	}
}

// addRoute queues r, unless t has a route with the same first hop. The caller holds mu.
func (f *fanout) addRoute(ctx context.Context, t *fanoutTarget, r route) {
	isFirst := len(t.firstHops) == 0
	if slices.Contains(t.firstHops, r[0]) || (isFirst && f.asked == maxAskedMembers) {
		return
	}
	if isFirst {
		f.asked++
	}
	t.firstHops = append(t.firstHops, r[0])
	f.enqueue(ctx, r)
}

// enqueue adds r to its branch. The caller holds mu.
func (f *fanout) enqueue(ctx context.Context, r route) {
	b := f.branches[r[0]]
	if b == nil {
		b = &fanoutBranch{}
		f.branches[r[0]] = b
	}
	b.queue = append(b.queue, r)
	f.startWorkers(ctx, b)
}

// startWorkers tries as many routes of b as may be open at once. The caller holds mu.
func (f *fanout) startWorkers(ctx context.Context, b *fanoutBranch) {
	for ; len(b.queue) > 0 && b.workers < MaxRequestsPerHop && ctx.Err() == nil; b.queue = b.queue[1:] {
		r := b.queue[0]
		t := f.targets[r.recipient()]
		if t.isClaimed {
			t.spare = append(t.spare, r)
			continue
		}
		t.isClaimed = true
		b.workers++
		f.workers.Go(func() { f.finish(ctx, b, t, f.try(ctx, r)) })
	}
}

func (f *fanout) try(ctx context.Context, r route) routeOutcome {
	found, o := f.site.fetchRoster(ctx, r)
	if o != outcomeAnswered {
		return o
	}
	f.discover(ctx, r, found)
	return f.ask(ctx, r)
}

// finish records how a route to t ended. If it was broken, the spare routes get their turn.
func (f *fanout) finish(ctx context.Context, b *fanoutBranch, t *fanoutTarget, o routeOutcome) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if t.outcome = o; o == outcomeNoRoute {
		spare := t.spare
		t.isClaimed, t.spare = false, nil
		for _, r := range spare {
			f.enqueue(ctx, r)
		}
	}
	b.workers--
	f.startWorkers(ctx, b)
}

// missed returns the targets that did not answer, and the recent members to which nobody has a connection.
func (f *fanout) missed() (all []api.SiteMember) {
	directory := f.site.members.directory
	add := func(record memberRecord, reason string) {
		m := record.member()
		if m.Reason = reason; record.Leaving {
			m.Reason = ReasonLeft
		}
		all = append(all, m)
	}
	for p, t := range f.targets {
		if t.outcome != outcomeAnswered {
			add(directory.get(p), t.outcome.reason())
		}
	}
	for p, record := range directory.recent() {
		if f.targets[p] == nil && !f.site.IsMember(p) { // a member that joined meanwhile was not expected
			add(record, ReasonSilent)
		}
	}
	slices.SortFunc(all, compareMembers)
	return all
}

func compareMembers(a, b api.SiteMember) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Peer, b.Peer))
}

// MaxFanoutTime is the longest that [Site.AskMembers] takes.
const MaxFanoutTime = fanoutTimeout + viewTimeout
