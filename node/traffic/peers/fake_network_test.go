package peers

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/reputation"
)

const (
	roundTrip  = 10 * time.Millisecond
	slowDelay  = 2 * time.Second
	lookupTime = 5 * time.Second // a lookup finds its providers at once, then waits for a DHT node that has left
)

type fakeRefusal struct{}

func (fakeRefusal) Error() string { return "not found" }
func (fakeRefusal) Refusal()      {}

// fakeNetwork has peers whose IDs say how they respond: good, slow, empty or gone, with an optional number.
type fakeNetwork struct {
	Network
	providers []peer.ID

	mu        sync.Mutex
	connected []peer.ID
	asked     []peer.ID // by get
}

func (*fakeNetwork) IsOnline() bool { return true }

func (n *fakeNetwork) peers() *Peers {
	return New(Deps{Net: n, Reputation: reputation.New(reputation.Config{})}, slog.New(slog.DiscardHandler))
}

func (n *fakeNetwork) ID() peer.ID { return "self" }

func (n *fakeNetwork) Connected() []peer.ID {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.connected)
}

func (n *fakeNetwork) connect(p peer.ID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.connected = append(n.connected, p)
}

func (n *fakeNetwork) FindProviders(ctx context.Context, _ []byte, _ int) <-chan peer.AddrInfo {
	found := make(chan peer.AddrInfo, len(n.providers))
	for _, p := range n.providers {
		found <- peer.AddrInfo{ID: p}
	}
	go func() {
		retry.Sleep(ctx, lookupTime)
		close(found)
	}()
	return found
}

func (n *fakeNetwork) Request(ctx context.Context, p peer.ID, _ string, _ []byte) ([]byte, error) {
	switch strings.TrimRight(string(p), "0123456789") {
	case "good":
		retry.Sleep(ctx, roundTrip)
	case "slow":
		retry.Sleep(ctx, slowDelay)
	case "empty":
		return nil, fmt.Errorf("requesting: %w", fakeRefusal{})
	default:
		<-ctx.Done()
	}
	return nil, ctx.Err()
}

// get requests content from p, and returns p's name.
func (n *fakeNetwork) get(ctx context.Context, p peer.ID) (string, error) {
	n.mu.Lock()
	n.asked = append(n.asked, p)
	n.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, QueryTimeout)
	defer cancel()
	_, err := n.Request(ctx, p, OpBlob, nil)
	return string(p), err
}

func numbered(kind string, n int) []peer.ID {
	ids := make([]peer.ID, n)
	for i := range ids {
		ids[i] = peer.ID(fmt.Sprint(kind, i))
	}
	return ids
}
