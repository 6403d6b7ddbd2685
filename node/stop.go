package node

import "context"

// stopSignal is a context that is canceled when the API receives a stop request.
type stopSignal struct {
	context.Context
	trigger func()
}

func newStopSignal() stopSignal {
	ctx, cancel := context.WithCancel(context.Background())
	return stopSignal{ctx, cancel}
}

// stopper returns the function that the API calls to stop the node. It returns nil offline, where nothing is running.
func (s stopSignal) stopper(online bool) func() {
	if !online {
		return nil
	}
	return s.trigger
}
