package swarm

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/anacrolix/torrent"
	torrentmeta "github.com/anacrolix/torrent/metainfo"
	pp "github.com/anacrolix/torrent/peer_protocol"
	"github.com/anacrolix/torrent/storage"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// stealGrace is how long a request stays with one peer before it may be reassigned. Shorter values cause duplicate
// transfers in large swarms; even one second does on high-latency links.
const stealGrace = 2 * time.Second

func chunkSize(n int) pp.Integer { return pp.Integer(n) }

// newClient creates the swarm's anacrolix client. The client opens no sockets, but uses this package's listener and
// diallers.
func (s *Swarm) newClient() (*torrent.Client, error) {
	cfg := torrent.NewDefaultClientConfig()
	cfg.Slogger = librarySlog(s.log)

	cfg.NoDHT, cfg.PeriodicallyAnnounceTorrentsToDht = true, false // this package runs the DHT
	cfg.DisableTCP, cfg.DisableUTP = true, true                    // see AddDialer and AddListener below
	cfg.DisableTrackers = true                                     // see announcer
	cfg.DisablePEX = !s.cfg.PEX
	cfg.DisableWebtorrent, cfg.DisableWebseeds = true, true
	cfg.NoDefaultPortForwarding = true
	cfg.DialForPeerConns = false
	cfg.HeaderObfuscationPolicy = torrent.HeaderObfuscationPolicy{RequirePreferred: true} // off; see acceptObfuscated

	cfg.Seed = true
	cfg.AlwaysWantConns = true
	cfg.HandshakesTimeout = handshakeTimeout
	cfg.NominalDialTimeout, cfg.MinDialTimeout = handshakeTimeout, handshakeTimeout/2
	cfg.DialRateLimiter = rate.NewLimiter(rate.Inf, 0)
	cfg.StealRequestGrace = stealGrace
	cfg.MaxUnverifiedBytes = 0 // no limit, since unavailable pieces would use it up
	cfg.MaxAllocPeerRequestDataPerConn = s.cfg.requestMemoryPerConn()
	cfg.EstablishedConnsPerTorrent = s.cfg.ConnsPerTorrent
	// The library's rate limiter stays off: it is unfair, has no traffic classes and needs a burst of a whole request.
	// This package limits rates itself.
	cfg.DefaultStorage = noStorage{} // the default opens a database in the working directory
	cfg.Callbacks = s.callbacks()

	cl, err := torrent.NewClient(cfg)
	if err != nil {
		return nil, err
	}
	cl.AddDialer(streamDialer{s})
	cl.AddDialer(&tcpDialer{s: s})
	cl.AddListener(s.listener)
	return cl, nil
}

// noStorage is a default storage that always fails. Every torrent is added with its own storage.
type noStorage struct{}

var errNoStorage = errors.New("torrent was added without storage")

func (noStorage) OpenTorrent(context.Context, *torrentmeta.Info, torrentmeta.Hash) (storage.TorrentImpl, error) {
	return storage.TorrentImpl{}, errNoStorage
}

// callbacks returns the anacrolix client's callbacks. They run under the client's lock, so they must never call into
// the client.
func (s *Swarm) callbacks() torrent.Callbacks {
	find := func(pc *torrent.PeerConn) *fetch {
		if t := pc.Torrent(); t != nil {
			return s.fetchOf(metainfo.Infohash(t.InfoHash()))
		}
		return nil
	}
	return torrent.Callbacks{
		PeerConnAdded: []func(*torrent.PeerConn){func(pc *torrent.PeerConn) {
			f := find(pc)
			pc.LocalLtepProtocolMap = s.extensions(pc, f != nil && f.uploads())
			if f != nil {
				f.connected(pc)
			}
		}},
		PeerClosed: []func(*torrent.Peer){forgetPieces},
		PeerConnClosed: func(pc *torrent.PeerConn) {
			if f := find(pc); f != nil {
				f.disconnected(pc)
			}
		},
		ReadMessage: func(pc *torrent.PeerConn, m *pp.Message) {
			s.pace(pc)
			var in *clientConn // set if a standard client sends its full piece list
			switch {
			case m.Keepalive:
				return
			case m.Type == pp.Request && s.cfg.Uploading != nil: // those of nodes do not get here
				s.cfg.Uploading("", metainfo.Infohash(pc.Torrent().InfoHash()))
				return
			case m.Type == pp.Bitfield, m.Type == pp.HaveAll:
				in = s.clientConns.newest(pc.RemoteAddr.String())
			case m.Type != pp.Have:
				return
			}
			if f := find(pc); f != nil {
				f.coDownloaders.onMessage(pc, m, in)
			}
		},
		ReadExtendedHandshake: func(pc *torrent.PeerConn, d *pp.ExtendedHandshakeMessage) {
			if _, ours := parsePeerAddr(pc.RemoteAddr.String()); ours {
				// Dockchain peers exchange addresses through extPEX instead.
				delete(d.M, pp.ExtensionNamePex)
				delete(d.M, "ut_holepunch")
			}
			if f := find(pc); f != nil {
				f.extendedHandshake(pc, d)
			}
			if d.M[extPEX] != 0 {
				s.queuePEX(pc)
			}
		},
		PeerConnReadExtensionMessage: []func(torrent.PeerConnReadExtensionMessageEvent){
			func(e torrent.PeerConnReadExtensionMessageEvent) {
				if f := find(e.PeerConn); f != nil {
					f.extensionMessage(e.PeerConn, e.ExtensionNumber, e.Payload)
				}
			},
		},
		ReceivedUsefulData: []func(torrent.ReceivedUsefulDataEvent){func(e torrent.ReceivedUsefulDataEvent) {
			if t := e.Peer.Torrent(); t != nil {
				if f := s.fetchOf(metainfo.Infohash(t.InfoHash())); f != nil {
					f.received(e.Peer, e.Message)
				}
			}
		}},
	}
}

// loadObfuscated loads the torrent that a Message Stream Encryption handshake asks for. The handshake hides the
// infohash, so each known infohash is passed to matches, which returns false for the right one.
func (s *Swarm) loadObfuscated(matches func(skey []byte) (more bool)) {
	for _, ih := range s.known() {
		if !matches(ih[:]) {
			s.load(ih)
			return
		}
	}
}

// extensions returns the BEP 10 extensions to offer to a peer. If share is true, they include the one by which
// concurrent downloaders agree to request different pieces from seeders.
func (s *Swarm) extensions(pc *torrent.PeerConn, share bool) *torrent.LocalLtepProtocolMap {
	m := *pc.LocalLtepProtocolMap
	m.Index = slices.Clone(m.Index)
	if _, ours := parsePeerAddr(pc.RemoteAddr.String()); ours {
		m = torrent.LocalLtepProtocolMap{Index: []pp.ExtensionName{pp.ExtensionNameMetadata, extPEX, extCompressed}, NumBuiltin: 1}
	}
	if share {
		m.Index = append(m.Index, extShares)
	}
	return &m
}
