package exchange

import (
	"context"

	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// Types for the user's trust policy: who is trusted, and which signatures images need.
type (
	TrustStatus   = trustpolicy.TrustStatus
	TrustedPerson = trustpolicy.TrustedPerson
	TrustedKey    = trustpolicy.TrustedKey
	TrustRequest  = trustpolicy.TrustRequest
	TrustRule     = trustpolicy.TrustRule
)

// Trusted returns the trusted people and the signature rules.
func (x *Exchange) Trusted(ctx context.Context) (TrustStatus, error) {
	return x.services().Actions.People.Trusted(ctx)
}

// TrustText returns the contents of the trust file.
func (x *Exchange) TrustText(ctx context.Context) ([]byte, error) {
	return x.services().Approver.PolicyText(ctx)
}

// Trust adds keys to a trusted person. In a node, the person's name also becomes an alias of their author ID.
func (x *Exchange) Trust(ctx context.Context, req TrustRequest) (TrustStatus, error) {
	return x.services().Actions.People.Trust(ctx, req)
}

// Distrust removes a trusted person, or only the given keys.
func (x *Exchange) Distrust(ctx context.Context, name string, keys ...string) (TrustStatus, error) {
	return x.services().Approver.Distrust(ctx, name, keys...)
}

// Require adds a signature rule.
func (x *Exchange) Require(ctx context.Context, r TrustRule) (TrustStatus, error) {
	return x.services().Approver.Require(ctx, r)
}

// Unrequire removes the rule that requires signatures on the images that match the pattern images.
func (x *Exchange) Unrequire(ctx context.Context, images string) (TrustStatus, error) {
	return x.services().Approver.Unrequire(ctx, images)
}

// TrustBroken returns the error that makes the trust file unusable, or nil.
//
// Deprecated: Use [Exchange.Trusted] or [github.com/dockchains/dockchain/node/api.Client.Trusted], whose result has the
// error's text in Problem.
func (x *Exchange) TrustBroken() error { return x.services().Approver.PolicyError() }

// Unnamed lists the trusted authors without an alias.
func (x *Exchange) Unnamed() []Alias { return x.services().Approver.Unnamed() }

// MeetTrusted starts fetching the logs of newly trusted people.
func (x *Exchange) MeetTrusted() { x.services().Approver.PrefetchLogs() }
