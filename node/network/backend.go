package network

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/query/imagesearch"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/serve/actions"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// APIBackend connects the API's main routes to their services.
func (n *Network) APIBackend() httpapi.Backend {
	return httpapi.Backend{
		Node:      n,
		Images:    n.Actions.Images,
		Verifier:  n.Verifier,
		Pinner:    n.Pinner,
		Collector: n.Collector,
		Catalog:   n.Catalog,
		People:    n.Actions.People,
		Peers:     n.Peers,
		Transfers: n.Transfers,
		Logs:      n.Actions.Logs,
		Keys:      n.Actions.Keys,
		Signer:    n.Signer,
		Witnesses: n.Witnesses,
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
