package retention

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// Shelf lets the garbage collector clean up the local registry. The registry reports the files that it still needs,
// and drops its references to the rest. See registry.Keeper.
type Shelf interface {
	Needs(ctx context.Context, s Sweep, need func(digest.Digest), gone func(api.CollectedItem)) error
	// WasTagged reports whether a gateway's repository name got the manifest d with a tag, and not by digest alone.
	WasTagged(name string, d digest.Digest) (bool, error)
}

// A Sweep holds the options for collecting garbage in the local registry.
type Sweep struct {
	Before   time.Time // keep everything added or used after this time
	DryRun   bool      // only report what would be removed
	Untagged bool      // also remove manifests that no tag references
	// Stays reports whether an image must be kept because this node pinned or released it.
	Stays func(root digest.Digest) bool
	// IsCached reports whether the registry's repository name can drop the file d. That is so on a gateway if d is
	// idle, and belongs to a release in that repository which the keeper has confirmed. The gateway then serves d from
	// the release. It is also so if d belongs to an untagged push that is being evicted. IsCached may be nil.
	IsCached func(name string, d digest.Digest) bool
}

// diskState holds the Collector's lock, counters and caches.
type diskState struct {
	collecting chan struct{} // semaphore: one garbage collection or image removal runs at a time

	runs, collected, evicted, refused atomic.Int64

	mu      sync.Mutex
	lastRun time.Time // when the last collection ended
	listed  inventoryCache

	revoked  revokedCache
	releases memo.Map[string, []authorlog.Release] // by infohash; see [Collector.listedReleases]
}

func newDiskState() *diskState { return &diskState{collecting: make(chan struct{}, 1)} }

// lock waits for the exclusive right to collect or remove. Calling done releases it.
func (st *diskState) lock(ctx context.Context) (done func(), err error) {
	select {
	case st.collecting <- struct{}{}:
		return func() { <-st.collecting }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// StorageStatus returns the disk usage, the pins and the garbage collection counters.
func (gc *Collector) StorageStatus(ctx context.Context) (*api.StorageStatus, error) {
	u := gc.deps.Blobs.Usage()
	if err := gc.deps.Pinner.refreshWanted(ctx); err != nil {
		return nil, err
	}
	pins, err := gc.deps.Pinner.listPins(ctx, nil)
	if err != nil {
		return nil, err
	}
	st := gc.disk
	s := &api.StorageStatus{
		Used:      u.Used(),
		Quota:     u.Quota,
		Free:      u.Free,
		KeepFree:  u.KeepFree,
		Seeders:   gc.deps.PinState.Cfg.KeepSeeders,
		Pins:      pins.Pins,
		Pinned:    len(pins.Pins),
		Lent:      gc.deps.Pinner.ReplicaBytes(),
		Runs:      st.runs.Load(),
		Collected: st.collected.Load(),
		Evicted:   st.evicted.Load(),
		Refused:   st.refused.Load(),
	}
	onlyHere, err := gc.deps.Pinner.onlyHere(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range onlyHere {
		s.OnlyHere = append(s.OnlyHere, authorlog.SelfAuthor+"/"+r.name())
	}
	s.Containerd = gc.deps.Layers.Status()
	s.Spare.Images, s.Spare.Bytes = gc.deps.Donor.Usage()
	s.Spare.Size = gc.deps.PinState.Cfg.ShareRoom
	st.mu.Lock()
	defer st.mu.Unlock()
	s.Last = st.lastRun
	return s, nil
}

// StorageFigures holds the disk usage and garbage collection counters, for metrics.
type StorageFigures struct {
	blobs.Usage
	Pinned, Scarce                    int // numbers of pinned images and of under-replicated pins
	Lent                              int64
	Runs, Collected, Evicted, Refused int64
}

// StorageStats returns the disk usage and garbage collection counters, for metrics.
func (gc *Collector) StorageStats() StorageFigures {
	st := gc.disk
	pinned, scarce := gc.deps.Pinner.PinStats()
	return StorageFigures{
		Usage: gc.deps.Blobs.Usage(), Pinned: pinned, Scarce: scarce, Lent: gc.deps.Pinner.ReplicaBytes(),
		Runs: st.runs.Load(), Collected: st.collected.Load(), Evicted: st.evicted.Load(), Refused: st.refused.Load(),
	}
}
