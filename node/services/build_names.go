package services

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
)

// buildPolicyFile builds the reader of trust.toml, which has the user's names for people as well as the rules.
func (s *Services) buildPolicyFile(cfg Config, deps Deps) error {
	s.PolicyFile = trustpolicy.NewPolicyFile(cfg.TrustFile, trustpolicy.PolicyFileDeps{
		Store:      deps.Store,
		IsRegistry: deps.IsRegistry,
		OnUpdate:   func() { s.PinState.Recheck() }, // a new rule may need the signatures of pins
	}, s.Log)
	return nil
}

// buildNameResolver builds the service that resolves names that authors claim, such as domains. It
// must be built before the catalog, which uses it.
func (s *Services) buildNameResolver(f *Features, deps Deps, log *slog.Logger) (err error) {
	s.NameResolver, err = claims.OpenResolver(f.Claims, f.ClaimsEnv, claims.ResolverDeps{
		Me:     deps.Me,
		Store:  deps.Store,
		Ledger: deps.Ledger,
		Clock:  deps.Clock,
		People: s.PolicyFile.People,
	}, log)
	return err
}

// buildClaims builds the service with which authors claim and look up names such as domains. It
// must be built before the pull service, which uses it.
func (s *Services) buildClaims(f *Features, deps Deps, log *slog.Logger) error {
	s.Names = claims.New(claims.Deps{
		Me:       deps.Me,
		Store:    deps.Store,
		Ledger:   deps.Ledger,
		Clock:    deps.Clock,
		Net:      deps.Net,
		Resolver: s.NameResolver,
		Catalog:  s.Catalog,
		Syncer:   s.Syncer,
		Signer:   s.Signer,
	}, log)
	return nil
}
