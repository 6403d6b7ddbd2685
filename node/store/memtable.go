package store

import (
	"os"
	"path/filepath"
)

const (
	// smallMemTable sets most of an idle node's heap, because Badger allocates 1.3 times as much at once. It also limits
	// a transaction to 15% of it: 1.2 MB, or 13,000 records.
	smallMemTable = 8 << 20
	// largeMemTable is the size for restoring a backup, and for write-ahead logs that are too large for smallMemTable.
	largeMemTable = 16 << 20
)

// memTableSizeFor returns the least memtable size with which Badger opens dir. After a crash, Badger replays each
// write-ahead log into one memtable, and exits the process if the log does not fit. It creates a log at twice the
// memtable size, so a log of any other size may be from an earlier version.
func memTableSizeFor(dir string) int64 {
	files, _ := os.ReadDir(dir) // Badger reports an unreadable directory
	for _, f := range files {
		if filepath.Ext(f.Name()) != ".mem" {
			continue
		}
		if info, err := f.Info(); err != nil || info.Size() != 2*smallMemTable {
			return largeMemTable
		}
	}
	return smallMemTable
}
