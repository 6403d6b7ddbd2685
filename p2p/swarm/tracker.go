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
	// trackerInterval is the minimum time between successful announcements to a tracker.
	trackerInterval = time.Minute
	// trackerRetry is the first retry delay after a tracker error. It doubles up to maxTrackerRetry.
	trackerRetry    = 2 * time.Second
	maxTrackerRetry = 5 * time.Minute
	// trackerPeers is the number of addresses requested from a tracker, and the most accepted.
	trackerPeers = 200
)

// A trackerPacer computes the delay before the next tracker request.
type trackerPacer struct{ retry time.Duration }

func (p *trackerPacer) next(interval time.Duration, err error) time.Duration {
	if err == nil {
		p.retry = 0
		return max(interval, trackerInterval)
	}
	p.retry = retry.Backoff{Min: trackerRetry, Max: maxTrackerRetry}.Next(p.retry)
	return p.retry
}

// pollTracker announces the fetch to a tracker and adds the returned peers to the peerSet until ctx is done. The
// torrent library's own tracker client would dial each peer only once. linked marks an untrusted URL; see
// announceToTracker.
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

// addTrackerPeers adds the peers from a tracker response to the fetch.
func (f *fetch) addTrackerPeers(peers []tracker.Peer) {
	for _, at := range addrsOf(peers) {
		f.peers.addDiscovered(at)
	}
	f.wakeWatchdog()
}

// addrsOf returns up to trackerPeers valid addresses from a tracker response.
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

// trackerHost returns the host of an announce URL, for logging.
func trackerHost(s string) string {
	u, err := url.Parse(s)
	if err != nil {
		return ""
	}
	return u.Host
}
