package swarm

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"

	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// A tamperer is on the way between two peers, and changes what one sends, until the other
// takes a road on which nobody can.
type tamperer struct {
	what    []byte // is changed wherever it is sent
	changed atomic.Int64
	noticed atomic.Bool
}

type tamperedConn struct {
	net.Conn
	by *tamperer
}

func (c tamperedConn) Write(b []byte) (int, error) {
	at := bytes.Index(b, c.by.what)
	if at < 0 || c.by.noticed.Load() {
		return c.Conn.Write(b)
	}
	c.by.changed.Add(1)
	b = bytes.Clone(b)
	b[at] ^= 1
	return c.Conn.Write(b)
}

type plainConn struct {
	net.Conn
	by *tamperer
}

func (c plainConn) Trust() {}

func (c plainConn) Doubt() bool {
	c.by.noticed.Store(true)
	return true
}

// An attacker who alters packets can neither get a peer blamed nor cut a fetch off from its only source.
func TestNobodyIsBlamedForWhatWasChangedOnTheWay(t *testing.T) {
	t.Parallel()
	bl := newBlob(t, 400, 3<<20)
	for name, what := range map[string][]byte{
		"a piece":       bl.data[2<<20+100:][:16],
		"the info dict": bl.info[len(bl.info)-16:],
		"the handshake": []byte(protocolHeader),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tn := newTown(t)
			by := &tamperer{what: what}
			alice := tn.node("alice")
			tn.settle("alice", func(from string, c net.Conn) { alice.Accept(from, tamperedConn{c, by}) })
			bob := tn.node("bob", func(c *Config) {
				c.Dial = func(ctx context.Context, peer string) (net.Conn, error) {
					conn, err := tn.dial(ctx, "bob", peer)
					if err != nil || by.noticed.Load() {
						return conn, err
					}
					return plainConn{conn, by}, nil
				}
			})
			alice.shelf.put(bl.info, bl.source())
			job := bl.job(t, "alice")
			if _, err := bob.Fetch(within(t, patience), job); err != nil {
				t.Fatal(err)
			}
			bl.check(t, job.Partial)
			if by.changed.Load() == 0 || !by.noticed.Load() {
				t.Errorf("changed %d times, noticed: %t", by.changed.Load(), by.noticed.Load())
			}
			for _, k := range []swarmdefs.Kind{swarmdefs.BadPiece, swarmdefs.BadInfo, swarmdefs.Garbage} {
				if n := bob.seen.count("alice", k); n > 0 {
					t.Errorf("alice was blamed: %v", k)
				}
			}
		})
	}
}
