//go:build linux

package cluster

import (
	"testing"

	"github.com/dockchains/dockchain/testnet/netns"
)

// NewStandalone returns a machine outside of any cluster, on which nothing runs yet. Its commands use the network of
// place, whose link may be slow. programs is a directory that the machine can read, and that is in its PATH.
func NewStandalone(t testing.TB, programs string, place *netns.Place) *Machine {
	t.Helper()
	h := startHost(t, "standalone", programs)
	h.network = place.WithinNet()[1:]
	m := &Machine{host: h, Addr: place.Inside}
	m.bypassMissingControllers()
	return m
}
