package fsdiff

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"strings"
)

// isLog reports whether name is a package manager's log or cache, whose content includes timestamps.
func isLog(name string) bool {
	isCache, _ := path.Match("var/cache/apt/*.bin", name)
	return isCache || strings.HasPrefix(name, "var/log/apt/") || name == "var/log/dpkg.log" ||
		name == "var/log/alternatives.log" || name == "var/cache/ldconfig/aux-cache"
}

// isScripts reports whether name is Alpine's tar archive of package scripts. The archive's timestamps differ in every
// build, but its content must still be compared, because the scripts run during upgrades.
func isScripts(name string) bool { return strings.TrimPrefix(name, "usr/") == "lib/apk/db/scripts.tar" }

const maxScripts = 16 << 20

// hashScripts writes Alpine's scripts.tar to a hash, omitting the timestamps. Content that is not a well-formed tar
// archive is hashed verbatim.
func hashScripts(to io.Writer, content io.Reader) error {
	b, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	list, rest := bytes.NewBuffer([]byte{1}), bytes.NewBuffer(b)
	for archive := tar.NewReader(rest); err == nil; {
		var h *tar.Header
		if h, err = archive.Next(); err == nil && h.Size > int64(rest.Len()) {
			err = tar.ErrHeader
		} else if err == nil {
			fmt.Fprintf(list, "%q %q %c %o %d %d %d\n", h.Name, h.Linkname, h.Typeflag, h.Mode, h.Uid, h.Gid, h.Size)
			_, err = io.Copy(list, archive)
		}
		if list.Len() > 2*maxScripts {
			err = tar.ErrHeader
		}
	}
	if !errors.Is(err, io.EOF) || len(bytes.Trim(rest.Bytes(), "\x00")) > 0 {
		list = bytes.NewBuffer(append([]byte{0}, b...))
	}
	_, err = to.Write(list.Bytes())
	return err
}

// emptySum is the content hash that a layer's tar entry gets if it is an empty file.
var emptySum = sha256.Sum256([]byte{0})

// isMountPoint reports whether n is an empty file or directory that container engines mount over, such as /proc. Some
// builders leave these behind.
func (n node) isMountPoint(path string) bool {
	switch path {
	case "/etc/hosts", "/etc/hostname", "/etc/resolv.conf":
		return n.file != nil && n.file.kind == tar.TypeReg && n.file.nlink == 1 && n.file.sum == emptySum
	case "/dev", "/proc", "/sys":
		return n.file != nil && n.file.kind == tar.TypeDir && len(n.children) == 0
	}
	return false
}
