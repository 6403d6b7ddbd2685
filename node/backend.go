package node

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/serve/actions"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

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
