package network

import (
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
	"github.com/dockchains/dockchain/p2p/swarm/swarmdefs"
)

// openHost opens the libp2p host and the swarm, which the services need at construction.
func (n *Network) openHost() (err error) {
	if !n.online {
		n.remote = offlineRemote()
		return nil
	}
	n.peerKey, err = p2p.LoadOrCreateKey(n.cfg.PeerKeyFile())
	if err != nil {
		return fmt.Errorf("opening the peer identity: %w", err)
	}
	n.records, n.copyFound = newRecordGate(), make(chan struct{}, 1)
	n.Host, err = p2p.New(n.hostConfig(), n.log)
	if err != nil {
		n.records.open(nil)
		return fmt.Errorf("joining the network: %w", err)
	}
	n.onClose(func() error {
		n.records.open(nil)
		return n.Host.Close()
	})
	if n.MemberList != nil {
		n.MemberList.Subscribe(n.Host.MembersChanged)
	}
	if err := n.openSwarm(); err != nil {
		return err
	}
	n.remote = n.onlineRemote()
	return n.openBandwidth()
}

func (n *Network) hostConfig() p2p.Config {
	return n.restrictToMembers(p2p.Config{
		Sockets:     n.cfg.Sockets,
		Reannounce:  n.cfg.Reannounce,
		Network:     n.cfg.Network,
		Version:     n.cfg.Version,
		Key:         n.peerKey,
		Listen:      n.cfg.Peer,
		Announce:    n.cfg.Announce,
		Bootstrap:   n.cfg.Bootstrap,
		DHT:         n.dhtMode(),
		MDNS:        n.cfg.MDNS,
		Find:        n.discoveryConfig(),
		Advertise:   n.advertise,
		Meeting:     n.meetingConfig(),
		LowWater:    lowWater(n.cfg.Budget),
		HighWater:   n.cfg.Budget.Peers,
		Streams:     n.cfg.Budget.Connections,
		Reach:       reachOf(n.cfg.Reach),
		NoRelaying:  n.cfg.NoRelaying,
		PortMapping: n.cfg.PortMapping,
		EncryptLAN:  n.cfg.EncryptLAN,
		Known:       n.knownPeers,
		Seen:        n.rememberPeer,
		Visitors:    n.knownVisitors,
		CopyFound:   n.onCopy,
		Validator:   authorlog.Records{Check: n.records.check, Compare: n.records.compare},
	})
}

// openSwarm opens the BitTorrent client. It accepts no peer before the services exist.
func (n *Network) openSwarm() error {
	sw, err := swarm.New(n.swarmConfig(), n.log)
	if err != nil {
		return fmt.Errorf("opening the swarm: %w", err)
	}
	n.swarm = sw
	n.onClose(sw.Close)
	if at, err := netip.ParseAddrPort(n.swarm.Addr()); err == nil {
		n.Host.Forward(at)
	}
	return nil
}

func (n *Network) swarmConfig() swarm.Config {
	return swarm.Config{
		Sockets:         n.cfg.Sockets,
		Dial:            n.dialSwarm,
		Listen:          n.cfg.BitTorrent,
		DHT:             n.cfg.AnnouncesToMainline(),
		Trackers:        n.cfg.Trackers,
		DHTListen:       n.cfg.MainlineListen,
		DHTBootstrap:    n.cfg.MainlineBootstrap,
		AskDHT:          n.cfg.FindsPeers(),
		DHTNodes:        filepath.Join(n.cfg.Home, "mainline.nodes"),
		LSD:             n.cfg.LocalDiscovery,
		LocalLinks:      n.cfg.LocalLinks,
		MayDial:         n.Host.MayDial,
		PEX:             n.cfg.PEX,
		Limits:          n.cfg.Limits(),
		LoopbackIsLAN:   n.cfg.LoopbackLAN,
		Conns:           n.cfg.Budget.Connections,
		ConnsPerTorrent: n.cfg.Budget.ConnectionsPerTorrent,
		RequestMemory:   n.cfg.Budget.RequestMemory,
		Resolve:         n.resolveTorrent,
		MayServe:        n.mayServeTorrent,
		Requested:       n.onTorrentRequested,
		Uploading:       n.onUploading,
		Observe:         n.observeSwarm,
		Sent:            n.countSent,
		Beside:          n.routeSideStream,
		BesideMeters:    true,
		Card:            n.peerRecord,
		Meet:            n.addPeerRecord,
		OutsidePort:     func() uint16 { return n.Host.Forwarded().Port() },
	}
}

func (n *Network) resolveTorrent(ih metainfo.Infohash) (info []byte, files []metainfo.Source, ok bool) {
	return n.Seeder.ResolveTorrent(ih)
}

func (n *Network) mayServeTorrent(to string, ih metainfo.Infohash) bool {
	return n.Seeder.MayGiveTorrent(to, ih)
}

func (n *Network) onTorrentRequested(ih metainfo.Infohash) { n.Seeder.OnTorrentRequested(ih) }

func (n *Network) onUploading(to string, ih metainfo.Infohash) { n.Seeder.OnUploading(to, ih) }

func (n *Network) observeSwarm(from string, e swarmdefs.Event) { n.Peers.ObserveSwarm(from, e) }

func (n *Network) countSent(to string, bytes int64) { n.Peers.CountSent(to, bytes) }

// recordGate delays the validation of DHT records until the services exist. Peers can send records as soon as the
// host listens.
type recordGate struct {
	once  sync.Once
	ready chan struct{}
	forks *authorlog.Forks // nil if the node did not start
}

func newRecordGate() *recordGate { return &recordGate{ready: make(chan struct{})} }

// open unblocks the validation of DHT records that arrived while the node was starting. forks is the service that
// validates them, or nil if startup failed. Only the first call has an effect.
func (g *recordGate) open(forks *authorlog.Forks) {
	g.once.Do(func() {
		g.forks = forks
		close(g.ready)
	})
}

func (g *recordGate) check(p *ledger.Proved) (*ledger.Entry, error) {
	if <-g.ready; g.forks == nil {
		return nil, net.ErrClosed
	}
	return g.forks.CheckRecord(p)
}

func (g *recordGate) compare(a, b *ledger.Proved) {
	if <-g.ready; g.forks != nil {
		g.forks.CompareRecords(a, b)
	}
}
