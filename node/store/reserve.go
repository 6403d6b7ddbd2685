package store

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/dgraph-io/badger/v4"

	"github.com/dockchains/dockchain/internal/filesys"
)

// diskReserve sets disk space aside, so that a node on a full disk can still open its database and delete data, both
// of which need writes. The space is a preallocated file named "reserve", of 1/16 of the disk and at most 32 MiB. The
// file shrinks when space is needed, and regrows as soon as possible.
//
// Badger writes through mmap, where a full disk raises a fatal signal instead of an error. Blocks are therefore
// allocated before Badger writes.
type diskReserve struct {
	dir   string
	split bool       // whether Badger's files are on a different disk from dir
	tight bool       // free disk space was too low for a compaction when the database was opened
	mu    sync.Mutex // held while a database write uses the reserved disk space
	logs  *sync.Map  // has a key for each author whose log may use it; see Store.UseReserve
}

const (
	maxReserve = 32 << 20
	// minFreeBytes is the free disk space required for an ordinary write. Such a write may not use the space that is
	// set aside for deleting data on a full disk.
	minFreeBytes = 4 << 20
	// ampleFreeBytes is the free disk space above which database writes need no precautions against a full disk.
	ampleFreeBytes = 2*largeMemTable + maxReserve
	// openBytes is the space needed to start a node, in addition to Badger's unflushed data.
	openBytes = 512 << 10
	// slackBytes is added to the disk space that a database write needs, to allow for other writes in progress.
	slackBytes = 64 << 10
)

// ReservedBytes returns the disk space that is set aside so that the database can be opened on a full disk.
func (s *Store) ReservedBytes() int64 { return s.disk.size() }

// spaceDir returns an existing directory on the same disk as Badger's files, for measuring free space.
func (d *diskReserve) spaceDir() string {
	if d.split {
		return d.records()
	}
	return d.dir
}

func (d *diskReserve) path() string    { return filepath.Join(d.spaceDir(), "reserve") }
func (d *diskReserve) records() string { return filepath.Join(d.dir, "records") }

// freeBytes returns the free space of the file system, and whether it could be determined.
func (d *diskReserve) freeBytes() (free int64, known bool) {
	space, err := filesys.SpaceOf(d.spaceDir())
	return int64(space.Free), err == nil
}

// checkSpace returns ENOSPC if the disk is too full for an ordinary write.
func (d *diskReserve) checkSpace() error { return d.checkSpaceFor(0) }

// checkSpaceFor returns ENOSPC if the disk is too full for a database write of size bytes.
func (d *diskReserve) checkSpaceFor(size int64) error {
	free, known := d.freeBytes()
	if !known || free >= ampleFreeBytes+size {
		return nil // if free space is unknown, let the write itself fail
	}
	need := minFreeBytes + size
	if unflushed, _ := d.unflushed(); unflushed > d.size() { // flushing writes this data a second time
		need += unflushed - d.size()
	}
	if free < need {
		return fmt.Errorf("%d bytes are free, but records need %d: %w", free, need, syscall.ENOSPC)
	}
	return nil
}

// size returns how many bytes of disk space are currently reserved.
func (d *diskReserve) size() int64 {
	info, err := os.Lstat(d.path())
	if err != nil {
		return 0
	}
	return info.Size()
}

// unflushed returns the total size and number of the write-ahead logs that Badger has not yet flushed to tables.
func (d *diskReserve) unflushed() (bytes int64, logs int) {
	files, _ := filepath.Glob(filepath.Join(d.records(), "*.mem")) // the pattern is well-formed
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			continue // just flushed
		}
		if n, err := written(f); err == nil {
			bytes += n
		}
		_ = f.Close() // nothing was written
	}
	return bytes, len(files)
}

