package p2p

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"

	"github.com/dockchains/dockchain/internal/sentinel"
)

func TestRelayBudget(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b, renewal := newRelayBudget(100), time.Now().Add(time.Hour)
		if fits := b.take(99); !fits || b.exhausted() {
			t.Error("used up too early")
		}
		time.Sleep(time.Minute)
		if fits := b.take(2); fits || !b.exhausted() {
			t.Error("not used up")
		}
		told, ok := errors.AsType[*sentinel.RelayBudgetError](explainReset(&network.StreamError{ErrorCode: b.resetCode()}))
		if !ok || !told.Until.Equal(renewal) {
			t.Errorf("the peer learns %v", told)
		}
		time.Sleep(time.Until(renewal))
		if b.exhausted() {
			t.Error("not renewed")
		}
	})
	for _, code := range []network.StreamErrorCode{0, codeRelayBudget - 1, codeRelayBudget + 3601, 1<<32 - 1} {
		if err := explainReset(&network.StreamError{ErrorCode: code}); errors.Is(err, ErrRelayBudget) {
			t.Errorf("code %#x: %v", code, err)
		}
	}
}

// relayedPair returns two hosts with the given budgets that reach each other only through a relay.
func relayedPair(t *testing.T, res relay.Resources, readerBytes, holderBytes int64) (reader, holder *Host) {
	t.Helper()
	server := openHost(t, nil)
	service, err := relay.New(server.base, relay.WithResources(res))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = service.Close() })
	open := func(budget int64) *Host {
		h := openHost(t, func(c *Config) { c.Listen, c.RelayBytes, c.DirectPatience = []string{}, budget, 1 })
		connect(t, h, server)
		return h
	}
	reader, holder = open(readerBytes), open(holderBytes)
	if _, err := client.Reserve(t.Context(), holder.base, infoOf(server)); err != nil {
		t.Fatal(err)
	}
	addr := server.Addrs()[0] + "/p2p-circuit/p2p/" + holder.ID().String()
	dial(t, func() error { return reader.Connect(t.Context(), addr) })
	return reader, holder
}

func transferZeros(from, to net.Conn, n int64) error {
	go func() { _, _ = from.Write(make([]byte, n)) }() // the read fails too
	_, err := io.CopyN(io.Discard, to, n)
	return err
}

func TestRelayBudgetIsNamed(t *testing.T) {
	t.Parallel()
	for _, budget := range []struct{ reader, holder int64 }{{1000, 0}, {0, 1000}} {
		reader, holder := relayedPair(t, relayResources(Config{}), budget.reader, budget.holder)
		dialled, accepted := stream(t, reader, holder)
		running := transferZeros(accepted, dialled, 1<<20)
		c, next := reader.DialStream(t.Context(), holder.ID())
		if next == nil {
			_, next = c.Read(make([]byte, 1))
			_ = c.Close()
		}
		for _, err := range []error{running, next} {
			if b, ok := errors.AsType[*sentinel.RelayBudgetError](err); !ok || b.IsRemote != (budget.holder > 0) {
				t.Errorf("%+v: %v", budget, err)
			}
		}
	}
}

func TestRelayBudgetRaised(t *testing.T) {
	t.Parallel()
	const raised = 1 << 40
	member := new(club).member("secret", "a")
	for name, c := range map[string]struct {
		server    Config
		own       int64
		isLimited bool
	}{
		"everywhere":        {Config{Members: member, RelayBytes: raised}, raised, false},
		"only at the relay": {Config{Members: member, RelayBytes: raised}, 0, true},
		"not at the relay":  {Config{Members: member}, raised, true},
		"public relay":      {Config{RelayBytes: raised}, raised, true},
	} {
		reader, holder := relayedPair(t, relayResources(c.server), c.own, c.own)
		dialled, accepted := stream(t, reader, holder)
		if got := reader.budget.limitsRate(dialled.(*streamConn).stream.Conn()); got != c.isLimited {
			t.Fatalf("%s: the rate is limited: %t", name, got)
		}
		if !c.isLimited {
			if err := transferZeros(accepted, dialled, circuitBytes+1); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func TestEndedCircuitNamesTheRelay(t *testing.T) {
	t.Parallel()
	if got := explainReset(network.ErrReset).Error(); got != "through a relay: stream reset" {
		t.Error(got)
	}
}
