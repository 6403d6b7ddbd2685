package authorlog

import (
	"cmp"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
)

// budget is the disk space for strangers' logs, in bytes. Zero means that there is no budget.
type budget int64

// New logs may fill fillPercent of the budget. Stored logs always grow, so that they miss no revocation. Once they
// exceed evictPercent, some are evicted. The gap prevents churn. Interrupted downloads may use stagedPercent, and the
// rest is for data that awaits compaction.
const (
	fillPercent   = 85
	evictPercent  = 90
	stagedPercent = 5
)

func (b budget) percent(n int64) int64 { return int64(b) / 100 * n }

// All logs share the files of the database and of the index, so the disk usage of one log is an estimate.
// TestDiskEstimateCoversFiles compares it with the files.
const (
	diskPerLog    = 2000 // head, keys and usage record
	diskPerEntry  = 1300 // Merkle hashes, state and lookup keys
	indexPerEntry = 900
)

// diskEstimate returns the disk usage of logs with the given total of entries and entry bytes, index included.
func diskEstimate(logs, entries, bytes int64) int64 {
	return logs*diskPerLog + entries*(diskPerEntry+indexPerEntry) + bytes
}

// interest says why this node would keep a stranger's log. Higher values are evicted later.
type interest int

const (
	noInterest   interest = iota
	peerInterest          // it is witnessed here, addresses this node's author, or has a revocation that a peer needs
	pastInterest          // the user asked for it within quota.Config.Unused
	unevictable           // the user is asking for it, or it holds evidence against its author
)

// strangerLog is a log that counts against the budget.
type strangerLog struct {
	author   ledger.AuthorID
	disk     int64
	interest interest
	vouches  int
	workBits int
	used     time.Time // the user's last request; zero if there was none
}

func (l strangerLog) compareRank(o strangerLog) int {
	return cmp.Or(cmp.Compare(l.interest, o.interest), cmp.Compare(l.vouches, o.vouches), cmp.Compare(l.workBits, o.workBits))
}

func diskOf(logs []strangerLog) (disk int64) {
	for _, l := range logs {
		disk += l.disk
	}
	return disk
}

// admits reports whether candidate fits beside the stored logs that rank at least as high.
func (b budget) admits(candidate strangerLog, stored []strangerLog) bool {
	disk := candidate.disk
	for _, l := range stored {
		if l.compareRank(candidate) >= 0 {
			disk += l.disk
		}
	}
	return disk <= b.percent(fillPercent)
}

// victims returns the logs to evict, and reorders stored. Within a rank the largest log goes first, so that an author
// cannot displace equals by growing.
func (b budget) victims(stored []strangerLog) []strangerLog {
	disk := diskOf(stored)
	if disk <= b.percent(evictPercent) {
		return nil
	}
	slices.SortFunc(stored, func(x, y strangerLog) int {
		return cmp.Or(x.compareRank(y), x.used.Compare(y.used), cmp.Compare(y.disk, x.disk))
	})
	n := 0
	for ; n < len(stored) && stored[n].interest != unevictable && disk > b.percent(fillPercent); n++ {
		disk -= stored[n].disk
	}
	return stored[:n]
}
