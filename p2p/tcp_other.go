//go:build !linux

package p2p

import (
	"errors"
	"net"
	"os"
)

func setSharePort(uintptr) error { return errors.ErrUnsupported }

func setAckTimeout(uintptr) error { return nil }

func sendFile(*net.TCPConn, []byte, *os.File, int64, int64) (int64, error) {
	return 0, errors.ErrUnsupported
}

func portTaken(error) bool { return false }
