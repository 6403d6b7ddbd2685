package services

import (
	"log/slog"

	"github.com/dockchains/dockchain/node/serve/actions"
)

// Actions are the user's requests that take steps in several services.
type Actions struct {
	Images *actions.Images
	Keys   *actions.Keys
	Logs   *actions.Logs
	People *actions.People
}

func (s *Services) buildActions(deps Deps, log *slog.Logger) {
	s.Actions.Images = actions.NewImages(actions.ImagesDeps{
		Node:          deps.Node,
		Images:        s.Images,
		RecentResults: s.RecentResults,
		Publisher:     s.Publisher,
		Pinner:        s.Pinner,
		Names:         s.Names,
		Comparer:      s.Comparer,
		Talk:          s.Talk,
		Guests:        s.Guests,
	}, log)
	s.Actions.Keys = actions.NewKeys(actions.KeysDeps{Node: deps.Node, Signer: s.Signer})
	s.Actions.Logs = actions.NewLogs(actions.LogsDeps{
		Node:     deps.Node,
		Syncer:   s.Syncer,
		Reader:   s.Reader,
		Dates:    s.Dates,
		Prover:   s.Prover,
		Verifier: s.Verifier,
	})
	s.Actions.People = actions.NewPeople(actions.PeopleDeps{
		Node:     deps.Node,
		Store:    deps.Store,
		Syncer:   s.Syncer,
		Approver: s.Approver,
		Names:    s.Names,
	}, log)
}
