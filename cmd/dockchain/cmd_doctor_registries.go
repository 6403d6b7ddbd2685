package main

import (
	"context"
	"strings"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
)

// usedRegistries returns the registries of the user's logins and of the node's pins. c may be nil.
func (g *global) usedRegistries(ctx context.Context, c *api.Client) []string {
	hosts := upstream.LoginHosts(func(name string) string {
		value, _ := g.env(name)
		return value
	})
	if c == nil {
		return hosts
	}
	pins, _ := c.Pins(ctx) // other checks report a node that does not answer
	return append(hosts, pinnedRegistries(pins)...)
}

// pinnedRegistries returns the registries that the pinned images were pulled from.
func pinnedRegistries(pins api.Pins) (hosts []string) {
	var names []string
	for _, pin := range pins.Pins {
		if pin.Cached != nil { // otherwise a domain in the name is an author
			names = append(append(names, pin.Ref), strings.Split(pin.Names, ",")...)
		}
	}
	for _, name := range names {
		if host, _, ok := strings.Cut(strings.TrimSpace(name), "/"); ok && upstream.IsHost(host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
