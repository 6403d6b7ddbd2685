package machine

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

const dnsPort = 53

// resolvConf holds the settings of a resolv.conf(5).
type resolvConf struct {
	servers  []netip.AddrPort
	search   []string
	ndots    int           // names with fewer dots try the search domains first
	timeout  time.Duration // for one query to one server
	attempts int           // rounds over all servers
}

// parseResolvConf parses a resolv.conf, with the defaults and limits of glibc. It ignores invalid lines. As an
// extension, a name server may have a port.
func parseResolvConf(text string) resolvConf {
	c := resolvConf{ndots: 1, timeout: 5 * time.Second, attempts: 2}
	for line := range strings.Lines(text) {
		if i := strings.IndexAny(line, "#;"); i >= 0 {
			line = line[:i]
		}
		switch words := strings.Fields(line); {
		case len(words) < 2:
		case words[0] == "nameserver" && len(c.servers) < 3:
			if addr, err := netip.ParseAddr(words[1]); err == nil {
				c.servers = append(c.servers, netip.AddrPortFrom(addr, dnsPort))
			} else if server, err := netip.ParseAddrPort(words[1]); err == nil {
				c.servers = append(c.servers, server)
			}
		case words[0] == "search", words[0] == "domain":
			c.search = words[1:]
		case words[0] == "options":
			for _, option := range words[1:] {
				c.setOption(option)
			}
		}
	}
	if len(c.servers) == 0 {
		c.servers = []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:53")}
	}
	return c
}

func (c *resolvConf) setOption(option string) {
	name, value, _ := strings.Cut(option, ":")
	switch n, err := strconv.Atoi(value); {
	case err != nil:
	case name == "ndots":
		c.ndots = min(n, 15)
	case name == "timeout":
		c.timeout = time.Duration(min(max(n, 1), 30)) * time.Second
	case name == "attempts":
		c.attempts = min(max(n, 1), 5)
	}
}

// candidates returns the names to query for host, in order. Each ends in a dot, so that package net does not add the
// container's search domains.
func (c resolvConf) candidates(host string) (names []string) {
	if strings.HasSuffix(host, ".") {
		return []string{host}
	}
	for _, domain := range c.search {
		if domain = strings.Trim(domain, "."); domain != "" {
			names = append(names, host+"."+domain+".")
		}
	}
	if strings.Count(host, ".") >= c.ndots {
		return slices.Insert(names, 0, host+".")
	}
	return append(names, host+".")
}
