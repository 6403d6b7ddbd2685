package mounts

import (
	"archive/tar"
	"errors"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// findDir describes the directory name in the first of the layers lowers that has that name. It returns nil if there is
// none, or if the name is not a directory there.
func findDir(lowers []string, name string) *tar.Header {
	for _, lower := range lowers {
		if h, err := statDir(lower, name); !errors.Is(err, unix.ENOENT) {
			return h
		}
	}
	return nil
}

// statDir describes a directory of the layer in root. Symbolic links cannot lead out of the layer.
func statDir(root, name string) (*tar.Header, error) {
	const flags = unix.O_RDONLY | unix.O_DIRECTORY | unix.O_CLOEXEC
	rootFD, err := unix.Open(root, flags, 0)
	if err != nil {
		return nil, err
	}
	defer unix.Close(rootFD)
	fd, err := unix.Openat2(rootFD, name, &unix.OpenHow{Flags: flags, Resolve: unix.RESOLVE_IN_ROOT})
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return nil, err
	}
	return &tar.Header{
		Typeflag:   tar.TypeDir,
		Mode:       int64(stat.Mode),
		Uid:        int(stat.Uid),
		Gid:        int(stat.Gid),
		ModTime:    time.Unix(stat.Mtim.Unix()),
		PAXRecords: xattrRecords(fd),
	}, nil
}

// xattrRecords returns the extended attributes of a file as PAX records, except those of overlayfs.
func xattrRecords(fd int) map[string]string {
	buf := make([]byte, 32<<10)
	n, err := unix.Flistxattr(fd, buf)
	if err != nil {
		return nil
	}
	records := map[string]string{}
	for name := range strings.SplitSeq(string(buf[:n]), "\x00") {
		if n, err := unix.Fgetxattr(fd, name, buf); err == nil && !strings.HasPrefix(name, "trusted.") {
			records["SCHILY.xattr."+name] = string(buf[:n])
		}
	}
	return records
}
