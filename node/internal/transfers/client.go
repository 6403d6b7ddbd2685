package transfers

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/opencontainers/go-digest"
)

// Client is a client of the registry, for as long as one request of its lasts.
type Client struct {
	// Reads says that it wants the bytes of a layer or config, and not only whether there is one.
	Reads bool

	id       clientID
	onFinish func(whole bool, err error) // nil: it reads nothing of a pull
}

// clientID is how the requests of one client are known: they come over several connections.
type clientID struct{ agent, machine string }

func clientOf(agent, from string) clientID {
	machine, _, err := net.SplitHostPort(from)
	if err != nil {
		machine = from
	}
	return clientID{truncate(agent, 200), machine}
}

type clientKey struct{}

// WithClient notes in a context whose request it is.
func WithClient(ctx context.Context, agent, from string) (context.Context, *Client) {
	c := &Client{id: clientOf(agent, from)}
	return context.WithValue(ctx, clientKey{}, c), c
}

// Machine returns the client's address without the port.
func (c *Client) Machine() string { return c.id.machine }

// Finish tells whether the client got all that it asked for, or else why not, unless it left.
func (c *Client) Finish(whole bool, err error) {
	if c.onFinish != nil {
		c.onFinish(whole, err)
		c.onFinish = nil
	}
}

// BeginRead gives the pull for which a client opens a part of an image, and has it go on until the
// client has that. Without a client, or where it pulls nothing, it is the newest of the repository.
func (p *PullList) BeginRead(ctx context.Context, repo string, d digest.Digest) *TrackedPull {
	c, _ := ctx.Value(clientKey{}).(*Client)
	if c == nil {
		return p.latest(repo)
	}
	o := p.findActive(c.id, repo, d)
	if o == nil && c.Reads {
		o = p.beginFromLookup(c.id, repo, d)
	}
	if o == nil {
		return p.latest(repo)
	}
	if c.Reads && c.onFinish == nil && !o.restored {
		p.Update(o, func(o *TrackedPull) { o.beginRead(d) })
		c.onFinish = func(whole bool, err error) {
			p.Update(o, func(o *TrackedPull) { o.endRead(d, whole, err, p.now()) })
		}
	}
	return o
}

// findActive is the newest pull of a client that goes on, and of several the one whose image has a part.
func (p *PullList) findActive(who clientID, repo string, d digest.Digest) (newest *TrackedPull) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pickByBlob(p.clientPulls(who, repo), d)
}

// clientPulls are the pulls of a repository that a client is at, the newest first. The caller holds mu.
func (p *PullList) clientPulls(who clientID, repo string) (out []*TrackedPull) {
	now := p.now().UTC()
	for i := len(p.list) - 1; i >= 0; i-- {
		if o := p.list[i]; o.repo == repo && o.belongsTo(who) && o.isOpen(now) {
			out = append(out, o)
		}
	}
	return out
}

// pickByBlob is the first of some pulls whose image has a part, or else simply the first one. The caller
// holds mu.
func (p *PullList) pickByBlob(all []*TrackedPull, d digest.Digest) *TrackedPull {
	if len(all) == 0 {
		return nil
	}
	if len(all) > 1 && p.imageHasBlob != nil {
		for _, o := range all {
			if o.Digest != "" && p.imageHasBlob(digest.Digest(o.Digest), d) {
				return o
			}
		}
	}
	return all[0]
}

// belongsTo reports whether a pull may be one of a client. Before a restart its machine was not noted.
func (o *TrackedPull) belongsTo(who clientID) bool {
	return o.Client == who.agent && (o.restored || o.machine == who.machine)
}

// clientProgress is how far the client of a pull is.
type clientProgress struct {
	tracked    bool                        // it reads over the registry, which tells whether it got all
	requests   int                         // requests
	incomplete map[digest.Digest]bool      // what it has only a part of
	readEnds   map[digest.Digest]time.Time // when it last read each blob; zero while it reads
}

func (o *TrackedPull) beginRead(d digest.Digest) {
	if o.progress.readEnds == nil {
		o.progress.readEnds = map[digest.Digest]time.Time{}
	}
	o.progress.readEnds[d] = time.Time{}
	o.progress.tracked, o.wantsContent = true, true
	o.progress.requests++
}

func (o *TrackedPull) endRead(d digest.Digest, whole bool, err error, now time.Time) {
	if err != nil && !errors.Is(err, context.Canceled) {
		o.hasError = true
		o.AddReason(err.Error())
	}
	r := &o.progress
	r.requests--
	r.readEnds[d] = now
	if err != nil {
		delete(r.readEnds, d)
	}
	if whole {
		delete(r.incomplete, d)
		return
	}
	if r.incomplete == nil {
		r.incomplete = map[digest.Digest]bool{}
	}
	r.incomplete[d] = true
}

// isAborted reports whether the client left in the middle of something, and did not come back for it.
func (r *clientProgress) isAborted() bool { return r.requests == 0 && len(r.incomplete) > 0 }
