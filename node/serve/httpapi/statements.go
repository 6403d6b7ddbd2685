package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

type signer interface {
	Author(ctx context.Context, name string) (api.AuthorStatus, error)
	RetireAuthor(context.Context) (api.AuthorStatus, error)
	Revoke(context.Context, api.RevokeRequest) (api.Revoked, error)
	ProposeKeys(context.Context, api.KeyChange) (api.Said, error)
	Vouch(context.Context, api.VouchRequest) (api.Said, error)
	Transfer(context.Context, api.TransferRequest) (api.Said, error)
	AcceptRepository(context.Context, api.AcceptRequest) (api.Said, error)
}

// Signer adds the routes that describe an author, and sign entries about keys, releases and other authors.
func (m *Mux) Signer(s signer) {
	handle(m, api.RouteAuthor, func(ctx context.Context, p api.AuthorParams) (api.AuthorStatus, error) {
		return s.Author(ctx, p.Author)
	})
	handleNoInput(m, api.RouteRetireAuthor, s.RetireAuthor)
	handle(m, api.RouteRevoke, s.Revoke)
	handle(m, api.RouteProposeKeys, s.ProposeKeys)
	handle(m, api.RouteVouch, s.Vouch)
	handle(m, api.RouteTransfer, s.Transfer)
	handle(m, api.RouteAcceptRepository, s.AcceptRepository)
}

type endorser interface {
	Endorse(context.Context, api.EndorseRequest) (api.Said, error)
	Attest(context.Context, api.AttestRequest) (api.Said, error)
}

// Endorsements adds the routes that sign statements about any image.
func (m *Mux) Endorsements(e endorser) {
	handle(m, api.RouteEndorse, e.Endorse)
	handle(m, api.RouteAttest, e.Attest)
}
