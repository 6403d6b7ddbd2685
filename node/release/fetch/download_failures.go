package fetch

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// warningDelay is how long no holder must have sent data before a used-up relay budget is worth a warning.
const warningDelay = time.Second

// relayWarning returns the warning for a download that waits for a relay budget, or "". It logs each new warning. The
// download continues, because another holder, a web seed or a direct connection may turn up.
func (d *download) relayWarning() string {
	budget := d.holders.Failures.RelayBudget()
	if budget == nil || d.external.idle.Elapsed(d.fetcher.deps.Pause.Active()) < warningDelay {
		return ""
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Now().After(d.warningExpiry) {
		d.warning, d.warningExpiry = api.WithRelayAdvice(budget).Error(), budget.Until
		d.fetcher.log.Warn("a download waits for a relay budget", "infohash", d.ih, "err", d.warning)
	}
	return d.warning
}

// explainTimeout adds the holders' last errors to err, if the download under ctx has timed out.
func (d *download) explainTimeout(ctx context.Context, err error) error {
	if !d.hasTimedOut(ctx, err) {
		return err
	}
	if d.lacksHolders() {
		d.fetcher.log.Debug("no holder answers", "infohash", d.ih, "err", err)
		d.fetcher.deps.LocalImages.RecordAvailability(d.ih, false)
		err = api.ErrNoHolderAnswers
	}
	return d.holders.Failures.Explain(err)
}

func (d *download) hasTimedOut(ctx context.Context, err error) bool {
	if !errors.Is(context.Cause(ctx), api.ErrTimeout) || d.fetcher.deps.Pause.Active() {
		return false
	}
	p, isKnown := api.Lookup(err)
	return !isKnown || p.Err == api.ErrTimeout
}

// lacksHolders reports whether no peer has sent anything, or all holders have left.
func (d *download) lacksHolders() bool {
	if d.holders.Failures.RelayBudget() != nil {
		return false
	}
	received, _ := d.sources()
	connected := d.fetcher.deps.Net.Connected()
	isConnected := func(p peer.ID) bool { return slices.Contains(connected, p) }
	return received == 0 || !slices.ContainsFunc(d.holders.Holders(), isConnected)
}

// recordFailure records the error of a request under ctx, unless that was cancelled or p is not a holder.
func recordFailure(ctx context.Context, from *peers.Sources, p peer.ID, err error) {
	if err != nil && ctx.Err() == nil && slices.Contains(from.Reachable.List(), p) {
		from.Failures.Record(p.String(), err)
	}
}
