package services

import (
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/mirror"
)

// buildAccess builds the checks for private images that clients pull with their own logins.
func (s *Services) buildAccess(cfg Config, deps Deps) (err error) {
	if s.Restricted, err = access.LoadRepositories(deps.Store.Upstream(), mirror.IsCached); err != nil {
		return err
	}
	s.Access = access.NewChecker(mirror.LoginValid(cfg.Site), access.Deps{
		Registries: deps.Registries,
		Restricted: s.Restricted,
		Now:        deps.Clock.Now,
	})
	return nil
}
