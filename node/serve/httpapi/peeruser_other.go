//go:build !linux

package httpapi

import "net"

// userOf reports the peer's user as unknown. On these platforms, only the socket's mode keeps other users out.
func userOf(*net.UnixConn) (user int, known bool, err error) { return 0, false, nil }
