package swarm

import (
	"errors"
	"net/netip"
	"testing"
	"time"
)

func TestMayDial(t *testing.T) {
	t.Parallel()
	tn, b := newTown(t), newBlob(t, 1, 1<<10)
	refuse := func(c *Config) { c.MayDial = func(netip.Addr) bool { return false } }
	seeder, gated := tn.node("seeder", ordinary), tn.node("gated", refuse)
	seeder.shelf.put(b.info, b.source())

	if _, err := (&tcpDialer{s: gated.Swarm}).Dial(t.Context(), seeder.Addr()); !errors.Is(err, errDialRefused) {
		t.Errorf("dialling a discovered address: %v", err)
	}
	if !tn.node("local", refuse, func(c *Config) { c.LocalLinks = true }).mayDial(seeder.Addr()) {
		t.Error("the address is refused despite LocalLinks")
	}
	job := b.job(t)
	job.Addrs = []string{seeder.Addr()}
	if _, err := gated.Fetch(within(t, time.Minute), job); err != nil {
		t.Errorf("fetching from a given address: %v", err)
	}
}
