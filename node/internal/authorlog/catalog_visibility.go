package authorlog

import (
	"context"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// A node that only pulls, as the runners of a CI do, has an author who says nothing. As long as the
// log of this node's author has no more than its beginning, others do not get it, since they would
// keep it for good. Some need it all the same:
//
//	the witnesses of the policy, and nodes that keep copies of the journal: both check signatures
//	everybody, once the data was backed up: others say after a restore how long the log is
//
// A witness that is reached over HTTP may be any peer, so with one of these everybody gets it too.

// logAudience are those who get the log of this node's author before it says anything.
type logAudience struct {
	mu    sync.Mutex
	peers map[peer.ID]bool
	all   bool
}

// ExposeLogTo has a peer get the log of this node's author from its beginning.
func (c *Catalog) ExposeLogTo(p peer.ID) {
	c.audience.mu.Lock()
	defer c.audience.mu.Unlock()
	if c.audience.peers == nil {
		c.audience.peers = map[peer.ID]bool{}
	}
	c.audience.peers[p] = true
}

// ExposeLog has everybody get it.
func (c *Catalog) ExposeLog() error {
	c.audience.mu.Lock()
	c.audience.all = true
	c.audience.mu.Unlock()
	head, err := c.deps.Ledger.Head(c.deps.Me.ID)
	if errdefs.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return c.advertiseHead(head)
}

// ExposeLog has everybody get the log of this node's author now, though it may say nothing yet.
func (signer *Signer) ExposeLog(ctx context.Context) error {
	head, err := signer.deps.Ledger.Head(signer.deps.Me.ID)
	if err != nil || !signer.deps.Catalog.isWithheld(head) {
		return err
	}
	if err := signer.deps.Catalog.ExposeLog(); err != nil {
		return err
	}
	if signer.deps.Net != nil {
		signer.deps.Witnesses.gossipLast(ctx, head)
	}
	return nil
}

// isWithheld reports whether a log is that of this node's author, and says nothing that others are to
// hear.
func (c *Catalog) isWithheld(head ledger.Head) bool {
	if head.Author != c.deps.Me.ID || head.Size > 1 {
		return false
	}
	c.audience.mu.Lock()
	defer c.audience.mu.Unlock()
	return !c.audience.all
}

// isVisibleTo reports whether a peer gets a log that is here.
func (c *Catalog) isVisibleTo(p peer.ID, head ledger.Head) bool {
	if !c.isWithheld(head) {
		return true
	}
	c.audience.mu.Lock()
	defer c.audience.mu.Unlock()
	return c.audience.peers[p]
}

// advertiseHead has others hear of a log, unless it is kept back.
func (c *Catalog) advertiseHead(h ledger.Head) error {
	if c.isWithheld(h) {
		return nil
	}
	return c.Heads.Set(reconcile.Head{Author: h.Author, Size: h.Size, Root: h.Root})
}

// headOf is the head of a log that is here, also where others do not hear of it.
func (c *Catalog) headOf(author ledger.AuthorID) (reconcile.Head, bool) {
	if h, ok := c.Heads.Get(author); ok || author != c.deps.Me.ID {
		return h, ok
	}
	h, err := c.deps.Ledger.Head(author)
	return reconcile.Head{Author: h.Author, Size: h.Size, Root: h.Root}, err == nil
}
