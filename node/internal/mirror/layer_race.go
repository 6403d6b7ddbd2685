package mirror

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/p2p/swarm"
)

const (
	// slowRate is the download rate from a nearby node, in bytes per second, below which this node tests whether the
	// registry is faster.
	slowRate = 512 << 10
	// raceSize is the number of bytes requested to measure the registry's speed. They count towards the download.
	raceSize = 512 << 10
	// raceCooldown is how long to wait before measuring a registry's speed again, after it proved no better than a
	// nearby node. Many nodes probing a slow registry would only make it slower.
	raceCooldown = time.Minute
)

// errNeighbourSlow means that a neighbour is so slow that the registry may be faster.
var errNeighbourSlow = errors.New("a neighbour is slow")

// isTooSlow reports whether body comes from a slow nearby node and enough bytes are missing to justify trying the
// registry. If so, it remembers that node, to compare its speed with the registry's later.
func (l *layerDownload) isTooSlow(body io.Reader, missing int64) bool {
	part, ok := body.(*NeighbourReader)
	if !ok || part.Rate() == 0 || part.Rate() >= slowRate || missing < 2*raceSize || l.puller.slowHosts.Active(l.ref.Host, time.Now()) {
		return false
	}
	l.lan.slow = part
	return true
}

// race measures whether the registry is faster than the slow nearby node that is sending the layer. It downloads the
// next raceSize bytes from the registry, and returns how many arrived. If the registry is at least twice as fast, the
// node is marked as slow and avoided.
func (l *layerDownload) race(ctx context.Context, f *os.File, gap swarm.Extent, tee *sequentialWriter, stall *transfers.Stall) int64 {
	slow := l.lan.slow
	l.lan.slow = nil
	gap.To = min(gap.From+raceSize, gap.To)
	within := time.Duration(float64(gap.To-gap.From) / float64(slow.Rate()) / 2 * float64(time.Second))
	ctx, cancel := context.WithTimeout(ctx, min(within, l.puller.deps.Transfers.PullConfig.Patience/4))
	defer cancel()
	n := int64(0)
	body, err := l.puller.requestBlob(ctx, l.ref, l.desc.Digest, gap.From, gap.To)
	if err == nil {
		n, _ = l.copyRange(f, body, rangeCopy{gap: gap, from: gap.From, tee: tee, onProgress: stall.Progressed}) // a short count signals failure
		_ = body.Close()                                                                                         // read-only
	}
	if n == gap.To-gap.From {
		l.setReason("the registry is faster than a slow neighbour")
		slow.MarkSlow()
	} else {
		l.puller.slowHosts.Set(l.ref.Host, time.Now().Add(raceCooldown))
	}
	return n
}
