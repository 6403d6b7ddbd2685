package network

import "github.com/dockchains/dockchain/node/serve/actions"

// Actions are the user's requests that take steps in several services.
type Actions struct {
	Images *actions.Images
	Keys   *actions.Keys
	Logs   *actions.Logs
	People *actions.People
}

func (n *Network) buildActions() error {
	n.Actions.Images = actions.NewImages(actions.ImagesDeps{
		Node:          actionsAdapter{n},
		Images:        n.Images,
		RecentResults: n.RecentResults,
		Publisher:     n.Publisher,
		Pinner:        n.Pinner,
		Names:         n.Names,
		Comparer:      n.Comparer,
		Talk:          n.Talk,
		Guests:        n.Guests,
	}, n.log)
	n.Actions.Keys = actions.NewKeys(actions.KeysDeps{Node: actionsAdapter{n}, Signer: n.Signer})
	n.Actions.Logs = actions.NewLogs(actions.LogsDeps{
		Node:     actionsAdapter{n},
		Syncer:   n.Syncer,
		Reader:   n.Reader,
		Dates:    n.Dates,
		Prover:   n.Prover,
		Verifier: n.Verifier,
	})
	n.Actions.People = actions.NewPeople(actions.PeopleDeps{
		Node:     actionsAdapter{n},
		Store:    n.Store,
		Syncer:   n.Syncer,
		Approver: n.Approver,
		Names:    n.Names,
	}, n.log)
	return nil
}
