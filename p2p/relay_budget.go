package p2p

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	relayRate         = 1 << 20 // bytes a second through relays, all raw streams together
	relayBurst        = 32 << 10
	relayBudgetPeriod = time.Hour
)

// relayBudget limits the bytes that raw streams send and receive through relays, because that bandwidth belongs to
// other nodes.
type relayBudget struct {
	max     int64 // bytes per relayBudgetPeriod
	limiter *rate.Limiter

	mu          sync.Mutex
	used        int64
	periodStart time.Time
}

func newRelayBudget(max int64) *relayBudget {
	return &relayBudget{max: max, limiter: rate.NewLimiter(relayRate, relayBurst)}
}

func (b *relayBudget) exhausted() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.renew(time.Now())
	return b.used >= b.max
}

// renew resets the budget if its period has ended. The caller holds mu.
func (b *relayBudget) renew(now time.Time) {
	if now.Sub(b.periodStart) >= relayBudgetPeriod {
		b.periodStart, b.used = now, 0
	}
}

// take charges n relayed bytes to the budget and waits until the rate limit allows them. n must not exceed relayBurst.
// It returns ErrRelayBudget if the budget is exhausted.
func (b *relayBudget) take(ctx context.Context, n int) error {
	b.mu.Lock()
	b.renew(time.Now())
	over := b.used+int64(n) > b.max
	b.used += int64(n)
	b.mu.Unlock()
	if over {
		return ErrRelayBudget
	}
	return b.limiter.WaitN(ctx, n)
}
