package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

type verifier interface {
	VerifyImage(context.Context, api.VerifyRequest, func(api.Progress)) (api.Verified, error)
	VerifyAll(context.Context, func(api.Progress)) (api.CheckedAll, error)
}

// Verifier adds the routes that check images.
func (m *Mux) Verifier(v verifier) {
	handleStream(m.lending, api.RouteVerify, v.VerifyImage)
	handleStream(m.lending, api.RouteVerifyAll,
		func(ctx context.Context, _ api.EmptyRequestBody, progress func(api.Progress)) (api.CheckedAll, error) {
			return v.VerifyAll(ctx, progress)
		})
}
