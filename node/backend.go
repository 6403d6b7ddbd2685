package node

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/imagesearch"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/serve/actions"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// apiBackend connects the API's main routes to their services.
func apiBackend(s *services.Services) httpapi.Backend {
	return httpapi.Backend{
		Node:      s,
		Images:    s.Actions.Images,
		Verifier:  s.Verifier,
		Pinner:    s.Pinner,
		Collector: s.Collector,
		Catalog:   s.Catalog,
		People:    s.Actions.People,
		Peers:     s.Peers,
		Transfers: s.Transfers,
		Logs:      s.Actions.Logs,
		Keys:      s.Actions.Keys,
		Signer:    s.Signer,
		Witnesses: s.Witnesses,
	}
}

// trustAPI implements [httpapi.Trust]. Trusting a person also sets her alias and fetches her log, which the Approver
// does not.
type trustAPI struct {
	*trustpolicy.Approver
	people *actions.People
}

func (t trustAPI) Trusted(ctx context.Context) (api.TrustStatus, error) { return t.people.Trusted(ctx) }

func (t trustAPI) Trust(ctx context.Context, req api.TrustRequest) (api.TrustStatus, error) {
	return t.people.Trust(ctx, req)
}

func (t trustAPI) TrustText(ctx context.Context) ([]byte, error) { return t.PolicyText(ctx) }

// lookerAPI implements [httpapi.Looker].
type lookerAPI struct {
	imagesearch.Service
	reader *fetch.ContentsReader
}

func (l lookerAPI) Look(ctx context.Context, target string) error {
	return l.reader.Discover(ctx, target)
}
