package mirror

import (
	"os"

	"golang.org/x/sys/unix"
)

// punchHole frees the disk space of n bytes of f from offset off, if its file system can.
func punchHole(f *os.File, off, n int64) {
	_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, off, n)
}
