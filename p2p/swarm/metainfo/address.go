package metainfo

import (
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
)

// CheckTracker returns an error unless s is a valid HTTP(S) or UDP tracker URL.
func CheckTracker(s string) error {
	u, err := url.Parse(s)
	if err != nil {
		return fmt.Errorf("tracker: %w", err)
	}
	switch u.Scheme {
	case "http", "https", "udp", "udp4", "udp6":
	default:
		return fmt.Errorf("tracker %q: neither http, https nor udp", u.Redacted())
	}
	if u.Host == "" || u.User != nil {
		return fmt.Errorf("tracker %q: it needs a host and no user", u.Redacted())
	}
	return nil
}

// CheckWebSeed returns an error unless s is a valid HTTP(S) web seed URL.
func CheckWebSeed(s string) error {
	u, err := url.Parse(s)
	switch {
	case err != nil:
		return fmt.Errorf("web seed: %w", err)
	case u.Scheme != "http" && u.Scheme != "https":
		return fmt.Errorf("web seed %q: neither http nor https", u.Redacted())
	case u.Host == "" || u.User != nil || u.Fragment != "":
		return fmt.Errorf("web seed %q: it needs a host, no user and no fragment", u.Redacted())
	}
	return nil
}

// ValidHostPort reports whether s is the address of a BitTorrent client: a host or an IP
// address, a colon and a port.
func ValidHostPort(s string) bool {
	host, port, err := net.SplitHostPort(s)
	if err != nil || host == "" || len(s) > 300 || !isDigits(port) {
		return false
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && n > 0 && !strings.ContainsFunc(host, func(r rune) bool {
		return r <= ' ' || r > '~' || strings.ContainsRune("/?#@[]\\", r)
	})
}
