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
	// slowRate is how little a neighbour gives, in bytes a second, before the registry is
	// asked for a part to see whether it gives more.
	slowRate = 512 << 10
	// raceSize is that part. It is needed anyway.
	raceSize = 512 << 10
	// raceCooldown is how long a registry is not tried again that gave no more: twenty nodes that
	// wait for a slow one would make it slower.
	raceCooldown = time.Minute
)

// errNeighbourSlow: a neighbour gives so little that the registry may give more.
var errNeighbourSlow = errors.New("a neighbour is slow")

// isTooSlow reports whether it is worth trying what the registry gives, when so much is missing.
func (l *layerDownload) isTooSlow(body io.Reader, missing int64) bool {
	part, ok := body.(*NeighbourReader)
	if !ok || part.Rate() == 0 || part.Rate() >= slowRate || missing < 2*raceSize || l.puller.slowHosts.Active(l.ref.Host, time.Now()) {
		return false
	}
	l.lan.slow = part
	return true
}

// race gets the next part from the registry, and tells how much came. A neighbour that gives
// less than half as much in the time is left alone.
func (l *layerDownload) race(ctx context.Context, f *os.File, gap swarm.Extent, also *sequentialWriter, stall *transfers.Stall) int64 {
	slow := l.lan.slow
	l.lan.slow = nil
	gap.To = min(gap.From+raceSize, gap.To)
	within := time.Duration(float64(gap.To-gap.From) / float64(slow.Rate()) / 2 * float64(time.Second))
	ctx, cancel := context.WithTimeout(ctx, min(within, l.puller.deps.Transfers.PullConfig.Patience/4))
	defer cancel()
	n := int64(0)
	body, err := l.puller.requestBlob(ctx, l.ref, l.desc.Digest, gap.From, gap.To)
	if err == nil {
		n, _ = l.copyRange(f, body, rangeCopy{gap: gap, from: gap.From, tee: also, onProgress: stall.Progressed}) // what is wrong shows in n
		_ = body.Close()                                                                                          // it was only read
	}
	if n == gap.To-gap.From {
		l.setReason("the registry is faster than a slow neighbour")
		slow.MarkSlow()
	} else {
		l.puller.slowHosts.Set(l.ref.Host, time.Now().Add(raceCooldown))
	}
	return n
}
