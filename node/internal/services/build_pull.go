package services

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/internal/claims"
	"github.com/dockchains/dockchain/node/internal/pull"
)

// buildClaims builds the service that checks claimed names. It is an optional feature, but pulls depend on it.
func (s *Services) buildClaims(f *Features, deps Deps, log *slog.Logger) (err error) {
	if f == nil {
		return nil
	}
	s.Names, err = claims.Open(f.Claims, f.ClaimsEnv, claims.Deps{
		Me:       deps.Me,
		Store:    deps.Store,
		Ledger:   deps.Ledger,
		Clock:    deps.Clock,
		Net:      deps.Net,
		Catalog:  s.Catalog,
		Syncer:   s.Syncer,
		Signer:   s.Signer,
		Approver: s.Approver,
	}, log)
	return err
}

// buildPulls builds the entry for every pull and fetch.
func (s *Services) buildPulls(Config, Deps) error {
	deps := pull.Deps{
		Catalog:  s.Catalog,
		Blocks:   s.Validator.Blocks,
		Rules:    s.Approver,
		Releases: s.Fetcher,
		Mirror:   s.Puller,
		Shares:   s.Sharer,
	}
	if s.Names != nil {
		deps.Domains = s.Names
	}
	s.Pulls = pull.New(deps)
	return nil
}
