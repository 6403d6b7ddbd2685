package transfers

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// Client represents a registry client during one HTTP request.
type Client struct {
	// Reads is set if the request downloads a layer or config, rather than only checking that it exists.
	Reads bool

	id           clientID
	sent, unsent swarmdefs.Extent // the two parts of the requested range
	fromDisk     bool
	blob         *blobProgress               // nil if it reads no pull's blob
	sending      int64                       // this request's part of blob.sending
	onFinish     func(whole bool, err error) // reports the request's outcome to its pull; nil if it reads no pull's blob
}

// clientID identifies a registry client across connections, by user agent and IP address.
type clientID struct{ agent, machine string }

func clientOf(agent, from string) clientID {
	machine, _, err := net.SplitHostPort(from)
	if err != nil {
		machine = from
	}
	return clientID{truncate(agent, 200), machine}
}

type clientKey struct{}

// WithClient returns a context that carries a new Client with the given user agent and remote address.
func WithClient(ctx context.Context, agent, from string) (context.Context, *Client) {
	c := &Client{id: clientOf(agent, from)}
	return context.WithValue(ctx, clientKey{}, c), c
}

// Machine returns the client's address without the port.
func (c *Client) Machine() string { return c.id.machine }

// SetRange records that the response was for the bytes [from, to), and has sent those before reached.
func (c *Client) SetRange(from, reached, to int64) {
	c.sent, c.unsent = swarmdefs.Extent{From: from, To: reached}, swarmdefs.Extent{From: reached, To: to}
}

// Finish records the end of the request: whether the client received everything, and any error. err may be nil if the
// client disconnected.
func (c *Client) Finish(whole bool, err error) {
	if c.onFinish != nil {
		c.onFinish(whole, err)
		c.onFinish = nil
	}
}

// BeginRead returns the pull that a read of blob d belongs to, and keeps it active until [Client.Finish]. If ctx has
// no client or the client has no pull, it returns the repository's newest pull.
func (p *PullList) BeginRead(ctx context.Context, repo string, d digest.Digest) *TrackedPull {
	c, _ := ctx.Value(clientKey{}).(*Client)
	if c == nil || c.Reads {
		p.reads.Record(d)
	}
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
		p.Update(o, func(o *TrackedPull) {
			c.blob = o.beginRead(d)
			if o.usedName == "" && !p.isConfig(digest.Digest(o.Digest), d) {
				p.recordPull(o, true)
			}
		})
		c.onFinish = func(whole bool, err error) {
			p.reads.Record(d)
			p.Update(o, func(o *TrackedPull) { o.endRead(c, d, whole, err, p.now()) })
		}
	}
	return o
}

// findActive returns a client's newest open pull of repo, preferring one whose image contains blob d.
func (p *PullList) findActive(who clientID, repo string, d digest.Digest) (newest *TrackedPull) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pickByBlob(p.clientPulls(who, repo), d)
}

// clientPulls returns a client's open pulls of repo, newest first. The caller holds mu.
func (p *PullList) clientPulls(who clientID, repo string) (out []*TrackedPull) {
	now := p.now().UTC()
	for i := len(p.list) - 1; i >= 0; i-- {
		if o := p.list[i]; o.repo == repo && o.belongsTo(who) && o.isOpen(now) {
			out = append(out, o)
		}
	}
	return out
}

// maxCheckedImages limits the images in which pickByBlob looks for a blob. A client that walks through a repository's
// tags has more open pulls than there are cached listings.
const maxCheckedImages = 64

// pickByBlob returns the first pull whose image contains blob d, or else the first pull. The caller holds mu.
func (p *PullList) pickByBlob(all []*TrackedPull, d digest.Digest) *TrackedPull {
	if len(all) == 0 {
		return nil
	}
	otherImage := func(o *TrackedPull) bool { return o.Digest != all[0].Digest }
	if p.imageHasBlob == nil || !slices.ContainsFunc(all, otherImage) {
		return all[0]
	}
	checked := map[string]bool{} // each check reads and parses manifests
	for _, o := range all {
		if o.Digest != "" && !checked[o.Digest] && p.imageHasBlob(digest.Digest(o.Digest), d) {
			return o
		}
		checked[o.Digest] = true
		if len(checked) == maxCheckedImages {
			break
		}
	}
	return all[0]
}

// belongsTo reports whether o could be a pull by the given client. Pulls from before a restart have no address, and
// match by user agent.
func (o *TrackedPull) belongsTo(who clientID) bool {
	return o.Client == who.agent && (o.restored || o.machine == who.machine)
}

// clientProgress tracks the blob reads of a pull's client.
type clientProgress struct {
	tracked    bool                   // this node's registry server reports whether each blob read completed
	requests   int                    // reads in progress
	incomplete map[digest.Digest]bool // blobs that the client received only in part
	blobs      map[digest.Digest]*blobProgress
	readEnds   map[digest.Digest]time.Time // when each blob's last read ended; zero during a read
}

// blobProgress combines a client's requests for one blob.
type blobProgress struct {
	sent          rangeSet
	abandoned     rangeSet // what responses had left to send when the client hung up
	wasDownloaded bool     // its download has counted the bytes

	// Requests update these without the lock.
	size       atomic.Int64
	sending    atomic.Int64 // bytes sent by requests that have not ended
	isStreamed atomic.Bool  // it was requested before its download had ended
}

func (o *TrackedPull) beginRead(d digest.Digest) *blobProgress {
	if o.progress.readEnds == nil {
		o.progress.readEnds = map[digest.Digest]time.Time{}
		o.progress.blobs = map[digest.Digest]*blobProgress{}
	}
	if o.progress.blobs[d] == nil {
		o.progress.blobs[d] = &blobProgress{}
	}
	o.progress.readEnds[d] = time.Time{}
	o.progress.tracked, o.wantsContent = true, true
	o.progress.requests++
	return o.progress.blobs[d]
}

func (o *TrackedPull) endRead(c *Client, d digest.Digest, whole bool, err error, now time.Time) {
	if err != nil && !errors.Is(err, context.Canceled) {
		o.noteError(err)
	}
	r := &o.progress
	r.requests--
	r.readEnds[d] = now
	if err != nil {
		delete(r.readEnds, d)
	}
	b := r.blobs[d]
	b.sending.Add(-c.sending)
	b.wasDownloaded = b.wasDownloaded || !c.fromDisk
	if added := b.sent.add(c.sent); !b.wasDownloaded {
		o.FromDisk += added
	}
	b.abandoned.add(c.unsent)
	// containerd asks for open ranges, and hangs up where its next part begins.
	if whole || (err == nil && len(b.abandoned) > 0 && b.sent.covers(b.abandoned)) {
		delete(r.incomplete, d)
		return
	}
	if r.incomplete == nil {
		r.incomplete = map[digest.Digest]bool{}
	}
	r.incomplete[d] = true
}

// isAborted reports whether the client stopped partway through a blob and has not resumed.
func (r *clientProgress) isAborted() bool { return r.requests == 0 && len(r.incomplete) > 0 }
