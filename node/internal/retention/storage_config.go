package retention

import (
	"time"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/images"
)

// Key prefixes in the bucket store.Storage. The package comment lists them all.
const (
	pinKey     = images.PinKey
	followKey  = "follow/"
	replicaKey = "lent/"
)

// StorageConfig says what a node keeps on its disk.
type StorageConfig struct {
	// Quota is how many bytes all content files may have together. Images that were
	// fetched, are not pinned and are not this node's own make room for others.
	// Default 0: no limit.
	Quota int64
	// KeepFree is how many bytes of the disk are left to others. Default the lesser
	// of 1 GB and a twentieth of the disk; below 0: none.
	KeepFree int64
	// Every is how often what nobody needs is collected. Default an hour; below 0:
	// never by itself.
	Every time.Duration
	// Grace is how long that stays which nothing needs: layers whose manifest is yet
	// to be pushed. Default a day.
	Grace time.Duration
	// Untagged also collects manifests of the local registry that no tag leads to any
	// more, after the grace. Default: they stay until they are deleted.
	Untagged bool
	// Settle is how long an image stays after it was used, whatever the quota says.
	// Default a minute.
	Settle time.Duration
	// KeepSeeders is how many nodes should hold each pinned image, this one among
	// them. Default 0: it is not looked after.
	KeepSeeders int
	// CheckEvery is how often the holders of pinned images are counted, and images
	// with too few five times as often. Default ten minutes.
	CheckEvery time.Duration
	// FollowEvery is how often other registries are asked what a followed tag is. Default 15 minutes.
	FollowEvery time.Duration
	// Lend is how many bytes may be taken by images that other nodes ask to be
	// kept, because too few hold them. Default 0: none.
	Lend int64
	// ShareRoom is how many bytes may be taken by images of other registries that others share
	// and few hold ([Donor]). Default 0: none.
	ShareRoom int64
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

// Limits are those of the files, on a disk of a size.
func (c StorageConfig) Limits(disk int64) blobs.Limits {
	l := blobs.Limits{Quota: max(c.Quota, 0), KeepFree: max(c.KeepFree, 0)}
	if c.KeepFree == 0 && disk > 0 {
		const records = 5 << 20 // without which nothing that came could be written down
		l.KeepFree = min(1e9, max(disk/20, min(records, disk/8)))
	}
	return l
}
