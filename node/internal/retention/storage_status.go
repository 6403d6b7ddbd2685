package retention

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
)

// Shelf is the local registry, as far as files are needed there; see
// registry.Keeper.
type Shelf interface {
	Needs(ctx context.Context, s Sweep, need func(digest.Digest), gone func(CollectedItem)) error
}

// A Sweep says what the local registry gives up.
type Sweep struct {
	Before   time.Time // what came or was used since then stays
	DryRun   bool      // nothing goes, and it is told what would
	Untagged bool      // also manifests that no tag leads to
	// Stays tells of an image that is pinned or released by this node.
	Stays func(root digest.Digest) bool
}

// StorageStatus is the disk usage in bytes, and what was removed since the node started.
type StorageStatus struct {
	Used      int64     `json:"used"` // bytes that count against the quota
	Quota     int64     `json:"quota,omitempty"`
	Free      int64     `json:"free"` // bytes free on the disk
	KeepFree  int64     `json:"keep_free,omitempty"`
	Fault     string    `json:"fault,omitempty"` // why no files can be written to the disk
	Pinned    int       `json:"pinned"`          // number of pinned images
	Lent      int64     `json:"lent,omitempty"`
	Spare     SpareRoom `json:"share_room,omitzero"`
	Seeders   int       `json:"keep_seeders,omitempty"`
	Pins      []Pin     `json:"pins,omitempty"`
	Runs      int64     `json:"gc_runs"`
	Collected int64     `json:"gc_bytes"`   // bytes of removed files
	Evicted   int64     `json:"gc_evicted"` // images removed to make room
	Refused   int64     `json:"refused"`    // what did not fit
	Last      time.Time `json:"gc_last,omitzero"`
}

// SpareRoom is the disk space for images that others share, which this node holds for everybody.
type SpareRoom struct {
	Images int   `json:"images"`
	Bytes  int64 `json:"bytes"`
	Size   int64 `json:"size"` // the most that they may use
}

// diskState is what is known of the disk.
type diskState struct {
	collecting chan struct{} // holds a token while something is collected or removed

	runs, collected, evicted, refused atomic.Int64

	mu              sync.Mutex
	lastRun         time.Time // of a run
	reclaimFailedAt time.Time // when reclaim last freed too little

	reclaimFailedBytes int64 // bytes that were wanted then
	listed             inventoryCache

	revoked revokedCache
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

// StorageStatus tells of the disk.
func (gc *Collector) StorageStatus(ctx context.Context) (*StorageStatus, error) {
	u := gc.deps.Blobs.Usage()
	pins, err := gc.deps.Pinner.Pins(ctx)
	if err != nil {
		return nil, err
	}
	st := gc.disk
	s := &StorageStatus{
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
	s.Spare.Images, s.Spare.Bytes = gc.deps.Donor.Usage()
	s.Spare.Size = gc.deps.PinState.Cfg.ShareRoom
	st.mu.Lock()
	defer st.mu.Unlock()
	s.Last = st.lastRun
	return s, nil
}

// StorageFigures are for metrics.
type StorageFigures struct {
	blobs.Usage
	Pinned, Scarce                    int // images; with fewer holders than they should have
	Lent                              int64
	Runs, Collected, Evicted, Refused int64
}

// StorageStats are for metrics.
func (gc *Collector) StorageStats() StorageFigures {
	st := gc.disk
	pinned, scarce := gc.deps.Pinner.PinStats()
	return StorageFigures{
		Usage: gc.deps.Blobs.Usage(), Pinned: pinned, Scarce: scarce, Lent: gc.deps.Pinner.ReplicaBytes(),
		Runs: st.runs.Load(), Collected: st.collected.Load(), Evicted: st.evicted.Load(), Refused: st.refused.Load(),
	}
}
