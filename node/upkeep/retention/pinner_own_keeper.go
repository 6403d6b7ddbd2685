package retention

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/node/cache/seeders"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// A keeperAnswer says whether the user's keeper had a release.
type keeperAnswer struct {
	from  peer.ID
	has   bool
	asked time.Time
}

// keeperAnswers remembers, for each of the user's current releases, whether her keeper had it when last asked.
type keeperAnswers struct {
	mu   sync.Mutex
	last map[metainfo.Infohash]keeperAnswer
}

// get returns what keeper last said about whether it has the release ih. It returns the zero value if no answer is
// known, or if the answer came from another node.
func (k *keeperAnswers) get(ih metainfo.Infohash, keeper peer.ID) keeperAnswer {
	k.mu.Lock()
	defer k.mu.Unlock()
	if a := k.last[ih]; a.from == keeper {
		return a
	}
	return keeperAnswer{}
}

// set records a, the keeper's answer about whether it has the release ih, unless a later answer is known.
func (k *keeperAnswers) set(ih metainfo.Infohash, a keeperAnswer) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.last == nil {
		k.last = map[metainfo.Infohash]keeperAnswer{}
	}
	if !k.last[ih].asked.After(a.asked) {
		k.last[ih] = a
	}
}

// prune forgets the answers about releases that are not in current, which was read from the log at the time listed. It
// keeps later answers, because they may be about releases that were made after that time.
func (k *keeperAnswers) prune(current []release, listed time.Time) {
	isCurrent := map[metainfo.Infohash]bool{}
	for _, r := range current {
		isCurrent[r.infohash] = true
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.last, func(ih metainfo.Infohash, a keeperAnswer) bool {
		return !isCurrent[ih] && a.asked.Before(listed)
	})
}

func (pn *Pinner) keeper() peer.ID {
	if pn.deps.Keeper == nil {
		return ""
	}
	return pn.deps.Keeper()
}

// checkKeeper asks the user's keeper whether it has the user's current releases, including those that were signed on
// other machines. It skips those about which it has asked recently, and returns the time until it should run again. It
// never dials the keeper. So an unreachable keeper costs nothing, and its last answers stay.
func (pn *Pinner) checkKeeper(ctx context.Context, _ *int) time.Duration {
	keeper, idle := pn.keeper(), pn.deps.PinState.Cfg.recheckEvery()/scarceSpeedup
	if pn.deps.Pause.Active() || !slices.Contains(pn.deps.Net.Connected(), keeper) {
		return idle
	}
	listed := time.Now()
	own, err := pn.ownTags(ctx)
	if err != nil {
		return idle // Pinner.checks logs it
	}
	pn.atKeeper.prune(own, listed)
	due := slices.DeleteFunc(own, func(r release) bool { return !pn.isKeeperDue(r, keeper) })
	slices.SortStableFunc(due, func(a, b release) int {
		return pn.atKeeper.get(a.infohash, keeper).asked.Compare(pn.atKeeper.get(b.infohash, keeper).asked)
	})
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	for i, r := range due {
		if i == maxChecksPerRound {
			return checkPause
		}
		if !pn.askKeeper(ctx, r, keeper) {
			break
		}
	}
	return idle
}

// isKeeperDue reports whether it is time to ask keeper again whether it has r. The usual interval is
// StorageConfig.CheckEvery. For a new release that the keeper lacked, it is half the release's age, because the keeper
// may still be fetching it.
func (pn *Pinner) isKeeperDue(r release, keeper peer.ID) bool {
	last, age := pn.atKeeper.get(r.infohash, keeper), pn.deps.Clock.Now().Sub(r.created).Abs()
	every := pn.deps.PinState.Cfg.CheckEvery
	if age < min(firstCountDelay, every) {
		return false
	}
	if !last.has {
		every = min(every, age/2)
	}
	return time.Since(last.asked) >= every
}

// A peerRefusal is an error that a peer sent as its response. Other errors mean that no response arrived.
type peerRefusal interface {
	error
	Refusal()
}

// askKeeper records whether the keeper serves r. It returns false if the keeper is silent, busy or paused.
func (pn *Pinner) askKeeper(ctx context.Context, r release, keeper peer.ID) bool {
	asked := time.Now()
	_, err := pn.deps.Net.Request(ctx, keeper, peers.OpLayer, peers.Encode(seeders.LayerRequest{Digest: r.digest}))
	if _, isRefusal := errors.AsType[peerRefusal](err); (err != nil && !isRefusal) || errors.Is(err, peers.ErrBusy) {
		return false
	}
	others, isCounted := pn.deps.PinState.otherHolders(r.infohash)
	if err != nil && (!isCounted || (others == 1 && pn.atKeeper.get(r.infohash, keeper).has)) {
		// The keeper lacks r, and may have been the only other node that was known to have it.
		pn.setCopied(r.infohash, false, asked)
	}
	pn.atKeeper.set(r.infohash, keeperAnswer{from: keeper, has: err == nil, asked: asked})
	if err == nil && pn.hasPlatforms(ctx, r.infohash, nil) {
		pn.setCopied(r.infohash, true, asked)
		pn.recordConfirmed(r.infohash)
	}
	return true
}
