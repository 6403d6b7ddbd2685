package notices

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
)

// A frozen log takes no more entries, so each node that stores one collects its restrictions as notices.

// AddEntry stores the verified entry p, if it is a restriction and its log is frozen.
func (s *Service) AddEntry(p *ledger.Proved) {
	if !s.deps.Store.localLog(p.Author()).isFrozen {
		return
	}
	if all, err := decode(p.Encode()); err == nil {
		s.add(p.Author(), withoutHeads(all))
	}
}

// AddHistory verifies a whole history of author's log and stores its restrictions, if the log is frozen.
func (s *Service) AddHistory(ctx context.Context, author ledger.AuthorID, leaves [][]byte, checkpoint []byte) {
	if !s.deps.Store.localLog(author).isFrozen {
		return
	}
	all, err := s.deps.Store.proveHistory(ctx, author, leaves, checkpoint)
	if err != nil {
		s.log.Debug("cannot read another history of a frozen log", "author", author, "err", err)
	}
	s.add(author, all)
}

// AddFromPeer stores the notices that p has about author, if the log is frozen.
func (s *Service) AddFromPeer(ctx context.Context, author ledger.AuthorID, p peer.ID) {
	if !s.deps.Store.localLog(author).isFrozen {
		return
	}
	s.importLog(ctx, author)
	a, err := s.request(ctx, p, request{Author: author, Sum: s.deps.Store.get(author).sum()})
	if err == nil {
		_, err = s.fetch(ctx, p, author, a.List)
	}
	if err != nil {
		s.log.Debug("cannot get notices", "peer", p, "author", author, "err", err)
	}
}
