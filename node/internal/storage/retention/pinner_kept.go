package retention

import (
	"context"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// FollowsPattern reports whether a rule such as AUTHOR/* exists.
func (pn *Pinner) FollowsPattern() bool {
	for key := range pn.deps.PinState.Pins.allFollowed() {
		if isPattern(key) {
			return true
		}
	}
	return false
}

// CountKept returns how many images of authors the follow rules want, and how many of those are not on the disk.
func (pn *Pinner) CountKept(ctx context.Context) (images, missing int, err error) {
	set := pn.deps.PinState.wanted.Load()
	wanted := set.images
	if set.authors == nil { // the node is offline, or has just started
		wanted, err = pn.updateWanted(ctx)
	}
	seen := map[metainfo.Infohash]bool{}
	for _, w := range wanted {
		if w.rule.key == "" || seen[w.infohash] {
			continue
		}
		seen[w.infohash] = true
		if !pn.hasPlatforms(ctx, w.infohash, w.platforms) {
			missing++
		}
	}
	return len(seen), missing, err
}
