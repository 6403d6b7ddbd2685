package swarm

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"time"

	"github.com/anacrolix/torrent/tracker"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// trackerInterval is how long a tracker is left alone after it answered, when it
	// does not ask for longer.
	trackerInterval = time.Minute
	// trackerRetry is how long one that failed is left alone, twice as long each
	// time until maxTrackerRetry.
	trackerRetry    = 2 * time.Second
	maxTrackerRetry = 5 * time.Minute
	// trackerPeers is how many addresses are asked for, and taken of an answer.
	trackerPeers = 200
)

// A trackerPacer says when a tracker may be asked again.
type trackerPacer struct{ retry time.Duration }

func (p *trackerPacer) next(interval time.Duration, err error) time.Duration {
	if err == nil {
		p.retry = 0
		return max(interval, trackerInterval)
	}
	p.retry = retry.Backoff{Min: trackerRetry, Max: maxTrackerRetry}.Next(p.retry)
	return p.retry
}

// pollTracker tells a tracker of the fetch until the context ends, and the crowd
// of the addresses it names. The library would dial each of them once and wait
// for the tracker to name it again. One that a link named may not be everywhere.
func (f *fetch) pollTracker(ctx context.Context, announceURL string, linked bool) {
	log := f.s.log.With("tracker", trackerHost(announceURL), "infohash", f.job.Infohash)
	event := tracker.Started
	var pacer trackerPacer
	for {
		res, err := f.announceTo(ctx, announceURL, event, linked)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			log.Info("tracker did not answer", "err", withoutURL(err))
		} else {
			event = tracker.None
			log.Debug("asked a tracker", "peers", len(res.Peers))
			f.addTrackerPeers(res.Peers)
		}
		if !retry.Sleep(ctx, pacer.next(time.Duration(res.Interval)*time.Second, err)) {
			return
		}
	}
}

func (f *fetch) announceTo(ctx context.Context, announceURL string, event tracker.AnnounceEvent, linked bool) (tracker.AnnounceResponse, error) {
	f.mu.Lock()
	got, p := f.arrived, f.partial
	f.mu.Unlock()
	left := int64(-1) // not known
	if p != nil {
		done, _ := p.progress()
		left = p.layout.Size - done
	}
	return f.s.announceToTracker(ctx, announceURL, linked, tracker.AnnounceRequest{
		Event: event, InfoHash: [20]byte(f.job.Infohash), NumWant: trackerPeers, Downloaded: got, Left: left,
	})
}

// addTrackerPeers makes addresses known that a tracker named.
func (f *fetch) addTrackerPeers(peers []tracker.Peer) {
	for _, at := range addrsOf(peers) {
		f.peers.addDiscovered(at)
	}
	f.wakeWatchdog()
}

// addrsOf are the addresses that a tracker named, as many as are taken of an answer.
func addrsOf(peers []tracker.Peer) []netip.AddrPort {
	var out []netip.AddrPort
	for _, p := range peers[:min(len(peers), trackerPeers)] {
		if ip, ok := netip.AddrFromSlice(p.IP); ok && p.Port > 0 && p.Port < 1<<16 {
			out = append(out, netip.AddrPortFrom(ip.Unmap(), uint16(p.Port)))
		}
	}
	return out
}

// withoutURL leaves the announce URL, which may hold a passkey, out of an error.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}

// trackerHost names a tracker in logs.
func trackerHost(s string) string {
	u, err := url.Parse(s)
	if err != nil {
		return ""
	}
	return u.Host
}
