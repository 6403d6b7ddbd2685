package congestion

import (
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// avoidBBR replaces any version of BBR with CUBIC, or else with Reno, which Linux allows to every user.
func avoidBBR(fd uintptr) {
	if strings.HasPrefix(algorithm(fd), "bbr") && setAlgorithm(fd, "cubic") != nil {
		_ = setAlgorithm(fd, "reno")
	}
}

// useBBRFrom switches a connected socket to BBR if its round-trip time is at least minRoundTrip.
func useBBRFrom(fd uintptr, minRoundTrip time.Duration) {
	info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err == nil && time.Duration(info.Rtt)*time.Microsecond >= minRoundTrip {
		_ = setAlgorithm(fd, "bbr") // the kernel may lack or forbid it
	}
}

// algorithm returns the name of the socket's congestion control, or "" if it is unknown.
func algorithm(fd uintptr) string {
	name, _ := unix.GetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION)
	return name
}

func setAlgorithm(fd uintptr, name string) error {
	return unix.SetsockoptString(int(fd), unix.IPPROTO_TCP, unix.TCP_CONGESTION, name)
}
