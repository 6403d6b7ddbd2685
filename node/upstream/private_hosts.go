package upstream

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
)

// privateHosts are the entries of Config.PrivateHosts for one registry.
type privateHosts struct {
	names    []string // allowed host names, in lower case and without a final dot
	networks []netip.Prefix
}

// parsePrivateHosts parses Config.PrivateHosts. It returns the private hosts that each registry may redirect to, keyed
// by the registry's API host. Invalid entries are skipped and reported in the error.
func parsePrivateHosts(setting map[string][]string) (map[string]privateHosts, error) {
	byRegistry := map[string]privateHosts{}
	var errs []error
	for registry, entries := range setting {
		p, err := parseEndpoint(registry)
		if err != nil {
			errs = append(errs, fmt.Errorf("private_hosts: %w", err))
			continue
		}
		hosts := byRegistry[p.host]
		for _, entry := range entries {
			if err := hosts.add(entry); err != nil {
				errs = append(errs, fmt.Errorf("private_hosts of %s: %w", registry, err))
			}
		}
		byRegistry[p.host] = hosts
	}
	return byRegistry, errors.Join(errs...)
}

// add adds a host name, an IP address or a CIDR range.
func (h *privateHosts) add(entry string) error {
	if network, err := parseNet(entry); err == nil {
		h.networks = append(h.networks, network)
		return nil
	}
	name, err := typed.Host(entry)
	if err != nil {
		return fmt.Errorf("%.300q: use a host such as files.example, or a range such as 10.1.0.0/16", entry)
	}
	if addr, err := netip.ParseAddr(name); err == nil {
		h.networks = append(h.networks, netip.PrefixFrom(addr.Unmap(), addr.Unmap().BitLen()))
	} else {
		h.names = append(h.names, name)
	}
	return nil
}

// contains reports whether h lists host, or addr, to which host resolved.
func (h privateHosts) contains(host string, addr netip.Addr) bool {
	return slices.Contains(h.names, strings.TrimSuffix(strings.ToLower(host), ".")) ||
		slices.ContainsFunc(h.networks, func(n netip.Prefix) bool { return n.Contains(addr.Unmap()) })
}
