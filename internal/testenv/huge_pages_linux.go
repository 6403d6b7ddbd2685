package testenv

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// UseHugePages asks the kernel to back the start of the heap with huge pages. A short process that starts nodes
// otherwise spends a third of its time on page faults. Call it from TestMain.
//
// It does nothing with the tag e2e, whose tests measure memory, or with the race detector, which would touch it all.
func UseHugePages() {
	if E2E || Race() {
		return
	}
	// The advice stays with the addresses, which the runtime reuses. They take no memory until then.
	_ = unix.Madvise(make([]byte, 512<<20), unix.MADV_HUGEPAGE) // the kernel may lack them
	runtime.GC()
}
