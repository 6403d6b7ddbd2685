package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/views"
	"github.com/dockchains/dockchain/node/store"
)

// backend is the exchange, with what only the node knows added to its status.
type backend struct {
	*exchange.Exchange
	node *Node
}

func (b backend) Status(ctx context.Context) (views.Status, error) {
	s, err := b.Exchange.Status(ctx)
	s.Version, s.Network, s.Home, s.Addresses = b.node.cfg.Version, b.node.cfg.Network, b.node.cfg.Home, b.node.Addresses()
	if err == nil {
		s.Revoked, err = b.node.services.Collector.Revoked(ctx)
	}
	if s.FurtherNetworks = b.node.secondaries.names(); b.node.members != nil {
		private := b.node.networkStatus()
		s.Private = &private
	}
	s.Timestamps, s.MissingKeys = b.node.services.Stamper.Status(), b.node.services.Sealer.Problems()
	s.RateLimits = b.node.rateLimits()
	if err == nil {
		s.News, err = b.node.services.News.Counts(ctx)
	}
	if err == nil {
		s.Talk, err = b.node.services.Talk.Unread()
	}
	s.ChangedNames, s.Guests = b.node.services.Names.Changed(), b.node.services.Guests.Status()
	s.JournalEndpoints = b.node.journalEndpoints()
	s.JournalCopiedTo, s.JournalCopies = b.JournalsCopied(b.node.journal.Size())
	if s.Storage != nil {
		s.Storage.Fault = b.node.disk.Fault(b.node.cfg.Home)
	}
	if b.node.host != nil {
		s.Joined = string(b.node.host.CameBy())
		s.Saved = b.node.swarm.Stats().Saved() + b.node.registry.Saved()
		s.Found = b.node.exchange.Found()
	}
	return s, err
}

// Show adds where a release was built from, and the number of its threads.
func (b backend) Show(ctx context.Context, target string) (authorlog.Shown, error) {
	s, err := b.Exchange.Show(ctx, target)
	if err == nil {
		b.node.services.Comparer.Describe(ctx, &s)
		b.countTalk(&s.Found)
	}
	return s, err
}

// Publish has the registry show what is released under a name that was deleted there.
func (b backend) Publish(ctx context.Context, req images.PublishRequest, report func(transfers.Progress)) (images.Published, error) {
	got, err := b.Exchange.Publish(ctx, req, report)
	if err != nil {
		return got, err
	}
	name, _ := strings.CutPrefix(got.Ref, authorlog.SelfAuthor+"/")
	if err := b.node.registry.Released(name, digest.Digest(got.Digest)); err != nil {
		b.node.log.Warn("a released image stays deleted in the registry", "ref", got.Ref, "err", err)
	}
	if repo, tag, ok := strings.Cut(name, ":"); ok && got.Proposal == "" {
		got.Guests = b.node.services.Guests.Links(repo, tag)
	}
	return got, nil
}

// RecoverKeys has this node take another peer id at its next start where copies of its data
// directory are left behind: as long as they share one, peers hear only one of them.
func (b backend) RecoverKeys(ctx context.Context, req authorlog.RecoverRequest) (authorlog.Recovered, error) {
	got, err := b.Exchange.RecoverKeys(ctx, req)
	if err != nil || !req.Alone {
		return got, err
	}
	return got, b.takeOtherID()
}

// RotateKeys does the same where such a copy is left behind.
func (b backend) RotateKeys(ctx context.Context) (authorlog.AuthorStatus, error) {
	copied := b.node.host != nil && len(b.node.host.Copies()) > 0
	got, err := b.Exchange.RotateKeys(ctx)
	if err != nil || !copied {
		return got, err
	}
	return got, b.takeOtherID()
}

func (b backend) takeOtherID() error {
	if err := os.Remove(b.node.cfg.peerKey()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the keys were changed, but copies of this node keep its peer id: %w", err)
	}
	return nil
}

// rememberPeer keeps the addresses of a peer that was reached, to join by after
// a restart.
func (n *Node) rememberPeer(id peer.ID, addrs []string) {
	if err := n.store.SavePeers(store.Peer{ID: id.String(), Addrs: addrs, Seen: time.Now()}); err != nil {
		n.log.Warn("cannot save a peer", "peer", id, "err", err)
	}
}

// readinessChecks are the conditions of readiness.
func (n *Node) readinessChecks() []api.Check {
	return []api.Check{
		{Name: "data", Run: func(context.Context) error {
			_, err := os.Stat(n.cfg.Home)
			return err
		}},
		{Name: "peers", Warning: true, Run: func(context.Context) error {
			if n.host == nil || len(n.host.Peers()) == 0 {
				return errors.New("no peer is connected")
			}
			return nil
		}},
		{Name: "trust", Warning: true, Run: func(context.Context) error { return n.exchange.TrustBroken() }},
	}
}
