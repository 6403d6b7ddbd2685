package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/testnet/netns"
)

// The idle traffic is the sum of two measurements. The window contains all frequent work. It also contains its share of
// the DHT refreshes, because each node does those at a random phase. Announcements are too rare for any window, so they
// are charged at the cost of a restart, which announces everything and does more besides.
const (
	idleNetworkSize    = 60
	idleImages         = 3
	idleSettleTime     = 10 * time.Minute // until unused connections are closed
	idleWindow         = 10 * time.Minute
	idleRestartTime    = time.Minute
	reannounceInterval = 11 * time.Hour // 12, less jitter
)

func idleTrafficRows() []plannedRow {
	return []plannedRow{
		{
			name: "scale/idle", what: fmt.Sprintf("idle traffic of a node among %d, both ways, mean", idleNetworkSize),
			unit: "GB a month", ours: "scale/idle/traffic", aim: &aim{bound: 2}, digits: 2,
		},
		{name: "scale/idle/peers", what: "the same, connected peers", unit: "peers", ours: "scale/idle/peers"},
	}
}

// An idleNetwork is a simulated internet whose nodes have public addresses and the default transports.
type idleNetwork struct {
	r      *rig
	places []*netns.Place
	nodes  []*nodeProcess
}

// idleTraffic measures the traffic of nodes that have nothing to do.
func (r *rig) idleTraffic(ctx context.Context, s series) (err error) {
	lab, err := netns.New()
	if err != nil {
		return fmt.Errorf("making a network: %w; choose rows with -run", err)
	}
	w := &idleNetwork{r: r}
	defer func() {
		for _, n := range w.nodes {
			n.kill()
		}
		err = errors.Join(err, lab.Close())
	}()
	for i := range idleNetworkSize {
		place, err := lab.Public(netns.Link{})
		if err != nil {
			return err
		}
		w.places = append(w.places, place)
		n, err := w.start(ctx, i)
		if err != nil {
			return err
		}
		w.nodes = append(w.nodes, n)
		if err := r.awaitPeers(ctx, n, min(i, 4)); err != nil {
			return err
		}
	}
	return w.measure(ctx, s)
}

func (w *idleNetwork) start(ctx context.Context, i int) (*nodeProcess, error) {
	home := filepath.Join(w.r.dir, fmt.Sprint("quiet-", i))
	args := []string{"--network", w.r.network, "--work", "16"}
	if i > 0 {
		args = append(args, "--bootstrap", w.places[0].Addr.String())
	}
	return w.r.runIsolated(ctx, w.places[i], home, args...)
}

func (w *idleNetwork) measure(ctx context.Context, s series) error {
	publisher := len(w.nodes) - 1
	if err := w.r.publishTiny(ctx, w.nodes[publisher], idleImages); err != nil {
		return err
	}
	w.r.logf("%d nodes run; waiting for %s", len(w.nodes), idleSettleTime+idleWindow)
	retry.Sleep(ctx, idleSettleTime)
	window, err := trafficDuring(w.places, func() error {
		retry.Sleep(ctx, idleWindow)
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	for _, n := range w.nodes {
		status, err := n.Status(ctx)
		if err != nil {
			return n.failure(err)
		}
		s.add("scale/idle/peers", float64(status.Peers))
	}
	restart, err := trafficDuring(w.places[publisher:], func() error { return w.restart(ctx, publisher) })
	if err != nil {
		return err
	}
	steady := gbPerMonth(window/float64(len(w.nodes)), idleWindow)
	announcing := gbPerMonth(2*restart, reannounceInterval) // a node also serves the announcements of others
	w.r.logf("idle: %.2f GB a month, and at most %.2f for announcing %d images", steady, announcing, idleImages)
	s.add("scale/idle/traffic", steady+announcing)
	return nil
}

// restart restarts node i, and leaves it time to announce its images.
func (w *idleNetwork) restart(ctx context.Context, i int) error {
	if err := w.r.stopNode(w.nodes[i]); err != nil {
		return err
	}
	n, err := w.start(ctx, i)
	if err != nil {
		return err
	}
	w.nodes[i] = n
	retry.Sleep(ctx, idleRestartTime)
	return ctx.Err()
}

// trafficDuring returns the bytes that the places send and receive while f runs.
func trafficDuring(places []*netns.Place, f func() error) (float64, error) {
	var errs []error
	total := func() (sum uint64) {
		for _, p := range places {
			n, err := p.Traffic()
			sum, errs = sum+n, append(errs, err)
		}
		return sum
	}
	before := total()
	errs = append(errs, f())
	after := total()
	return float64(after - before), errors.Join(errs...)
}

func gbPerMonth(bytes float64, per time.Duration) float64 { return bytes / 1e9 / per.Hours() * 30 * 24 }
