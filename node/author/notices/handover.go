package notices

import (
	"context"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// custodians is how many nodes should have an author's notices: Kademlia's k.
	custodians = 20
	// handoverInterval is about how often a custodian checks its routing table for changes.
	handoverInterval = 8 * time.Second
	// maxHandovers limits the offers to one node after one check.
	maxHandovers = 64
	// maxHandoverRetries is how often failed offers are repeated while the routing table stays the same.
	maxHandoverRetries = 2
)

// handoverLoop offers notices to the nodes that have come near their keys, until ctx ends.
func (s *Service) handoverLoop(ctx context.Context) {
	var table []peer.ID
	tries := 0
	for s.deps.Router != nil && retry.Sleep(ctx, retry.Jitter(handoverInterval, 0.5, 1.5)) {
		if now := s.deps.Router.Nearest(nil, math.MaxInt); !slices.Equal(now, table) {
			table, tries = now, 1+maxHandoverRetries
		}
		if tries == 0 {
			continue
		}
		due := s.dueHandovers()
		accepted := s.handOver(ctx, due)
		if len(due) == 0 {
			tries = 0
		} else if accepted == 0 {
			tries--
		}
	}
}

// dueHandovers returns the authors in custody that each of their nearest nodes has not been offered. Mere heads come
// last.
func (s *Service) dueHandovers() map[peer.ID][]ledger.AuthorID {
	due, heads := map[peer.ID][]ledger.AuthorID{}, map[peer.ID][]ledger.AuthorID{}
	for author, set := range s.deps.Store.all() {
		to := heads
		if set.isUrgent() {
			to = due
		}
		s.reschedule(author, func(sc *schedule) {
			if sc.offerAt.IsZero() {
				return
			}
			nearest := s.nearest(author)
			sc.holders = slices.DeleteFunc(sc.holders, func(p peer.ID) bool { return !slices.Contains(nearest, p) })
			for _, p := range nearest {
				if !slices.Contains(sc.holders, p) {
					to[p] = append(to[p], author)
				}
			}
		})
	}
	for p, authors := range heads {
		due[p] = append(due[p], authors...)
	}
	return due
}

func (s *Service) nearest(author ledger.AuthorID) []peer.ID {
	if s.deps.Router == nil {
		return nil
	}
	return s.deps.Router.Nearest(peers.LogKey(author), custodians)
}

// handOver makes the first offers that are due to each node, and returns how many were answered.
func (s *Service) handOver(ctx context.Context, due map[peer.ID][]ledger.AuthorID) int64 {
	var answered atomic.Int64
	var g errgroup.Group
	g.SetLimit(maxOffering)
	for p, authors := range due {
		g.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, handoverInterval)
			defer cancel()
			for _, author := range authors[:min(len(authors), maxHandovers)] {
				offer := request{Author: author, Sum: s.deps.Store.get(author).sum(), Offer: true}
				if _, err := s.request(ctx, p, offer); err != nil {
					return err
				}
				s.reschedule(author, func(sc *schedule) { sc.holders = append(sc.holders, p) })
				answered.Add(1)
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		s.log.Debug("cannot offer notices to a new node", "err", err)
	}
	return answered.Load()
}
