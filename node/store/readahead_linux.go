package store

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// A readaheadGuard keeps small commits small on the disk.
//
// Badger appends to two mapped files, the write-ahead log and the value log. Linux reads ahead in them, into folios
// that grow to the size of its read-ahead window, and each commit then writes its whole folio: 512 kB for a few bytes.
// MADV_RANDOM turns that off. Badger does not expose its mappings, so the guard finds them in /proc/self/maps.
type readaheadGuard struct {
	advised atomic.Int64 // the folder's modification time at the last advice
}

// update turns off read-ahead for the newest logs in dir, if Badger has created or removed a file since the last call.
// The advice changes no data, so errors only cost writes, and a range that is unmapped meanwhile does no harm.
func (g *readaheadGuard) update(dir string) {
	info, err := os.Stat(dir)
	if err != nil {
		return
	}
	changed := info.ModTime().UnixNano()
	if was := g.advised.Swap(changed); was == changed {
		return
	}
	self, err := procfs.Self()
	if err != nil {
		return
	}
	logs := newestLogs(dir)
	mappings, _ := self.ProcMaps()
	for _, m := range mappings {
		if name, ok := logs[m.Inode]; ok && name == filepath.Base(m.Pathname) {
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, m.StartAddr, m.EndAddr-m.StartAddr, unix.MADV_RANDOM)
		}
	}
}

// newestLogs returns the names of the files that Badger appends to, by inode. Older value logs are only read, often in
// order, so they keep their read-ahead.
func newestLogs(dir string) map[uint64]string {
	files, _ := os.ReadDir(dir) // sorted, and Badger pads its numbers with zeros
	newest := map[string]os.DirEntry{}
	for _, f := range files {
		newest[filepath.Ext(f.Name())] = f
	}
	logs := map[uint64]string{}
	for _, f := range []os.DirEntry{newest[".mem"], newest[".vlog"]} {
		if f == nil {
			continue
		}
		if info, err := f.Info(); err == nil {
			logs[info.Sys().(*syscall.Stat_t).Ino] = f.Name()
		}
	}
	return logs
}
