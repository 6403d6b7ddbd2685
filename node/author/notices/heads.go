package notices

import (
	"context"
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// This file decides when a head enters the DHT. See the package comment.

// Hear stores what is urgent in a gossiped entry or evidence about author, if this node is a custodian. So a notice
// reaches the DHT even if its signer fails to offer it. The caller has verified data.
func (s *Service) Hear(author ledger.AuthorID, data []byte) {
	if !s.isNear(author) {
		return
	}
	all, err := decode(data)
	if err != nil {
		return
	}
	st := s.deps.Store.Status(author)
	isUrgent := func(n *notice) bool { return n.revoke != nil || n.version.Keys > max(st.Log.Keys, st.Head.Keys) }
	if !slices.ContainsFunc(all, isUrgent) {
		all = withoutHeads(all)
	}
	s.add(author, all)
	s.takeCustody(author, false)
}

// OnLogStored stores the notices of the local copy of author's log, with its head, if this node is a custodian.
func (s *Service) OnLogStored(ctx context.Context, author ledger.AuthorID) {
	if s.isNear(author) {
		s.importLog(ctx, author)
		s.takeCustody(author, false)
		s.enforceLimit()
	}
}

// AddOwnHead stores a verified head of this node's own log for the next offer. The head must be urgent, or another node
// must have its entries.
func (s *Service) AddOwnHead(head *ledger.Proved) {
	all, err := decode(head.Encode())
	if err == nil && !s.deps.Store.localLog(head.Author()).isFrozen {
		s.add(head.Author(), all)
	}
}

func (s *Service) isNear(author ledger.AuthorID) bool {
	return s.deps.Router != nil && s.deps.Router.IsClosest(peers.LogKey(author))
}
