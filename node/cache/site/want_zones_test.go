package site

import (
	"context"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// zonedNetwork counts the bytes that a node downloads from other zones.
type zonedNetwork struct {
	*simulatedNode
	crossed *atomic.Int64
}

func (n zonedNetwork) OpenStream(ctx context.Context, to peer.ID) (net.Conn, error) {
	c, err := n.simulatedNode.OpenStream(ctx, to)
	if err == nil && n.site.members.zones.isRemote(to) {
		c = countedConn{c, n.crossed}
	}
	return c, err
}

type countedConn struct {
	net.Conn
	read *atomic.Int64
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.read.Add(int64(n))
	return n, err
}

// spreadOverZones distributes the given nodes over n zones. The result returns how many whole copies of the blob they
// have downloaded from other zones.
func (v *simulation) spreadOverZones(ids []peer.ID, n int) (crossings func() int) {
	var crossed atomic.Int64
	for i, id := range ids {
		s := v.all[id].site
		s.deps.SiteNetwork = zonedNetwork{v.all[id], &crossed}
		s.members.zones.setLocal(strconv.Itoa(i%n), time.Now())
		for j, other := range ids {
			s.members.zones.members[other] = &memberZone{zone: strconv.Itoa(j % n)}
		}
	}
	return func() int { return int(crossed.Load() / v.blob.Size) }
}

var startSpreads = []time.Duration{1, 50 * time.Millisecond, 200 * time.Millisecond, 2 * time.Second}

func TestColdRolloutEntersEachZoneOnce(t *testing.T) {
	seeds(t, 20, func(t *testing.T, seed uint64) {
		v, zones := newSimulation(t, seed, 18, 300<<10), 2+int(seed%5)
		crossings := v.spreadOverZones(v.ids(), zones)
		v.pull(3*time.Second, startSpreads[seed%4])
		v.copies(100)
		if got := crossings(); got != zones-1 {
			t.Errorf("%d copies crossed between %d zones", got, zones)
		}
	})
}

func TestStoredLayerEntersEachZoneOnce(t *testing.T) {
	seeds(t, 8, func(t *testing.T, seed uint64) {
		v := newSimulation(t, seed, 9, 300<<10)
		crossings := v.spreadOverZones(v.ids(), 3)
		holder := v.all[v.ids()[0]]
		if err := holder.pull(); err != nil {
			t.Fatal(err)
		}
		holder.idle = true
		v.pull(3*time.Second, startSpreads[seed%4])
		v.copies(100)
		if got := crossings(); got != 2 {
			t.Errorf("%d copies crossed between 3 zones", got)
		}
	})
}

func TestZonesMixWithNodesThatHaveNone(t *testing.T) {
	seeds(t, 12, func(t *testing.T, seed uint64) {
		v := newSimulation(t, seed, 12, 300<<10)
		crossings := v.spreadOverZones(v.ids()[:6], 2)
		v.pull(3*time.Second, startSpreads[seed%4])
		v.copies(100)
		if got := crossings(); got > 2 {
			t.Errorf("%d copies entered 2 zones", got)
		}
	})
}

// Each node leaves in one run, so the runs cover the importers and the node that downloads from the registry.
func TestZonesSurviveALeavingNode(t *testing.T) {
	seeds(t, 9, func(t *testing.T, seed uint64) {
		v := newSimulation(t, 1, 9, 1<<20)
		v.spreadOverZones(v.ids(), 3)
		time.AfterFunc(500*time.Millisecond, v.all[v.ids()[seed]].kill)
		v.pull(3*time.Second, 1)
		v.copies(130)
	})
}
