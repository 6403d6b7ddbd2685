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
