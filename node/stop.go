package node

import (
	"context"
	"errors"
)

// stopSignal ends when somebody stops the node by its API.
type stopSignal struct {
	context.Context
	trigger func()
}

func newStopSignal() stopSignal {
	ctx, cancel := context.WithCancel(context.Background())
	return stopSignal{ctx, cancel}
}

// stopper is for the API; a data directory that a command has opened is nothing to stop.
func (s stopSignal) stopper(online bool) func() {
	if !online {
		return nil
	}
	return s.trigger
}

// Run serves until ctx ends, an essential part fails or somebody stops the node by its API,
// which is no error.
func (n *Node) Run(ctx context.Context) error {
	serving, end := context.WithCancel(ctx)
	defer end()
	defer context.AfterFunc(n.stopSignal, end)()
	err := n.serve(serving)
	if n.stopSignal.Err() != nil && ctx.Err() == nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}