// tableBytes returns the total size of Badger's SST files.
func (d *diskReserve) tableBytes() (bytes int64) {
	files, _ := filepath.Glob(filepath.Join(d.records(), "*.sst"))
	for _, file := range files {
		if info, err := os.Lstat(file); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// release shrinks the file that reserves disk space until need bytes are free on the disk. It returns ENOSPC if the
// file is too small for that.
func (d *diskReserve) release(need int64) error {
	free, known := d.freeBytes()
	if kept := d.size(); known && free < need && kept > 0 {
		const block = 64 << 10 // margin, since space is freed in whole blocks
		if err := os.Truncate(d.path(), max(kept-(need-free)-block, 0)); err != nil {
			return fmt.Errorf("releasing reserved disk space: %w", err)
		}
		free, _ = d.freeBytes()
	}
	if known && free < need {
		return fmt.Errorf("%d bytes are free, but %d are needed: %w", free, need, syscall.ENOSPC)
	}
	return nil
}

// releaseForOpen shrinks the file that reserves disk space until enough is free to open the database.
func (d *diskReserve) releaseForOpen() error {
	if d.tight = d.isTight(); !d.tight {
		return nil
	}
	unflushed, _ := d.unflushed()
	return d.release(openBytes + unflushed)
}

// isTight reports whether free space may be too low for a compaction, which needs a second copy of the tables.
func (d *diskReserve) isTight() bool {
	free, known := d.freeBytes()
	unflushed, _ := d.unflushed()
	return known && free < minFreeBytes+2*unflushed+d.tableBytes()
}

// releaseForClose shrinks the file that reserves disk space until enough is free to close the database. Closing
// flushes the write-ahead logs and compacts tables.
func (d *diskReserve) releaseForClose() error {
	free, known := d.freeBytes()
	if !known || free >= ampleFreeBytes {
		return nil
	}
	unflushed, _ := d.unflushed()
	return d.release(2*unflushed + d.tableBytes() + slackBytes)
}

// refill grows the reserve as far toward its full size as possible, unless Badger is about to need the space for a
// flush.
func (d *diskReserve) refill() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.preallocManifest()
	if _, logs := d.unflushed(); logs > 1 && d.isTight() {
		return nil
	}
	return d.grow()
}

// preallocManifest preallocates blocks for appends to Badger's manifest. A partly written record followed by others
// would make the whole manifest unreadable.
func (d *diskReserve) preallocManifest() {
	const enough = 64 << 10
	f, err := os.OpenFile(filepath.Join(d.records(), badger.ManifestFilename), os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil {
		_ = allocatePastEnd(f, info.Size(), enough) // best effort
	}
}

func fullReserve(disk filesys.Space) int64 { return min(int64(disk.Size)/16, maxReserve) }

// grow extends the reserve file as far toward its full size as possible. The caller holds mu.
func (d *diskReserve) grow() error {
	space, err := filesys.SpaceOf(d.spaceDir())
	kept, want := d.size(), fullReserve(space)
	if err != nil || kept >= want {
		return nil
	}
	f, err := os.OpenFile(d.path(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("reserving disk space: %w", err)
	}
	for step := want - kept; step >= 4<<10 && kept < want && err == nil; { // halve the step whenever the disk is full
		step = min(step, want-kept)
		switch err = allocate(f, kept, step); {
		case err == nil:
			kept += step
		case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
			err = f.Truncate(kept)
			step /= 2
		}
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("reserving disk space: %w", err)
	}
	return nil
}

// ensureSpace secures disk space for one write, shrinking the file that reserves space if necessary. records and
// values are the numbers of bytes needed in Badger's write-ahead log and value log. No other write can use the
// reserved space until end is called.
func (d *diskReserve) ensureSpace(records, values int64) (end func(), err error) {
	free, known := d.freeBytes()
	if !known || free >= ampleFreeBytes {
		return func() {}, nil
	}
	d.mu.Lock()
	end = func() {
		_ = d.grow() // Run retries every minute
		d.mu.Unlock()
	}
	if unflushed, _ := d.unflushed(); unflushed+records+slackBytes > smallMemTable { // this write may begin a new log
		err = d.release(unflushed + records + values + minFreeBytes)
	} else {
		err = errors.Join(d.preallocLog("*.mem", records+slackBytes), d.preallocLog("*.vlog", values))
	}
	if err != nil {
		end()
		return nil, err
	}
	return end, nil
}

// preallocLog preallocates the next n bytes of one of Badger's log files. kind is a glob: "*.mem" selects the newest
// write-ahead log, and "*.vlog" the newest value log.
func (d *diskReserve) preallocLog(kind string, n int64) error {
	files, _ := filepath.Glob(filepath.Join(d.records(), kind))
	if n == 0 || len(files) == 0 {
		return nil
	}
	f, err := os.OpenFile(files[len(files)-1], os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	err = extend(f, n)
	for ; errors.Is(err, syscall.ENOSPC) && d.size() > 0; err = extend(f, n) {
		if err := os.Truncate(d.path(), max(d.size()-n, 0)); err != nil {
			return err
		}
	}
	if err != nil && !errors.Is(err, syscall.ENOSPC) { // the file system does not support preallocation
		return d.release(n)
	}
	return err
}

// fill writes n random bytes at offset from, so that the file system cannot compress them.
func fill(f *os.File, from, n int64) error {
	b := make([]byte, 64<<10)
	for ; n > 0; n -= int64(len(b)) {
		b = b[:min(n, int64(len(b)))]
		_, _ = rand.Read(b) // never fails
		if _, err := f.WriteAt(b, from); err != nil {
			return err
		}
		from += int64(len(b))
	}
	return f.Sync()
}
