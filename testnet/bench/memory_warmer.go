package main

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// A memoryWarmer gives every benchmark run the same starting conditions: no pending disk writes, and free memory for
// the page cache that is backed by the host.
//
// A virtual machine returns free memory to its host after a while, in blocks of 2 MiB. Touching that memory again
// costs several times more than the work being measured, and penalizes long runs most. The warmer therefore writes a
// file and then frees all but a few pages of each block. Freeing process memory in this way does not help: the kernel
// puts those pages at the end of its free lists, so the page cache gets other pages.
type memoryWarmer struct {
	dir  string
	size int64 // bytes to warm: one image plus the working memory of both sides
	kept *os.File
}

const (
	pageSize  = 4 << 10
	keepEvery = 1 << 20
)

// settle flushes pending disk writes and warms the memory for one image. Call it just before starting a timer.
func (w *memoryWarmer) settle() error { return w.settleFor(0) }

// settleFor prepares a timed transfer that will write the given number of bytes. It flushes pending disk writes and
// touches enough free memory that the VM's host backs it. Otherwise the host's page faults would account for a third
// of the CPU time of eight nodes.
func (w *memoryWarmer) settleFor(written int64) error {
	syscall.Sync()
	if err := w.end(); err != nil {
		return err
	}
	f, err := os.Create(filepath.Join(w.dir, "warm"))
	if err != nil {
		return fmt.Errorf("warming memory: %w", err)
	}
	w.kept = f
	size := max(w.size, min(written+written/2, quarterOfMemory()))
	b := make([]byte, keepEvery)
	for i := int64(0); i < size; i += keepEvery {
		if _, err := f.Write(b); err != nil {
			return fmt.Errorf("warming memory: %w", err)
		}
	}
	for i := int64(0); i < size; i += keepEvery {
		err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, i+pageSize, keepEvery-pageSize)
		if err != nil {
			return fmt.Errorf("freeing warm memory: %w", err)
		}
	}
	syscall.Sync()
	return nil
}

func quarterOfMemory() int64 {
	var si syscall.Sysinfo_t
	if err := syscall.Sysinfo(&si); err != nil {
		return 0
	}
	return int64(si.Totalram) * int64(si.Unit) / 4
}

// end deletes the warmer's file, releasing the pages that it still holds.
func (w *memoryWarmer) end() error {
	if w.kept == nil {
		return nil
	}
	f := w.kept
	w.kept = nil
	if err := f.Close(); err != nil {
		return err
	}
	return os.Remove(f.Name())
}
