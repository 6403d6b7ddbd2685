package node

import "context"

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
