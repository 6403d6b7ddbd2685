package main

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestStatusKeepsSiteRowForScripts(t *testing.T) {
	t.Parallel()
	for onTerminal, want := range map[bool]string{false: "site: the local network, 2 neighbours", true: "neighbours: 2"} {
		var got string
		addSite(func(name, value string) { got = name + ": " + value }, &api.SiteStatus{Neighbours: 2}, onTerminal)
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
