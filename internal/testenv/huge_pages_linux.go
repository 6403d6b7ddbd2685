package testenv

import (
	"runtime"
	"strings"
	"unsafe"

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
	// The advice stays with the addresses, which the runtime reuses. They take no memory until then, because a Builder
	// does not clear them, as make may do.
	var heap strings.Builder
	heap.Grow(512 << 20)
	heap.WriteByte(0)
	_ = unix.Madvise(unsafe.Slice(unsafe.StringData(heap.String()), heap.Cap()), unix.MADV_HUGEPAGE) // if the kernel can
	heap.Reset()
	runtime.GC()
}
