package services

import (
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/mirror"
)

// buildAccess builds the checks for private images that clients pull with their own logins. They stay on without
// cfg.CheckAccess for as long as such images are cached.
func (s *Services) buildAccess(cfg Config, deps Deps) (err error) {
	if s.Restricted, err = access.LoadRepositories(deps.Store.Upstream(), mirror.IsCached); err != nil {
		return err
	}
	if registries, ok := deps.Upstream.(access.Registries); ok && (cfg.CheckAccess || len(s.Restricted.All()) > 0) {
		s.Access = access.NewChecker(mirror.LoginValid(cfg.Site), access.Deps{
			Registries: registries,
			Restricted: s.Restricted,
			Now:        deps.Clock.Now,
		})
	}
	return nil
}
