package mounts

import (
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// connPrefix and a layer's ID name a FUSE connection in systemd's store of file descriptors.
const connPrefix = "fuse-"

// inherited holds the files that systemd has passed; see sd_listen_fds(3).
type inherited struct {
	socket *os.File
	conns  map[string]*os.File // by layer ID
}

// takeInherited returns the files from systemd. It empties the store, so that a crash ends the connections: the reads
// that were being served would otherwise wait for ever.
func takeInherited() inherited {
	files := inherited{conns: map[string]*os.File{}}
	if os.Getenv("LISTEN_PID") != strconv.Itoa(os.Getpid()) {
		return files
	}
	for i, name := range strings.Split(os.Getenv("LISTEN_FDNAMES"), ":") {
		const first = 3
		_ = unix.SetNonblock(first+i, true) // systemd has cleared the flag
		f := os.NewFile(uintptr(first+i), name)
		if id, ok := strings.CutPrefix(name, connPrefix); ok {
			files.conns[id] = f
			_ = notify("FDSTOREREMOVE=1\nFDNAME=" + name) // the socket worked when the file was stored
		} else {
			files.socket = f
		}
	}
	return files
}

// storeSize returns how many files systemd keeps across a restart. Before version 254 it does not say, and that is 0.
func storeSize() int {
	n, _ := strconv.Atoi(os.Getenv("FDSTORE"))
	return n
}

// notify sends a message, with files, to systemd; see sd_notify(3).
func notify(message string, fds ...int) error {
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	var rights []byte
	if len(fds) > 0 {
		rights = unix.UnixRights(fds...)
	}
	return unix.Sendmsg(socket, []byte(message), rights, &unix.SockaddrUnix{Name: os.Getenv("NOTIFY_SOCKET")}, 0)
}
