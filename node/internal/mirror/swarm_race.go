package mirror

import (
	"bytes"
	"context"
	"io"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/internal/access"
)

const (
	// A speed test of the registry against BitTorrent ends after maxTrialSize bytes, or maxTrialTime after the first
	// byte. That time is well below minIdleTimeout, because nearby nodes waiting for the layer get no data meanwhile.
	maxTrialSize = 4 << 20
	maxTrialTime = 1500 * time.Millisecond
	// minTrialTime is how long a registry connection may ramp up in a speed test against BitTorrent. After that, the
	// test ends as soon as BitTorrent is twice as fast.
	minTrialTime = 500 * time.Millisecond
	// firstTrialPause is the initial pause between speed tests of the registry against BitTorrent. It then doubles.
	firstTrialPause = 4 * time.Second
	// maxSwarmLag is how far a BitTorrent download may lag behind the registry's last measured speed before it is
	// abandoned.
	maxSwarmLag = 500 * time.Millisecond
)

// A blobStream is an open download of a blob.
type blobStream struct {
	io.ReadCloser
	origin    access.Origin
	neighbour peer.ID // the sender; "" for the registry
	from      int64   // blob offset of the first byte
	buffered  int64   // leading bytes that have arrived already
}

// readCloser combines a Reader with the Closer of its underlying stream.
type readCloser struct {
	io.Reader
	io.Closer
}

// A swarmRace compares a running swarm download with the registry. In each trial, it reads the start of the layer from
// the registry into memory. If the registry wins, the download continues on the same stream, so the trial costs no
// time.
type swarmRace struct {
	// swarmBytes returns how much of the layer the swarm has delivered.
	swarmBytes func() int64
	// open requests the whole layer and waits for its first byte. If several nearby nodes want the layer, only one
	// asks the registry. It relays the data to the others once it finds the registry faster than BitTorrent.
	open func(context.Context) (*blobStream, error)
	// onLost is called after each speed test in which the registry failed or was slower than BitTorrent. wasted is the
	// number of bytes that the registry sent.
	onLost func(wasted int64)
}

// run waits for headStart, and then repeatedly compares a layer's BitTorrent download with the registry. beaten
// reports whether BitTorrent proved slower before ctx ended. winner, if not nil, is the faster stream, which can be
// read until ctx ends.
func (r swarmRace) run(ctx context.Context, headStart time.Duration) (winner *blobStream, beaten bool) {
	retry.Sleep(ctx, headStart)
	for pause := firstTrialPause; ctx.Err() == nil; pause *= 2 {
		winner, rate := r.trial(ctx)
		if winner != nil || r.fallsBehind(ctx, rate, pause) {
			return winner, true
		}
	}
	return nil, false
}

// trial runs one speed test, and returns an open stream of the layer that should replace the BitTorrent download. If
// there is none, it returns the registry's rate in bytes per second, which is 0 if the registry failed.
func (r swarmRace) trial(ctx context.Context) (winner *blobStream, rate float64) {
	s, err := r.open(ctx)
	if err != nil {
		r.onLost(0)
		return nil, 0
	}
	if s.neighbour != "" {
		return s, 0
	}
	var head bytes.Buffer
	won, rate := r.compare(io.TeeReader(s, &head))
	if s.buffered = int64(head.Len()); !won {
		_ = s.Close() // read-only
		r.onLost(s.buffered)
		return nil, rate
	}
	s.ReadCloser = readCloser{io.MultiReader(&head, s.ReadCloser), s.ReadCloser}
	return s, 0
}

// compare reads the start of a layer from the registry, and reports whether it arrived at least as fast as the
// concurrent BitTorrent download. rate is the registry's speed in bytes per second.
func (r swarmRace) compare(registry io.Reader) (won bool, rate float64) {
	began, before := time.Now(), r.swarmBytes()
	buf := make([]byte, 64<<10)
	for got := int64(0); ; {
		n, err := registry.Read(buf)
		if err != nil {
			return err == io.EOF, 0
		}
		got += int64(n)
		took, swarm := time.Since(began), r.swarmBytes()-before
		if got >= maxTrialSize || took >= maxTrialTime || took >= minTrialTime && swarm > 2*got {
			return got >= swarm, bytesPerSecond(got, took)
		}
	}
}

// fallsBehind watches the BitTorrent download for d, and reports whether it lags behind rate, in bytes per second.
func (r swarmRace) fallsBehind(ctx context.Context, rate float64, d time.Duration) bool {
	began, before := time.Now(), r.swarmBytes()
	for time.Since(began) < d && retry.Sleep(ctx, maxSwarmLag/5) {
		if float64(r.swarmBytes()-before) < rate*(time.Since(began)-maxSwarmLag).Seconds() {
			return true
		}
	}
	return false
}

func bytesPerSecond(n int64, took time.Duration) float64 {
	return float64(n) / max(took, time.Microsecond).Seconds()
}
