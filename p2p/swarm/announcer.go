package swarm

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"time"

	"github.com/anacrolix/torrent"
	"github.com/anacrolix/torrent/tracker"
	trackerhttp "github.com/anacrolix/torrent/tracker/http"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// announceConcurrency bounds the announcements under way at one tracker.
	announceConcurrency = 8
	// At shutdown, "stopped" announcements get stopAnnounceTimeout in total, with stopAnnounceConcurrency requests in
	// flight per tracker.
	stopAnnounceTimeout     = 3 * time.Second
	stopAnnounceConcurrency = 64
)

// An announcer announces all seeded torrents to one tracker, at the interval that the tracker requests. Announcing
// does not require a torrent to be loaded.
type announcer struct {
	s   *Swarm
	url string
	*announceQueue
}

func newAnnouncers(s *Swarm) []*announcer {
	var all []*announcer
	for _, u := range s.cfg.Trackers {
		all = append(all, &announcer{s, u, newAnnounceQueue()})
	}
	return all
}

func (h *announcer) run(ctx context.Context) error {
	return h.announceQueue.run(ctx, announceConcurrency, func(ctx context.Context, ih metainfo.Infohash, gone bool) (announceResult, error) {
		event := tracker.None
		if gone {
			event = tracker.Stopped
		} else if !h.isAnnounced(ih) {
			event = tracker.Started
		}
		res, err := h.announce(ctx, ih, event)
		if err != nil {
			h.s.log.Debug("cannot announce a torrent to a tracker", "tracker", trackerHost(h.url), "infohash", ih, "err", withoutURL(err))
			return announceResult{}, err
		}
		if !gone && (res.Leechers > 0 || res.Seeders == 0) { // some trackers report no counts
			h.s.dialLeechers(ih, addrsOf(res.Peers))
		}
		return announceResult{
			interval: max(time.Duration(res.Interval)*time.Second, trackerInterval),
			peers:    max(int(res.Leechers)+int(res.Seeders), len(res.Peers)) - 1,
		}, nil
	})
}

// announce announces this node as a seeder of a torrent.
func (h *announcer) announce(ctx context.Context, ih metainfo.Infohash, event tracker.AnnounceEvent) (tracker.AnnounceResponse, error) {
	res, err := h.s.announceToTracker(ctx, h.url, false, tracker.AnnounceRequest{Event: event, InfoHash: [20]byte(ih), NumWant: trackerPeers})
	if err != nil && isUnreachable(err) {
		err = fmt.Errorf("%w: %w", errNoResponse, err)
	}
	return res, err
}

// isUnreachable reports whether err is a network failure rather than a rejection by the tracker.
func isUnreachable(err error) bool {
	_, unreachable := errors.AsType[*url.Error](err)
	_, network := errors.AsType[net.Error](err)
	return unreachable || network || errors.Is(err, context.DeadlineExceeded)
}

// announceStopped sends "stopped" for as many announced torrents as ctx allows.
func (h *announcer) announceStopped(ctx context.Context) {
	slots := make(chan struct{}, stopAnnounceConcurrency)
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, ih := range h.announced() {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		wg.Go(func() {
			defer func() { <-slots }()
			if _, err := h.announce(ctx, ih, tracker.Stopped); errors.Is(err, errNoResponse) && ctx.Err() == nil {
				h.s.log.Debug("cannot send the stopped event to a tracker", "tracker", trackerHost(h.url), "err", withoutURL(err))
			}
		})
	}
}

// announceStopped sends "stopped" announcements to all trackers.
func (s *Swarm) announceStopped() {
	ctx, cancel := context.WithTimeout(context.Background(), stopAnnounceTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, h := range s.announcers {
		wg.Go(func() { h.announceStopped(ctx) })
	}
	wg.Wait()
}

// dialLeechers connects to possible downloaders of a seeded torrent, because they cannot dial a seeder behind NAT.
func (s *Swarm) dialLeechers(ih metainfo.Infohash, who []netip.AddrPort) {
	if len(who) == 0 || !s.load(ih) {
		return
	}
	peers := make([]torrent.PeerInfo, len(who))
	for i, at := range who {
		peers[i] = torrent.PeerInfo{Addr: at, Source: torrent.PeerSourceTracker}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.open[ih]; e != nil && !e.fetching {
		e.t.AddPeers(peers)
	}
}

// announceToTracker sends one announcement. If linked is set, the URL came from an untrusted link, and local addresses
// are refused unless Config.LocalLinks is set.
func (s *Swarm) announceToTracker(ctx context.Context, announceURL string, linked bool, req tracker.AnnounceRequest) (tracker.AnnounceResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, tracker.DefaultTrackerAnnounceTimeout)
	defer cancel()
	opts := tracker.NewClientOpts{
		Http: trackerhttp.NewClientOpts{
			Proxy:       http.ProxyFromEnvironment,
			DialContext: sockets.DialFunc(s.cfg.Sockets, net.Dialer{}),
		},
		ListenPacket: sockets.OrSystem(s.cfg.Sockets).ListenPacket,
		Slogger:      librarySlog(s.log),
	}
	if u, err := url.Parse(announceURL); linked && err == nil {
		opts.ListenPacket = s.cfg.linkPacket
		if !isProxied(u) {
			opts.Http.DialContext = s.cfg.linkDial
		}
	}
	c, err := tracker.NewClient(announceURL, opts)
	if err != nil {
		return tracker.AnnounceResponse{}, err
	}
	defer c.Close()
	req.PeerId, req.Port = s.cl.PeerID(), uint16(s.externalPort(s.cl.LocalPort()))
	req.Key = int32(binary.BigEndian.Uint32(req.PeerId[16:]))
	return c.Announce(ctx, req, tracker.AnnounceOpt{})
}
