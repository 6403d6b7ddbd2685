package lan

import (
	"context"
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// changes returns a channel that signals interface and address changes, or nil if rtnetlink(7) is unavailable.
func changes(ctx context.Context) <-chan struct{} {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil
	}
	groups := uint32(unix.RTMGRP_LINK | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR)
	if err := unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: groups}); err != nil {
		_ = unix.Close(fd)
		return nil
	}
	socket := os.NewFile(uintptr(fd), "rtnetlink")
	stop := context.AfterFunc(ctx, func() { _ = socket.Close() })
	out := make(chan struct{}, 1)
	go func() {
		defer func() {
			stop()
			_ = socket.Close()
		}()
		buf := make([]byte, 1<<16)
		for ctx.Err() == nil {
			// Any message means a change, and so does a buffer overflow (ENOBUFS).
			if _, err := socket.Read(buf); err != nil && ctx.Err() == nil && !errors.Is(err, unix.ENOBUFS) {
				return
			}
			select {
			case out <- struct{}{}:
			default:
			}
		}
	}()
	return out
}
