//go:build !linux && !darwin

package accounts

import (
	"errors"
	"net"
)

// A socketTable cannot be opened on this system.
type socketTable struct{}

func openSocketTable(net.Addr) (*socketTable, error) { return nil, errors.ErrUnsupported }

func (*socketTable) close() error { return nil }

func (*socketTable) clientOf(net.Conn) (socket, error) { return socket{}, errors.ErrUnsupported }

func (socket) isInThisProcess() bool { return false }

func socketOwners(string) (user, group uint32, ok bool) { return 0, 0, false }
