package transfers

import (
	"context"
	"sync"
)

// KeyedMutex provides a separate mutex for each string key. A caller stops waiting for the lock when its context is
// canceled.
type KeyedMutex struct {
	mu   sync.Mutex
	held map[string]chan struct{} // each channel is closed when its key is unlocked
}

// Lock blocks until it has locked key, and returns the function that unlocks it. It returns an error if ctx ends
// first.
func (k *KeyedMutex) Lock(ctx context.Context, key string) (unlock func(), err error) {
	for {
		k.mu.Lock()
		if k.held == nil {
			k.held = map[string]chan struct{}{}
		}
		busy, taken := k.held[key]
		if !taken {
			done := make(chan struct{})
			k.held[key] = done
			k.mu.Unlock()
			return func() {
				k.mu.Lock()
				delete(k.held, key)
				k.mu.Unlock()
				close(done)
			}, nil
		}
		k.mu.Unlock()
		select {
		case <-busy:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// TryLock locks key if it is free, and reports whether it did.
func (k *KeyedMutex) TryLock(key string) (unlock func(), ok bool) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	unlock, err := k.Lock(ctx, key)
	return unlock, err == nil
}
