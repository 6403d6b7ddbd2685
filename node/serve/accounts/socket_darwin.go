package accounts

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/dockchains/dockchain/node/serve/accounts/pcblist"
)

// A socketTable looks up TCP sockets in the kernel's list of all of them, which needs no privilege.
type socketTable struct{}

// testTimeout limits the wait for the test connection.
const testTimeout = 10 * time.Second

// openSocketTable returns the table, after checking that it finds a test connection with the right owner. Apple does
// not promise the list's format.
//
// The connection comes from a child process, because macOS 27 lists only the caller's own sockets. A test within this
// process would pass there, and the node would then refuse every client.
func openSocketTable(net.Addr) (*socketTable, error) {
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, err
	}
	defer l.Close()
	if err := l.SetDeadline(time.Now().Add(testTimeout)); err != nil {
		return nil, err
	}

	nc := exec.Command("/usr/bin/nc", "127.0.0.1", strconv.Itoa(int(addrPortOf(l.Addr()).Port())))
	if _, err := nc.StdinPipe(); err != nil { // nc stays connected while its input is open
		return nil, err
	}
	if err := nc.Start(); err != nil {
		return nil, err
	}
	defer func() {
		_ = nc.Process.Kill() // it may have ended already
		_ = nc.Wait()         // it reports the kill
	}()
	c, err := l.Accept()
	if err != nil {
		return nil, err
	}
	defer c.Close()

	t := &socketTable{}
	s, err := t.clientOf(c)
	if err != nil {
		return nil, fmt.Errorf("looking up a test connection: %w", err)
	}
	if int(s.uid) != os.Geteuid() {
		return nil, fmt.Errorf("a test connection of user %d is listed for user %d", os.Geteuid(), s.uid)
	}
	return t, nil
}

func (*socketTable) close() error { return nil }

// clientOf returns the socket at the other end of the accepted connection c.
func (*socketTable) clientOf(c net.Conn) (socket, error) {
	all, err := listConnections()
	if err != nil {
		return socket{}, err
	}
	client, server := addrPortOf(c.RemoteAddr()), addrPortOf(c.LocalAddr())
	i := slices.IndexFunc(all, func(end pcblist.Connection) bool { return end.Local == client && end.Remote == server })
	if i < 0 {
		return socket{}, errors.New("macOS does not list the client's socket")
	}
	// After a reset, another account's new connection can have the same addresses.
	return socket{uid: all[i].UID}, checkConnected(c)
}

// maxListAttempts limits how often the list is read. It can outgrow its buffer between the calls for size and content.
const maxListAttempts = 5

func listConnections() ([]pcblist.Connection, error) {
	for attempt := 1; ; attempt++ {
		list, err := unix.SysctlRaw("net.inet.tcp.pcblist_n")
		if err == nil {
			return pcblist.Parse(list)
		}
		if !errors.Is(err, unix.ENOMEM) || attempt == maxListAttempts {
			return nil, os.NewSyscallError("sysctl", err)
		}
	}
}

// isInThisProcess is only asked about sharedUID, which has no special meaning on macOS.
func (socket) isInThisProcess() bool { return false }
