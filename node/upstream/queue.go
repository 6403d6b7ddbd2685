package upstream

import "context"

type queueKey struct{}

// WithQueue has it noted when a request waits for its turn: begins is called then, and what it gives
// when the wait is over.
func WithQueue(ctx context.Context, begins func() (ends func())) context.Context {
	return context.WithValue(ctx, queueKey{}, begins)
}

// markQueued notes that a request waits from now on.
func markQueued(ctx context.Context) (ends func()) {
	if begins, ok := ctx.Value(queueKey{}).(func() func()); ok {
		return begins()
	}
	return func() {}
}
