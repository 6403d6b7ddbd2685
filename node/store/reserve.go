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

	"github.com/dockchains/dockchain/internal/diskspace"
)

// A diskReserve keeps room for what makes room. On a full one nothing can be deleted without
// it: that takes records too, and so does opening the database. A file named "reserve"
// in the data directory holds it, of a sixteenth of a small disk and of 32 MiB at most:
// blocks are set aside for it, and nothing is written. It becomes smaller when room is
// needed, and grows again as soon as there is some.
//
// Badger writes through mapped files, where a block that cannot be had is no error but a
// signal that ends the process. So blocks are there before it writes.
type diskReserve struct {
	dir   string
	tight bool       // when it was opened
	mu    sync.Mutex // held while some of the reserve is given up for a write
}

const (
	maxReserve = 32 << 20
	// minFreeBytes is how many bytes must be free for a write that does not make room.
	minFreeBytes = 4 << 20
	// ampleFreeBytes is how many bytes are free where nobody looks how full the logs are.
	ampleFreeBytes = 2*memTableSize + maxReserve
	// openBytes is what it takes to open a node, beside what Badger is yet to move.
	openBytes = 512 << 10
	// slackBytes is for records of others that were on their way when a small write began.
	slackBytes = 64 << 10
)

func (d *diskReserve) path() string    { return filepath.Join(d.dir, "reserve") }
func (d *diskReserve) records() string { return filepath.Join(d.dir, "records") }

// freeBytes returns the free space of the file system, and whether it could be determined.
func (d *diskReserve) freeBytes() (free int64, known bool) {
	space, err := diskspace.Of(d.dir)
	return int64(space.Free), err == nil
}

// checkSpace is an ENOSPC when the disk is as good as full, for all but what makes room.
func (d *diskReserve) checkSpace() error { return d.checkSpaceFor(0) }

// checkSpaceFor is room for a write of many bytes.
func (d *diskReserve) checkSpaceFor(size int64) error {
	free, known := d.freeBytes()
	if !known || free >= ampleFreeBytes+size {
		return nil // where it is not known the write will tell
	}
	need := minFreeBytes + size
	if unmoved, _ := d.unflushed(); unmoved > d.size() { // what Badger moves needs as much once more
		need += unmoved - d.size()
	}
	if free < need {
		return fmt.Errorf("%d bytes are free, but records need %d: %w", free, need, syscall.ENOSPC)
	}
	return nil
}

// size is the size of the reserve now, in bytes.
func (d *diskReserve) size() int64 {
	info, err := os.Lstat(d.path())
	if err != nil {
		return 0
	}
	return info.Size()
}

// unflushed is how many bytes are in the logs that Badger is yet to make tables of, and how
// many of these logs there are.
func (d *diskReserve) unflushed() (bytes int64, logs int) {
	files, _ := filepath.Glob(filepath.Join(d.records(), "*.mem")) // the pattern is well-formed
	for _, file := range files {
		f, err := os.Open(file)
		if err != nil {
			continue // it was moved just now
		}
		if n, err := written(f); err == nil {
			bytes += n
		}
		_ = f.Close() // nothing was written
	}
	return bytes, len(files)
}

// tableBytes is how many bytes they have.
func (d *diskReserve) tableBytes() (bytes int64) {
	files, _ := filepath.Glob(filepath.Join(d.records(), "*.sst"))
	for _, file := range files {
		if info, err := os.Lstat(file); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// release makes the reserve smaller until so many bytes are free, if that will do, and an
// ENOSPC if it will not.
func (d *diskReserve) release(need int64) error {
	free, known := d.freeBytes()
	if kept := d.size(); known && free < need && kept > 0 {
		const block = 64 << 10 // nothing less is given back
		if err := os.Truncate(d.path(), max(kept-(need-free)-block, 0)); err != nil {
			return fmt.Errorf("giving up reserved room: %w", err)
		}
		free, _ = d.freeBytes()
	}
	if known && free < need {
		return fmt.Errorf("%d bytes are free, but %d are needed: %w", free, need, syscall.ENOSPC)
	}
	return nil
}

// releaseForOpen gives up what opening takes.
func (d *diskReserve) releaseForOpen() error {
	if d.tight = d.isTight(); !d.tight {
		return nil
	}
	unmoved, _ := d.unflushed()
	return d.release(openBytes + unmoved)
}

// isTight tells whether there may be no room for making tables out of others, which takes
// as much as they have.
func (d *diskReserve) isTight() bool {
	free, known := d.freeBytes()
	unmoved, _ := d.unflushed()
	return known && free < minFreeBytes+2*unmoved+d.tableBytes()
}

// releaseForClose gives up what closing takes: what is in the logs is moved to tables, and these are
// merged with others.
func (d *diskReserve) releaseForClose() error {
	free, known := d.freeBytes()
	if !known || free >= ampleFreeBytes {
		return nil
	}
	unmoved, _ := d.unflushed()
	return d.release(2*unmoved + d.tableBytes() + slackBytes)
}

// refill has the reserve grow to its size, or to what can be had, unless Badger is about
// to need the room.
func (d *diskReserve) refill() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.preallocManifest()
	if _, logs := d.unflushed(); logs > 1 && d.isTight() {
		return nil
	}
	return d.grow()
}

// preallocManifest has Badger's list of its tables keep blocks for what is appended to it. A line
// that is written in part, and then followed by others, would make all of it unreadable.
func (d *diskReserve) preallocManifest() {
	const enough = 64 << 10
	f, err := os.OpenFile(filepath.Join(d.records(), badger.ManifestFilename), os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil {
		_ = allocateBehind(f, info.Size(), enough) // where that cannot be done it is as with any other file
	}
}

// grow is refill for who holds mu.
func (d *diskReserve) grow() error {
	space, err := diskspace.Of(d.dir)
	kept, want := d.size(), min(int64(space.Size)/16, maxReserve)
	if err != nil || kept >= want {
		return nil
	}
	f, err := os.OpenFile(d.path(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("reserving room: %w", err)
	}
	for step := want - kept; step >= 4<<10 && kept < want && err == nil; { // the largest part that can be had, and so on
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
		return fmt.Errorf("reserving room: %w", err)
	}
	return nil
}

// ensureSpace sees to it that a write of so many bytes of records, and of values that are kept
// apart, has room, if need be that of the reserve, until end is called. In between no
// other write is lent any.
func (d *diskReserve) ensureSpace(records, values int64) (end func(), err error) {
	free, known := d.freeBytes()
	if !known || free >= ampleFreeBytes {
		return func() {}, nil
	}
	d.mu.Lock()
	end = func() {
		_ = d.grow() // the next minute does it otherwise
		d.mu.Unlock()
	}
	if unmoved, _ := d.unflushed(); unmoved+records+slackBytes > memTableSize { // this write may begin a new log
		err = d.release(unmoved + records + values + minFreeBytes)
	} else {
		err = errors.Join(d.preallocLog("*.mem", records+slackBytes), d.preallocLog("*.vlog", values))
	}
	if err != nil {
		end()
		return nil, err
	}
	return end, nil
}

// preallocLog has the newest log of a kind take the blocks for what is written to it next.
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
	if err != nil && !errors.Is(err, syscall.ENOSPC) { // this file system takes blocks when they are written, and no sooner
		return d.release(n)
	}
	return err
}

// fill writes what no file system makes smaller.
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
