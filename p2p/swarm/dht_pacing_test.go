package swarm

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type countedWrites struct {
	net.PacketConn
	count atomic.Int32
}

func (c *countedWrites) WriteTo(b []byte, _ net.Addr) (int, error) {
	c.count.Add(1)
	return len(b), nil
}

// One DHT node gets far fewer queries than libtorrent tolerates. Other nodes and responses do not wait for it.
func TestQueriesArePacedForEachNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		sent := &countedWrites{}
		conn := newPacedConn(sent)
		var writers sync.WaitGroup
		write := func(packet string, port int) {
			writers.Go(func() { _, _ = conn.WriteTo([]byte(packet), &net.UDPAddr{Port: port}) })
		}
		for i := range 70 {
			write("d1:y1:qe", 1)
			write("d1:y1:re", 1)
			write("d1:y1:qe", 2+i)
		}
		time.Sleep(10*time.Second + time.Millisecond)
		if got := sent.count.Load() - 2*70; got != 30 {
			t.Errorf("one node got %d queries in ten seconds, want 30", got)
		}
		writers.Wait()
	})
}
