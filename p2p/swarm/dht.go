package swarm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/anacrolix/dht/v2"
	"github.com/anacrolix/torrent"
	"golang.org/x/time/rate"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

const (
	// announceInterval is the time between DHT announcements. The strictest nodes expire them after 30 minutes; BEP 5
	// sets no limit.
	announceInterval = 24 * time.Minute
	// announceTimeout bounds one announcement, lookup included.
	announceTimeout = time.Minute
	// mainlineConcurrency limits concurrent announcements to the mainline DHT, and mainlinePacketRate its packets per
	// second. They suffice for 10,000 torrents per announceInterval.
	mainlineConcurrency = 64
	mainlinePacketRate  = 400
	// maxResponsePeers limits the addresses used from one DHT response. Honest nodes send no more.
	maxResponsePeers = 200
	// dhtRetry is the first delay between DHT lookups for a fetch. It doubles each time.
	dhtRetry = time.Second
)

// A mainline is a node of BitTorrent's mainline DHT. It has its own UDP socket, because the torrent client opens one
// only for uTP, which is not built in. Without Config.DHT it is read-only (BEP 43).
type mainline struct {
	s         *Swarm
	server    *dht.Server
	bootstrap *mainlineBootstrap
	names     *routerResolver
	conn      *pacedConn
	gate      announceGate
	*announceQueue
}

func newMainline(s *Swarm) (*mainline, error) {
	pc, err := sockets.OrSystem(s.cfg.Sockets).ListenPacket("udp", s.cfg.DHTListen)
	if err != nil {
		return nil, err
	}
	cfg := dht.NewDefaultServerConfig()
	conn := newPacedConn(pc)
	cfg.Conn = dhtFilterConn{conn}
	cfg.PeerStore = &dhtPeerStore{}
	cfg.Logger = libraryLog(s.log)
	cfg.SendLimiter = rate.NewLimiter(mainlinePacketRate, mainlinePacketRate/10)
	cfg.Passive = !s.cfg.DHT
	start := newMainlineBootstrap(s.cfg.DHTNodes, s.cfg.DHTBootstrap)
	names := &routerResolver{
		lookup: sockets.OrSystem(s.cfg.Sockets).Lookup,
		uplink: func() string { return sockets.OutboundIP(s.cfg.Sockets).String() },
	}
	var server *dht.Server
	cfg.StartingNodes = func() ([]dht.Addr, error) { return start.addrs(server, names), nil }
	server, err = dht.NewServer(cfg)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	if s.cfg.DHT {
		s.cl.AddDhtServer(torrent.AnacrolixDhtServerWrapper{Server: server})
	}
	return &mainline{s: s, server: server, bootstrap: start, names: names, conn: conn, announceQueue: newAnnounceQueue()}, nil
}

func (m *mainline) close() error {
	m.server.Close()
	return nil
}

// maintain refreshes the routing table and periodically saves its nodes.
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

// run periodically announces all seeded torrents, whether loaded or not.
func (m *mainline) run(ctx context.Context) error {
	return m.announceQueue.run(ctx, mainlineConcurrency, func(ctx context.Context, ih metainfo.Infohash, gone bool) (announceResult, error) {
		if gone || m.port() == 0 { // removed, or no listener to announce
			return announceResult{interval: announceInterval}, nil
		}
		// With an empty routing table, each announcement would begin at the same routers.
		m.gate.enter(ctx, func() bool { return m.conn.delayed.Load() == 0 && m.server.NumNodes() > 0 })
		defer m.gate.leave()
		peers := 0
		if err := m.lookup(ctx, ih, m.port(), func(netip.AddrPort) { peers++ }); err != nil {
			m.s.log.Debug("announcing to mainline DHT", "infohash", ih, "err", err)
			return announceResult{}, fmt.Errorf("%w: %w", errNoResponse, err)
		}
		return announceResult{interval: announceInterval, peers: peers}, nil
	})
}

// port returns the external TCP port for BitTorrent clients, or 0 if there is no listener.
func (m *mainline) port() int {
	if tcp, ok := m.s.listener.addr.(*net.TCPAddr); ok {
		return m.s.externalPort(tcp.Port)
	}
	return 0
}

// AskMainline looks up a key, which need not be an infohash, in the mainline DHT. Unless port is 0, it also announces
// this node with that port. It calls heard on the calling goroutine for each address found, once for each machine
// that names it. The addresses are untrusted.
func (s *Swarm) AskMainline(ctx context.Context, key [20]byte, port uint16, heard func(netip.AddrPort)) error {
	if s.mainline == nil {
		return errors.New("asking mainline DHT: it is off")
	}
	if err := s.mainline.lookup(ctx, key, int(port), heard); err != nil {
		return fmt.Errorf("asking mainline DHT: %w", err)
	}
	return nil
}

// lookup calls heard for each peer that the DHT lists for ih and, unless port is 0, announces this node.
func (m *mainline) lookup(ctx context.Context, ih metainfo.Infohash, port int, heard func(netip.AddrPort)) error {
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
	seen := mentions{}
	for {
		select {
		case found, ok := <-a.Peers:
			if !ok {
				if a.TraversalStats().NumResponses == 0 {
					return errors.New("no node answered")
				}
				return nil
			}
			for _, at := range seen.add(found.NodeInfo.Addr, found.Peers) {
				heard(at)
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// begin starts a DHT traversal. It returns when ctx is done even if the DHT library is blocked resolving router names.
func (m *mainline) begin(ctx context.Context, ih metainfo.Infohash, opts []dht.AnnounceOpt) (*dht.Announce, error) {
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

func (s *Swarm) isSeeded(ih metainfo.Infohash) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.seeds[ih]
	return ok
}
