//go:build e2e

package p2p

import (
	"errors"
	"slices"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

// In a network of 20 nodes, a late joiner finds a value record and a provider record, and reaches the provider by ID.
func TestJoinerFindsRecords(t *testing.T) {
	t.Parallel()
	const n = 19
	first := startHost(t, nil)
	join := func(c *Config) { c.Bootstrap = first.Addrs()[:1] }
	nodes := []*Host{first}
	for range n - 2 {
		nodes = append(nodes, startHost(t, join))
	}
	gone := openHost(t, join)
	leave := run(t, gone)
	nodes = append(nodes, gone)
	for _, h := range nodes {
		await(t, "table to fill", func() bool { return h.Stats().Table >= 4 })
	}
	publisher := nodes[5]
	publisher.Handle("echo", 100, echo)
	if err := publisher.Provide(t.Context(), []byte("blob")); err != nil {
		t.Fatal(err)
	}
	if err := gone.PutValue(t.Context(), "/release/x/y", []byte("good 1")); err != nil {
		t.Fatal(err)
	}
	leave()
	if err := gone.Close(); err != nil {
		t.Fatal(err)
	}

	joiner := startHost(t, join)
	if got, err := joiner.GetValue(t.Context(), "/release/x/y"); err != nil || string(got) != "good 1" {
		t.Errorf("GetValue = %q, %v", got, err)
	}
	await(t, "the provider to be found", func() bool { // records of providers are sent without an answer
		return slices.Equal(providersOf(t.Context(), joiner, "blob", 1), []peer.ID{publisher.ID()})
	})
	if got, err := joiner.Request(t.Context(), publisher.ID(), "echo", []byte("hi")); err != nil || string(got) != "hi" {
		t.Errorf("asking the provider by its id = %q, %v", got, err)
	}
	if got := providersOf(t.Context(), joiner, "no such blob", 0); len(got) != 0 {
		t.Errorf("providers of nothing = %v", got)
	}
	if _, err := joiner.GetValue(t.Context(), "/release/no/such"); !errors.Is(err, ErrNotFound) {
		t.Errorf("absent record = %v", err)
	}
	if err := joiner.Refresh(t.Context()); err != nil {
		t.Errorf("Refresh = %v", err)
	}
	if got := joiner.Stats().Table; got < 4 {
		t.Errorf("joiner's table has %d peers", got)
	}
}
