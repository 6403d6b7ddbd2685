package accounts

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// A socketTable looks up the TCP sockets of this network namespace with sock_diag(7), which needs no privilege.
// Reading /proc/net/tcp instead would take milliseconds. Libraries for sock_diag list all sockets, or compare only ports.
type socketTable struct {
	mu sync.Mutex // held from a request until its response, and while fd is closed
	fd int
}

// openSocketTable returns the table, after checking that it finds the socket of listener. It does not in a
// kernel without inet_diag, or in a sandbox that imitates Linux.
func openSocketTable(listener net.Addr) (*socketTable, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	t, addr := &socketTable{fd: fd}, addrPortOf(listener)
	if _, err := t.find(addr, netip.AddrPortFrom(addr.Addr(), 0)); err != nil {
		return nil, errors.Join(err, t.close())
	}
	return t, nil
}

func (t *socketTable) close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := unix.Close(t.fd)
	t.fd = -1
	return err
}

// clientOf returns the socket at the other end of the accepted connection c.
func (t *socketTable) clientOf(c net.Conn) (socket, error) {
	s, err := t.find(addrPortOf(c.RemoteAddr()), addrPortOf(c.LocalAddr()))
	if err != nil {
		return socket{}, err
	}
	// A socket that its process has closed reports user 0 and no inode, while its request can still be read. And if no
	// connection has these addresses, the kernel returns a listener on the client's port.
	openStates := []uint8{unix.BPF_TCP_ESTABLISHED, unix.BPF_TCP_FIN_WAIT1, unix.BPF_TCP_FIN_WAIT2}
	if s.inode == 0 || !slices.Contains(openStates, s.state) {
		return socket{}, errors.New("the client has closed its socket")
	}
	// After a reset, another account's new connection can have the same addresses.
	return s, checkConnected(c)
}

// The sizes and offsets of struct inet_diag_req_v2, inet_diag_sockid and inet_diag_msg, from linux/inet_diag.h.
const (
	requestSize, requestIDOffset = 56, 8

	idSourceOffset, idDestinationOffset, idInterfaceOffset, idCookieOffset = 4, 20, 36, 40

	responseSize, responseStateOffset, responseUIDOffset, responseInodeOffset = 72, 1, 64, 68
)

// loopbackIndex is the index of the loopback interface in every network namespace.
const loopbackIndex = 1

// find returns the socket with the given addresses.
func (t *socketTable) find(local, remote netip.AddrPort) (socket, error) {
	var request [unix.SizeofNlMsghdr + requestSize]byte
	binary.NativeEndian.PutUint32(request[0:], uint32(len(request)))
	binary.NativeEndian.PutUint16(request[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(request[6:], unix.NLM_F_REQUEST)
	body := request[unix.SizeofNlMsghdr:]
	body[0], body[1] = unix.AF_INET6, unix.IPPROTO_TCP
	if local.Addr().Is4() {
		body[0] = unix.AF_INET
	}
	id := body[requestIDOffset:]
	binary.BigEndian.PutUint16(id[0:], local.Port())
	binary.BigEndian.PutUint16(id[2:], remote.Port())
	copy(id[idSourceOffset:], local.Addr().AsSlice())
	copy(id[idDestinationOffset:], remote.Addr().AsSlice())
	binary.NativeEndian.PutUint32(id[idInterfaceOffset:], loopbackIndex) // also matches sockets bound to no interface
	binary.NativeEndian.PutUint64(id[idCookieOffset:], ^uint64(0))       // INET_DIAG_NOCOOKIE

	var response [256]byte // attributes beyond it are cut off
	n, err := t.exchange(request[:], response[:])
	if err != nil {
		return socket{}, err
	}
	kind, body := binary.NativeEndian.Uint16(response[4:]), response[unix.SizeofNlMsghdr:]
	switch {
	case kind == unix.NLMSG_ERROR:
		return socket{}, os.NewSyscallError("sock_diag", syscall.Errno(-int32(binary.NativeEndian.Uint32(body))))
	case kind != unix.SOCK_DIAG_BY_FAMILY, n < unix.SizeofNlMsghdr+responseSize:
		return socket{}, fmt.Errorf("sock_diag: unexpected response of type %d with %d bytes", kind, n)
	}
	return socket{
		state: body[responseStateOffset],
		uid:   binary.NativeEndian.Uint32(body[responseUIDOffset:]),
		inode: binary.NativeEndian.Uint32(body[responseInodeOffset:]),
	}, nil
}

// exchange sends a request, and reads its response. The kernel answers during the send, so neither call waits. Only
// processes with CAP_NET_ADMIN could send other messages to this socket.
func (t *socketTable) exchange(request, response []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := unix.Write(t.fd, request); err != nil {
		return 0, os.NewSyscallError("write", err)
	}
	n, err := unix.Read(t.fd, response)
	return n, os.NewSyscallError("read", err)
}

// isInThisProcess reports whether this process has s open.
func (s socket) isInThisProcess() bool {
	const dir = "/proc/self/fd"
	files, _ := os.ReadDir(dir) // without the list, no socket counts as ours
	want := fmt.Sprintf("socket:[%d]", s.inode)
	return slices.ContainsFunc(files, func(f fs.DirEntry) bool {
		target, _ := os.Readlink(filepath.Join(dir, f.Name()))
		return target == want
	})
}
