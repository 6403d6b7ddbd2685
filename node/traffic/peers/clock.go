package peers

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
)

// Limits for querying peers' clocks.
const (
	maxClockPeers = 16
	clockTimeout  = 3 * time.Second
)

// clockBaseline holds the wall and monotonic clock readings at startup.
type clockBaseline struct{ wall, monotonic time.Time }

func newClockBaseline(now func() time.Time) clockBaseline {
	return clockBaseline{wall: now().Round(0), monotonic: time.Now()}
}

// drift returns how much further the wall clock has advanced than the monotonic clock since the baseline.
func (t clockBaseline) drift(now time.Time) time.Duration {
	return now.Round(0).Sub(t.wall) - time.Since(t.monotonic)
}

// HandleTime responds to a peer with this node's time, in Unix milliseconds.
func (ps *Peers) HandleTime(_ context.Context, _ peer.ID, req []byte) ([]byte, error) {
	if len(req) != 0 {
		return nil, fmt.Errorf("%w: a time request must be empty", api.ErrMalformed)
	}
	return strconv.AppendInt(nil, ps.deps.Clock.Now().UnixMilli(), 10), nil
}

// decodeTime parses an OpTime response: Unix milliseconds in decimal.
func decodeTime(b []byte) (time.Time, error) {
	if len(b) > 20 {
		return time.Time{}, fmt.Errorf("%w: a time of %d bytes", api.ErrMalformed, len(b))
	}
	ms, err := strconv.ParseInt(string(b), 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("%w: %w", api.ErrMalformed, err)
	}
	return time.UnixMilli(ms), nil
}

// Clock asks peers for their time.
func (ps *Peers) Clock(ctx context.Context) (api.ClockStatus, error) {
	s := api.ClockStatus{Now: ps.deps.Clock.Now(), Stepped: ps.baseline.drift(ps.deps.Clock.Now()).Seconds()}
	peers := ps.deps.Net.Connected()
	peers = peers[:min(len(peers), maxClockPeers)]
	ctx, cancel := context.WithTimeout(ctx, clockTimeout)
	defer cancel()
	ahead := make([]*float64, len(peers))
	var wg sync.WaitGroup
	for i, p := range peers {
		wg.Go(func() { ahead[i] = ps.clockOffset(ctx, p) })
	}
	wg.Wait()
	var all []float64
	for _, a := range ahead {
		if a != nil {
			all = append(all, *a)
		}
	}
	slices.Sort(all)
	if s.Peers = len(all); s.Peers > 0 {
		s.Ahead = all[(len(all)-1)/2]
	}
	return s, nil
}

// clockOffset returns how many seconds this node's clock is ahead of p's, allowing for half the round trip. It returns
// nil without a valid response.
func (ps *Peers) clockOffset(ctx context.Context, p peer.ID) *float64 {
	asked, began := ps.deps.Clock.Now(), time.Now()
	b, err := ps.deps.Net.Request(ctx, p, OpTime, nil)
	if err != nil {
		return nil
	}
	theirs, err := decodeTime(b)
	if err != nil {
		return nil
	}
	ahead := asked.Add(time.Since(began) / 2).Sub(theirs).Seconds()
	return &ahead
}
