package transfers

import (
	"errors"
	"time"
)

func (o *TrackedPull) addBytes(s Sources) {
	o.FromPeers += s.Peers + s.Neighbours
	o.FromNeighbours += s.Neighbours
	o.FromUpstream += s.Upstream
}

// AddBytes notes what came for a pull. It counts on the day on which the pull began, so that the
// figures of a day are the sums of its pulls.
func (p *PullList) AddBytes(o *TrackedPull, s Sources) {
	if o == nil {
		return
	}
	p.savings.AddReceived(RegistryOf(o.repo), dayOf(o.Started), s)
	p.Update(o, func(o *TrackedPull) { o.addBytes(s) })
}

// PullTransfer is a transfer for the pull that began it, whoever joins later.
type PullTransfer struct {
	list     *PullList
	registry string       // as the book has it
	pull     *TrackedPull // nil: it is not on the list
}

// BeginTransfer notes one more transfer for a pull of a repository; nil is the newest one.
func (p *PullList) BeginTransfer(repo string, o *TrackedPull) *PullTransfer {
	if o == nil {
		o = p.latest(repo)
	}
	l := &PullTransfer{list: p, registry: RegistryOf(repo), pull: o}
	p.Update(l.pull, func(o *TrackedPull) { o.Active, o.wantsContent = o.Active+1, true })
	return l
}

// StartPhase notes what its pull is at until done is called.
func (l *PullTransfer) StartPhase(on int) (done func()) {
	return l.list.StartPhase(l.list.successorOf(l.pull), on)
}

// AddPhase notes what its pull was at for the last while.
func (l *PullTransfer) AddPhase(on int, last time.Duration) {
	l.list.AddPhase(l.list.successorOf(l.pull), on, last)
}

// AddBytes notes what it brought.
func (l *PullTransfer) AddBytes(s Sources) {
	if l.pull == nil {
		l.list.savings.AddReceived(l.registry, dayOf(l.list.now()), s)
	}
	l.list.AddBytes(l.list.successorOf(l.pull), s)
}

// JoinTransfer notes that a pull waits for a transfer that another one began. Where the client of that one
// left, the rest comes for this one.
func (p *PullList) JoinTransfer(o, began *TrackedPull) {
	if o == nil || o == began {
		return
	}
	if began = p.successorOf(began); began == o {
		return
	}
	p.Update(o, func(o *TrackedPull) {
		if began != nil && began.progress.isAborted() && o.ID > began.ID {
			began.successor = o
			return
		}
		o.AddReason("it joined another transfer, which counts the bytes")
	})
}

// successorOf is the pull for which a transfer goes on that another one began.
func (p *PullList) successorOf(o *TrackedPull) *TrackedPull {
	p.mu.Lock()
	defer p.mu.Unlock()
	for o != nil && o.successor != nil { // each is newer than the one before
		o = o.successor
	}
	return o
}

// End notes that it is over. Where the registry tells whether clients got all that they asked for,
// that counts: one may have left, or come back for the rest.
func (l *PullTransfer) End(why string, err error) {
	l.list.Update(l.pull, func(o *TrackedPull) {
		o.Active = max(o.Active-1, 0)
		o.AddReason(why)
		switch {
		case err == nil, o.progress.tracked && errors.Is(err, errNoWaiters):
		case o.progress.tracked:
			o.hasError = true
			o.AddReason(err.Error())
		default:
			o.recordError(err)
		}
	})
}

// AddDocumentBytes notes a document that came for a repository. Clients ask for tags by HEAD first, so it
// may come before the pull that it belongs to. What nodes gave counts once there is one.
func (p *PullList) AddDocumentBytes(repo string, s Sources) {
	o, now := p.latest(repo), p.now()
	if o != nil && p.isActive(o, now) {
		p.AddBytes(o, s)
		return
	}
	p.savings.AddReceived(RegistryOf(repo), dayOf(now), Sources{Upstream: s.Upstream})
	p.mu.Lock()
	defer p.mu.Unlock()
	e, _ := p.unattributed.Peek(repo)
	if now.Sub(e.at) > samePullWindow {
		e = unattributedBytes{}
	}
	p.unattributed.Set(repo, unattributedBytes{now, e.plus(s)})
}

func (p *PullList) isActive(o *TrackedPull, now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return o.isOpen(now)
}

// unattributedBytes is what came when nobody pulled its repository.
type unattributedBytes struct {
	at time.Time
	Sources
}

func (s Sources) plus(o Sources) Sources {
	return Sources{Peers: s.Peers + o.Peers, Upstream: s.Upstream + o.Upstream, Neighbours: s.Neighbours + o.Neighbours}
}

// fromNodes are those without what registries gave.
func (s Sources) fromNodes() Sources { return Sources{Peers: s.Peers, Neighbours: s.Neighbours} }
