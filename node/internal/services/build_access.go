package services

import (
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
)

// buildAccess loads the repositories that clients pull with their own logins.
func (s *Services) buildAccess(_ Config, deps Deps) (err error) {
	s.Restricted, err = access.LoadRepositories(deps.Store.Upstream(), pulled.IsCached)
	return err
}
