package keeper

import (
	"context"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
)

// History is what a keeper says about an image in the signer's log. The log's state has no key for that, so nothing
// proves that it is complete. Use it only where a lie costs a warning or a repeated entry.
type History struct {
	IsRevoked bool     `json:"revoked,omitempty"`   // one of its releases is
	Documents []uint64 `json:"documents,omitempty"` // the entries of its current README and layer indexes
}

// History asks the keeper about the image root.
func (s *Session) History(ctx context.Context, root digest.Digest) (History, error) {
	res, err := s.askWithoutLog(ctx, request{History: root})
	return res.History, err
}

// UseProofs sets s.Excerpt. It sends nothing.
func (s *Session) UseProofs() {
	ask := func(ctx context.Context, query []byte) ([]byte, error) {
		res, err := s.askWithoutLog(ctx, request{Prove: query})
		return res.Proofs, err
	}
	s.Excerpt = ledger.NewExcerpt(s.signer.Ledger.Network(), s.signer.Author, ask)
}

// EndProofs clears s.Excerpt. It gives up the lease, so that no other signer waits for the download of the log.
func (s *Session) EndProofs() {
	if s.Excerpt = nil; s.hasTurn {
		s.Close()
	}
}

// askWithoutLog returns [ledger.ErrUnsettled] if the keeper cannot answer q.
func (s *Session) askWithoutLog(ctx context.Context, q request) (res response, _ error) {
	err := s.Retry(ctx, func(ctx context.Context) (err error) {
		res, err = s.call(ctx, q, nil)
		return err
	})
	if err == nil && !res.HasProofs {
		err = fmt.Errorf("%w: the keeper has none", ledger.ErrUnsettled)
	}
	return res, err
}

// prove answers prove and history. A failure is no refusal, because the signer can still fetch the log.
func (s *serverSession) prove(ctx context.Context, q request) response {
	var err error
	res := response{HasProofs: true}
	if q.Prove != nil {
		res.Proofs, err = s.deps.Ledger.ProveExcerpt(ctx, s.uploads.Author, q.Prove)
	} else if err = q.History.Validate(); err == nil {
		res.History, err = s.deps.Images.History(s.uploads.Author, q.History)
	}
	if err != nil {
		s.server.log.Debug("a signer gets no proofs", "peer", s.from, "err", err)
		return response{}
	}
	return res
}
