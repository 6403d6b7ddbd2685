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

// A slowLimit holds the thresholds for switching a layer download from a slow nearby node to the registry.
type slowLimit struct {
	rate   float64 // bytes per second below which the neighbour is compared with the registry
	margin float64 // how many times faster the registry must be to replace the neighbour
}

// slowLimit returns the speed thresholds for abandoning the sending node in favour of the registry. They are lenient
// if that node is still downloading the layer. It then usually saturates the shared internet connection, and more
// requests to the registry would only slow it down.
func (p *NeighbourReader) slowLimit() slowLimit {
	if p.isComplete {
		return slowLimit{rate: 4 << 20, margin: 1.15}
	}
	return slowLimit{rate: 512 << 10, margin: 2}
}

const (
	// minRaceSize is the least number of bytes requested to measure the registry's speed.
	minRaceSize = 256 << 10
	// raceTTL is how long the node remembers whether peers or the upstream registry delivered layers faster.
	raceTTL = time.Minute
	// maxRegistryRates limits the registries whose speed is remembered.
	maxRegistryRates = 256
)

// A rateSample is the measured speed of a registry.
type rateSample struct {
	bytesPerSecond float64
	at             time.Time
}

// errNeighbourSlow means that a neighbour is so slow that the registry may be faster.
var errNeighbourSlow = errors.New("a neighbour is slow")

// minRate returns the rate, in bytes per second, below which the registry may be a better source than the nearby node
// that p reads from. It is 0, meaning no minimum, for background downloads and after the registry has failed.
func (l *layerDownload) minRate(p *NeighbourReader) float64 {
	if l.background.Load() || l.registryFailed {
		return 0
	}
	limit := p.slowLimit()
	if last, ok := l.puller.registryRates.Peek(l.ref.Host); ok && time.Since(last.at) < raceTTL {
		return min(limit.rate, last.bytesPerSecond/limit.margin)
	}
	return limit.rate
}

// isSlowRelay reports whether body comes slowly from a neighbour that is still downloading the layer, and enough bytes
// are missing to justify trying the registry.
func (l *layerDownload) isSlowRelay(body io.Reader, missing int64) bool {
	p, ok := body.(*NeighbourReader)
	return ok && !p.isComplete && p.Rate() > 0 && missing >= transfers.SmallGap && float64(p.Rate()) < l.minRate(p)
}

// race measures whether the registry is faster than the slow nearby node that was sending the layer, and if so avoids
// that node. It downloads from the registry as many bytes as the node sends in a second. n is how many bytes of the
// missing range gap it wrote to f.
func (l *layerDownload) race(
	ctx context.Context, f *os.File, gap swarm.Extent, tee *sequentialWriter, stall *transfers.Stall,
) (n int64) {
	slow := l.lan.latest
	toBeat := float64(slow.Rate()) * slow.slowLimit().margin
	size := max(minRaceSize, slow.Rate())
	gap.To = min(gap.From+size, gap.To)
	ctx, cancel := context.WithTimeout(ctx, min(transferTime(size, toBeat), minIdleTimeout))
	defer cancel()
	defer l.transfer.StartPhase(transfers.PhaseRegistry)()
	began := time.Now()
	if body, origin, err := l.puller.requestBlob(ctx, l.who, l.ref, l.desc.Digest, gap.From, gap.To); err == nil {
		// A failure shows as a low rate.
		params := rangeCopy{gap: gap, from: gap.From, tee: tee, origin: origin, onProgress: stall.Progressed}
		n, _ = l.copyRange(ctx, f, body, params)
		_ = body.Close() // read-only
	}
	if rate := bytesPerSecond(n, time.Since(began)); rate > toBeat {
		l.setReason("the registry is faster than a slow neighbour")
		slow.MarkSlow()
	} else {
		l.puller.registryRates.Set(l.ref.Host, rateSample{rate, time.Now()})
	}
	return n
}

// transferTime returns how long n bytes take at a positive rate in bytes per second, but at most a day.
func transferTime(n int64, rate float64) time.Duration {
	return time.Duration(min(float64(n)/rate*float64(time.Second), float64(24*time.Hour)))
}
