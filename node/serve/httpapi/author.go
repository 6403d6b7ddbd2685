package httpapi

import (
	"context"

	"github.com/dockchains/dockchain/node/api"
)

type keyService interface {
	RotateKeys(context.Context) (api.AuthorStatus, error)
	RecoverKeys(context.Context, api.RecoverRequest) (api.Recovered, error)
}

// Keys adds the routes that replace the author's keys.
func (m *Mux) Keys(keys keyService) {
	handleNoInput(m, api.RouteRotateKeys, keys.RotateKeys)
	handle(m, api.RouteRecoverKeys, keys.RecoverKeys)
}

// Restoration adds the route by which the user confirms, after restoring a backup, that no other node has a copy of the
// author's log.
func (m *Mux) Restoration(nobodyElse func(context.Context) (api.AuthorStatus, error)) {
	handleNoInput(m, api.RouteNobodyElse, nobodyElse)
}

type aliasService interface {
	SetAlias(context.Context, api.Alias) error
	RemoveAlias(ctx context.Context, name string) error
}

// Aliases adds the routes for the user's short names of authors.
func (m *Mux) Aliases(people aliasService, list func(context.Context) ([]api.Alias, error)) {
	handleNoInput(m, api.RouteAliases, func(ctx context.Context) (api.AliasesResponseBody, error) {
		aliases, err := list(ctx)
		return api.AliasesResponseBody{Aliases: orEmpty(aliases)}, err
	})
	handleNoResult(m, api.RouteSetAlias, func(ctx context.Context, p api.SetAliasParams) error {
		return people.SetAlias(ctx, api.Alias{Name: p.Name, Author: p.Body.Author, Force: p.Body.Force})
	})
	handleNoResult(m, api.RouteRemoveAlias, func(ctx context.Context, p api.NameParams) error {
		return people.RemoveAlias(ctx, p.Name)
	})
}
