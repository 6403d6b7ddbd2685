package retention

import (
	"cmp"
	"time"

	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// Key prefixes in the bucket store.Storage. The package comment lists them all.
const (
	pinKey     = seed.PinKey
	followKey  = "follow/"
	replicaKey = "lent/"
)

// maxSmallReserve is the most space, in bytes, that is reserved for small blobs (see blobs.Limits.SmallReserve). It is
// enough for the manifests and configs of a few thousand images.
const maxSmallReserve = 64e6

// StorageConfig controls a node's disk quota, garbage collection and replication.
type StorageConfig struct {
	// Quota is the maximum total size of all blobs, in bytes. To stay within it, the node evicts images that it has
	// neither pinned nor published. Default 0: no limit.
	Quota int64
	// KeepFree is how many bytes to leave free on the disk. Default: 1 GB or 5% of the disk, whichever is less. A
	// negative value reserves nothing.
	KeepFree int64
	// KeepFreePercent, if positive, replaces KeepFree by this percentage of the disk's size. It is below 100.
	KeepFreePercent float64
	// Every is the interval between garbage collections. Default: one hour. A negative value disables automatic
	// collection.
	Every time.Duration
	// Grace is how long unreferenced files are kept, such as layers whose manifest has yet to be pushed. Default: one
	// day.
	Grace time.Duration
	// Untagged also collects the local registry's manifests that no tag references, after Grace. By default they stay
	// until they are deleted.
	Untagged bool
	// Settle is how long an image is safe from eviction after it was used. Default: one minute.
	Settle time.Duration
	// KeepSeeders is how many nodes, including this one, should have each pinned or followed image, and each of
	// the user's releases. Default 0: no replication.
	KeepSeeders int
	// CheckEvery is how often the nodes that have each pinned image are counted. Under-replicated images are checked
	// five times as often. Default: ten minutes.
	CheckEvery time.Duration
	// FollowEvery is how often followed tags in other registries are polled. Default: 15 minutes.
	FollowEvery time.Duration
	// Lend is the space, in bytes, for replicas of under-replicated images that peers ask this node to keep. Default
	// 0: none.
	Lend int64
	// ShareRoom is the space, in bytes, donated to rare upstream images that others share (see package donation).
	// Default 0: none.
	ShareRoom int64
	// ContainerdContent is containerd's directory io.containerd.content.v1.content. The node only reads it. It serves
	// layers from there, and deletes its own copies of cached ones. Default: none.
	ContainerdContent string
}

func (c StorageConfig) withDefaults() StorageConfig {
	or := func(d *time.Duration, v time.Duration) {
		if *d == 0 {
			*d = v
		}
	}
	or(&c.Every, time.Hour)
	or(&c.Grace, 24*time.Hour)
	or(&c.Settle, time.Minute)
	or(&c.CheckEvery, 10*time.Minute)
	or(&c.FollowEvery, 15*time.Minute)
	c.FollowEvery = max(c.FollowEvery, 100*time.Millisecond)
	c.Grace, c.Settle = max(c.Grace, 0), max(c.Settle, 0)
	return c
}

// recheckEvery returns the shorter interval at which a check repeats after it found a problem, such as too few holders
// or a missing log.
func (c StorageConfig) recheckEvery() time.Duration {
	return max(c.CheckEvery/scarceSpeedup, 10*time.Millisecond)
}

// Limits returns the blob store's limits for a disk of the given size in bytes.
func (c StorageConfig) Limits(disk int64) blobs.Limits {
	l := blobs.Limits{Quota: max(c.Quota, 0), KeepFree: max(c.KeepFree, 0)}
	if c.KeepFreePercent > 0 {
		l.KeepFree = int64(float64(disk) * c.KeepFreePercent / 100)
	} else if c.KeepFree == 0 && disk > 0 {
		const records = 5 << 20 // space that the database needs to record downloads
		l.KeepFree = min(1e9, max(disk/20, min(records, disk/8)))
	}
	// If containerd has an image's layers, the node needs only its manifests and config to serve it. Reserve space for
	// such small blobs, which they may use even if less than KeepFree is left.
	if c.ContainerdContent != "" {
		l.SmallReserve = min(maxSmallReserve, disk/200, cmp.Or(l.Quota, disk)/16)
	}
	return l
}
