package upstream

import "context"

type queueKey struct{}

// WithQueue returns a context whose requests report their waits for a download slot or a rate limit. begins is called
// when a wait starts, and the function that it returns when the wait ends.
func WithQueue(ctx context.Context, begins func() (ends func())) context.Context {
	return context.WithValue(ctx, queueKey{}, begins)
}

// markQueued calls the context's WithQueue callback, if any, and returns the function that ends the wait.
func markQueued(ctx context.Context) (ends func()) {
	if begins, ok := ctx.Value(queueKey{}).(func() func()); ok {
		return begins()
	}
	return func() {}
}
