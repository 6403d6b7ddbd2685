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

// isLog reports whether package managers write a file with the time of day in it.
func isLog(name string) bool {
	isCache, _ := path.Match("var/cache/apt/*.bin", name)
	return isCache || strings.HasPrefix(name, "var/log/apt/") || name == "var/log/dpkg.log" || name == "var/log/alternatives.log" || name == "var/cache/ldconfig/aux-cache"
}

// isScripts reports whether a file is Alpine's tar of the scripts of its packages. They run at upgrades, so it is no
// log; but its entries have the time of the build.
func isScripts(name string) bool { return strings.TrimPrefix(name, "usr/") == "lib/apk/db/scripts.tar" }

const maxScripts = 16 << 20

// hashScripts hashes such a tar without its times; or as it is, if it is no plain tar.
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

// emptySum is that of a file without bytes.
var emptySum = sha256.Sum256([]byte{0})

// isMountPoint reports whether a node is an empty place where engines mount something. Some builders leave these behind.
func (n node) isMountPoint(path string) bool {
	switch path {
	case "/etc/hosts", "/etc/hostname", "/etc/resolv.conf":
		return n.file != nil && n.file.kind == tar.TypeReg && n.file.nlink == 1 && n.file.sum == emptySum
	case "/dev", "/proc", "/sys":
		return n.file != nil && n.file.kind == tar.TypeDir && len(n.children) == 0
	}
	return false
}
