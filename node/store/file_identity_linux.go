package store

import (
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

const zfsMagic = 0x2fc12fc1

// stableFileSystems keep inode numbers and birth times across mounts and machines. Overlays, FUSE and network file
// systems may not.
var stableFileSystems = []uint32{
	unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC, zfsMagic,
}

// fileIdentity returns a word that differs between f and its copies, or "" if the file system cannot tell. It leaves
// out the device number, which changes when a volume moves.
func fileIdentity(f *os.File) string {
	var fs unix.Statfs_t
	if err := unix.Fstatfs(int(f.Fd()), &fs); err != nil || !slices.Contains(stableFileSystems, uint32(fs.Type)) {
		return ""
	}
	const fields = unix.STATX_INO | unix.STATX_BTIME
	var st unix.Statx_t
	if err := unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, fields, &st); err != nil || st.Mask&fields != fields {
		return ""
	}
	return fmt.Sprintf("%x-%x-%x", st.Ino, st.Btime.Sec, st.Btime.Nsec)
}
