package services

import (
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// buildAccess loads the repositories that clients pull with their own logins.
func (s *Services) buildAccess(_ Config, deps Deps) (err error) {
	s.Restricted, err = access.LoadRepositories(deps.Store.Upstream(), pulled.IsCached)
	return err
}
