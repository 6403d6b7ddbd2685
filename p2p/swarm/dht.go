package swarm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"time"

	"github.com/anacrolix/dht/v2"
	"github.com/anacrolix/torrent"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// announceInterval is within the half hour after which mainline DHT nodes forget, the
	// strictest of them (BEP 5 names no time).
	announceInterval = 24 * time.Minute
	// announceTimeout bounds one announcement, lookup included.
	announceTimeout = time.Minute
	// mainlineConcurrency bounds the announcements under way, and mainlinePacketRate what all of
	// them send a second: what 10,000 torrents need within announceInterval.
	mainlineConcurrency = 64
	mainlinePacketRate  = 400
	// maxResponsePeers bounds the addresses taken from one answer: honest ones have no more.
	maxResponsePeers = 200
	// dhtRetry is when the DHT is asked again the first time; twice as long each
	// time after.
	dhtRetry = time.Second
)

// A mainline is this node's end of BitTorrent's mainline DHT, on a UDP socket of
// its own: the client's would be shared with uTP, which is not built in. Where images are not
// announced it only asks, and answers nobody (BEP 43).
type mainline struct {
	s         *Swarm
	server    *dht.Server
	bootstrap *mainlineBootstrap
	*announceQueue
}

func newMainline(s *Swarm) (*mainline, error) {
	pc, err := net.ListenPacket("udp", s.cfg.DHTListen)
	if err != nil {
		return nil, err
	}
	cfg := dht.NewDefaultServerConfig()
	cfg.Conn = dhtFilterConn{pc}
	cfg.PeerStore = &dhtPeerStore{}
	cfg.Logger = libraryLog(s.log)
	cfg.SendLimiter = rate.NewLimiter(mainlinePacketRate, mainlinePacketRate/10)
	cfg.Passive = !s.cfg.DHT
	start := newMainlineBootstrap(s.cfg.DHTNodes, s.cfg.DHTBootstrap)
	cfg.StartingNodes = start.addrs
	server, err := dht.NewServer(cfg)
	if err != nil {
		return nil, errors.Join(err, pc.Close())
	}
	if s.cfg.DHT {
		s.cl.AddDhtServer(torrent.AnacrolixDhtServerWrapper{Server: server})
	}
	return &mainline{s, server, start, newAnnounceQueue()}, nil
}

func (m *mainline) close() error {
	m.server.Close()
	return nil
}

// maintain keeps the routing table, and remembers who is in it.
func (m *mainline) maintain(ctx context.Context) error {
	go func() { // ends when the server is closed
		m.bootstrap.pingSaved(m.server)
		m.server.TableMaintainer()
	}()
	wait := time.Minute
	for ctx.Err() == nil {
		if retry.Sleep(ctx, wait) {
			wait = saveNodesInterval
		}
		if err := m.bootstrap.save(m.server); err != nil {
			m.s.log.Warn("cannot save nodes of mainline DHT; the next start asks the public routers again", "err", err)
		}
	}
	return ctx.Err()
}

// run tells the DHT, again and again, of everything Seed was told, loaded or not.
func (m *mainline) run(ctx context.Context) error {
	return m.announceQueue.run(ctx, mainlineConcurrency, func(ctx context.Context, ih Infohash, gone bool) (announceResult, error) {
		if gone || m.port() == 0 { // nobody could come
			return announceResult{interval: announceInterval}, nil
		}
		peers := 0
		if err := m.lookup(ctx, ih, m.port(), func(netip.AddrPort) { peers++ }); err != nil {
			m.s.log.Debug("announcing to mainline DHT", "infohash", ih, "err", err)
			return announceResult{}, fmt.Errorf("%w: %w", errNoResponse, err)
		}
		return announceResult{interval: announceInterval, peers: peers}, nil
	})
}

// port is where ordinary clients reach this node, 0 when they cannot.
func (m *mainline) port() int {
	if tcp, ok := m.s.listener.addr.(*net.TCPAddr); ok {
		return m.s.externalPort(tcp.Port)
	}
	return 0
}

// AskMainline asks BitTorrent's mainline DHT who announced themselves under a key, which
// need not be a torrent's, and tells it, unless port is 0, that this node is reached there.
// It calls heard from this goroutine, with whatever strangers say.
func (s *Swarm) AskMainline(ctx context.Context, key [20]byte, port uint16, heard func(netip.AddrPort)) error {
	if s.mainline == nil {
		return errors.New("asking mainline DHT: it is off")
	}
	if err := s.mainline.lookup(ctx, key, int(port), heard); err != nil {
		return fmt.Errorf("asking mainline DHT: %w", err)
	}
	return nil
}

// lookup asks the DHT who has a torrent, and tells it that this node does at a port, where
// it can be reached.
func (m *mainline) lookup(ctx context.Context, ih Infohash, port int, heard func(netip.AddrPort)) error {
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	var opts []dht.AnnounceOpt
	if port != 0 {
		opts = append(opts, dht.AnnouncePeer(dht.AnnouncePeerOpts{Port: port}))
	}
	a, err := m.begin(ctx, ih, opts)
	if err != nil {
		return fmt.Errorf("starting: %w", err)
	}
	defer a.Close()
	for {
		select {
		case found, ok := <-a.Peers:
			if !ok {
				if a.TraversalStats().NumResponses == 0 {
					return errors.New("no node answered")
				}
				return nil
			}
			rand.Shuffle(len(found.Peers), func(i, j int) { found.Peers[i], found.Peers[j] = found.Peers[j], found.Peers[i] })
			for _, p := range found.Peers[:min(len(found.Peers), maxResponsePeers)] {
				if ip, ok := netip.AddrFromSlice(p.IP); ok && p.Port > 0 && p.Port < 1<<16 {
					heard(netip.AddrPortFrom(ip.Unmap(), uint16(p.Port)))
				}
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// begin starts a lookup, for which the library may look up the names of routers. A resolver that
// does not answer holds up nobody who has no time for it.
func (m *mainline) begin(ctx context.Context, ih Infohash, opts []dht.AnnounceOpt) (*dht.Announce, error) {
	type begun struct {
		a   *dht.Announce
		err error
	}
	done := make(chan begun, 1)
	go func() {
		a, err := m.server.AnnounceTraversal([20]byte(ih), opts...)
		done <- begun{a, err}
	}()
	select {
	case b := <-done:
		return b.a, b.err
	case <-ctx.Done():
		go func() {
			if b := <-done; b.err == nil {
				b.a.Close()
			}
		}()
		return nil, ctx.Err()
	}
}

// search announces this node for f's torrent and adds the peers that the DHT returns to f, until ctx is done.
func (m *mainline) search(ctx context.Context, f *fetch) {
	backoff := retry.Backoff{Min: dhtRetry, Max: announceTimeout} // a node that just started gets no answers at first
	for n := 0; ctx.Err() == nil; n++ {
		if err := m.lookup(ctx, f.job.Infohash, m.port(), f.peers.addDiscovered); err != nil {
			m.s.log.Debug("asking mainline DHT", "err", err)
		}
		f.wakeWatchdog()
		retry.Sleep(ctx, backoff.Delay(n))
	}
}

func (s *Swarm) isSeeded(ih Infohash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.seeds[ih]
	return ok
}
