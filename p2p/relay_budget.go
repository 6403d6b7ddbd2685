package p2p

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/sentinel"
)

const (
	relayRate         = 1 << 20 // bytes a second through relays, all raw streams together
	relayBurst        = 32 << 10
	relayBudgetPeriod = time.Hour
	defaultRelayBytes = 64 << 20

	// A node whose budget is used up resets streams with this error code, plus the seconds until the budget renews.
	codeRelayBudget network.StreamErrorCode = 0xdc0000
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

// take charges n relayed bytes to the budget, and reports whether they fit.
func (b *relayBudget) take(n int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.renew(time.Now())
	b.used += int64(n)
	return b.used <= b.max
}

// refusal returns the error for a budget that is exhausted.
func (b *relayBudget) refusal() *sentinel.RelayBudgetError {
	b.mu.Lock()
	defer b.mu.Unlock()
	return &sentinel.RelayBudgetError{Until: b.periodStart.Add(relayBudgetPeriod)}
}

// resetCode returns the code that tells a peer when the budget renews.
func (b *relayBudget) resetCode() network.StreamErrorCode {
	left := max(time.Until(b.refusal().Until), 0)
	return codeRelayBudget + network.StreamErrorCode((left+time.Second-1)/time.Second)
}

// limitsRate reports whether relayRate applies to c. It does unless both this node and the relay have raised their
// budgets. A faster transfer would use up the circuits that a relay grants by default.
func (b *relayBudget) limitsRate(c network.Conn) bool {
	granted, _ := c.Stat().Extra[client.StatLimitData].(uint64)
	return b.max <= defaultRelayBytes || granted <= circuitBytes
}

// explainReset gives the reason for the reset of a relayed stream. It returns other errors unchanged.
func explainReset(err error) error {
	if reset, ok := errors.AsType[*network.StreamError](err); ok {
		left := (time.Duration(reset.ErrorCode) - time.Duration(codeRelayBudget)) * time.Second
		if left >= 0 && left <= relayBudgetPeriod {
			return &sentinel.RelayBudgetError{IsRemote: reset.Remote, Until: time.Now().Add(left)}
		}
	}
	if errors.Is(err, network.ErrReset) { // a relay that ends a circuit gives no reason
		return fmt.Errorf("through a relay: %w", err)
	}
	return err
}
