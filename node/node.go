// Package node wires a dockchain node together: data directory, host, swarm,
// exchange, API. It decides nothing itself.
//
// A data directory holds
//
//	blobs/ staging/   content files and downloads under way (package blobs)
//	db/               records (package store); its lock is the node's
//	backup-format-1/  db/ as it was before a newer program changed it
//	journal/          what happened on this machine (package journal)
//	journal-copies/   the same of other machines (package copies)
//	tally             how images did here, counted from it
//	index/            the catalogue, which can be rebuilt from db/
//	network           the name of the network it belongs to
//	author/           the signing keys of "me" and its proof of work, mode 0600
//	peer.key          the libp2p identity, mode 0600
//	witness.key       what cosigns the logs of others, mode 0600
//	mainline.nodes    nodes of BitTorrent's DHT to start from next time
//	trust.toml        whom its user trusts, and whose signatures images need
//	guests/           the certificate for guests and the account at its authority, mode 0600
//	api.token         what TCP clients of the API show, mode 0600
//	api.sock          where commands reach the running node
//	node.log          what a node in the background logs, and node.log.1 what it did before
//	links.json        the addresses in its magnet links, for commands while it does not run
//	mainline          is there where images are announced to BitTorrent's own DHT unless
//	                  told otherwise: in directories that were made so
//	invitation        in a private network: its secret and this member's key, mode 0600
//	called, left      that network's name on this machine, and whether this node has left it
//	networks/NAME/    the data directory of a further network, with its port for peers
//	networks/NAME.layers  the layers that were seen there
//	.restoring/       a backup that is being restored: nothing here is in use yet
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/bandwidth"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/engine/watch"
	"github.com/dockchains/dockchain/node/exchange"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/claims"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/guests"
	"github.com/dockchains/dockchain/node/internal/imagediff"
	"github.com/dockchains/dockchain/node/internal/lazypull"
	"github.com/dockchains/dockchain/node/internal/members"
	"github.com/dockchains/dockchain/node/internal/news"
	"github.com/dockchains/dockchain/node/internal/sealing"
	"github.com/dockchains/dockchain/node/internal/talk"
	"github.com/dockchains/dockchain/node/internal/timestamps"
	"github.com/dockchains/dockchain/node/journal"
	"github.com/dockchains/dockchain/node/journal/forward"
	"github.com/dockchains/dockchain/node/journal/tally"
	"github.com/dockchains/dockchain/node/notify"
	"github.com/dockchains/dockchain/node/registry"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/web"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/reputation"
)

// Node is a node with everything open: New opens, Run serves, Close undoes New.
type Node struct {
	cfg Config
	log *slog.Logger

	store      *store.Store
	clock      *clock.Clock // nil: the configuration has one
	disk       diskCheck
	blobs      *blobs.Store
	ledger     *ledger.Ledger
	index      *index.Index
	reputation *reputation.Book
	host       *p2p.Host           // nil offline
	swarm      bitTorrent          // nil offline
	bandwidth  *bandwidth.Governor // nil offline
	witness    *witness.Witness
	notify     *notify.Service
	journal    *journal.Journal
	tally      *tally.Tally
	forwarding *forward.Service // of the journal; nil offline
	news       *news.News
	lazyPull   *lazypull.Starter
	names      *claims.Names
	stamper    *timestamps.Stamper
	sealer     *sealing.Sealer
	talk       *talk.Talk
	comparer   *imagediff.Comparer
	guests     *guests.Server // nil: there is none
	journalKey journalKey
	watcher    *watch.Watcher // nil: the Docker Engine is not watched
	exchange   *exchange.Exchange
	registry   *registry.Registry
	upstream   *upstream.Client
	handler    http.Handler

	private     *privateState    // nil: the network is open
	members     *members.Members // likewise
	primary     *Node            // of a further network: the node whose listeners it uses
	secondaries *secondaries

	token            string
	apiTCP           net.Listener // nil when off
	apiSocket        net.Listener
	groupSocket      net.Listener     // commands of a group; nil when off
	registryListener net.Listener     // of the registry; nil when off
	mirrorListener   net.Listener     // of docker.io; nil when off
	events           *eventsServer    // nil when off
	remoteListeners  []remoteListener // to machines without a node

	metricsServer *metricsServer // nil when off

	stopSignal stopSignal

	registryGuard, apiGuard api.Door
	closers                 []func() error
}

// New opens a node, with its listeners bound, so that addresses and failures are
// known before Run.
func New(cfg Config, log *slog.Logger) (*Node, error) { return open(cfg, log, true, nil) }

// OpenOffline opens a data directory without any network, for commands while no
// node runs. It takes the same lock.
func OpenOffline(cfg Config, log *slog.Logger) (*Node, error) { return open(cfg, log, false, nil) }

func open(cfg Config, log *slog.Logger, online bool, first *Node) (_ *Node, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	ctx := context.Background()
	invitation, err := applyInvitation(ctx, cfg, log)
	if err != nil {
		return nil, err
	}
	n := &Node{cfg: cfg.withServed(), log: log, primary: first}
	if err := n.openPrivate(); err != nil {
		return nil, err
	}
	n.stopSignal = newStopSignal()
	defer func() {
		if err != nil {
			err = errors.Join(err, n.Close())
		}
	}()
	if cfg.Quota.Now == nil {
		n.cfg.Quota.Now = cfg.Now
	}
	if err := n.openData(ctx); err != nil {
		return nil, err
	}
	me, err := openAuthor(ctx, cfg.authorDir(), n.cfg.Network, n.cfg.workBits(), n.ledger)
	if err != nil {
		return nil, fmt.Errorf("opening this node's author: %w", err)
	}
	if err := n.openMembers(me.ID); err != nil {
		return nil, err
	}
	if err := n.openJournal(me); err != nil {
		return nil, err
	}
	if online {
		if err := n.openForwarding(me); err != nil {
			return nil, err
		}
	}
	n.openWatcher()
	rule, err := cfg.witnessRule()
	if err != nil {
		return nil, fmt.Errorf("reading the policy of witnesses: %w", err)
	}
	n.ledger.Require(rule)
	n.upstream = n.openUpstream()
	shelf := registry.NewKeeper(n.store.Registry(), n.blobs)
	x := exchange.Config{
		Me: me, Store: n.store, Blobs: n.blobs, Ledger: n.ledger, Index: n.index, Reputation: n.reputation,
		Importers: importers(n.blobs, n.upstream), Exporters: exporters(), Engine: dockerEngine{},
		Images: imageReader{n.blobs, n.upstream},
		Quota:  n.cfg.Quota, Rule: rule, Pulling: cfg.Pull, Now: cfg.Now,
		Storage: cfg.Storage, Shelf: shelf, Pushed: shelf, IsRegistry: n.isRegistry, Site: n.siteConfig(), TrustFile: cfg.trustFile(), ChunkLists: cfg.chunksDir(),
	}
	x.Join = n.openWitness
	last := readHints(cfg.linksFile())
	x.PeerHints = func() (libp2p, bittorrent []string) { return last.Nodes, last.Clients }
	x.LinkTrackers, x.LinkWebSeeds = last.Trackers, last.WebSeeds
	if online {
		x.Join = n.join
		x.PeerHints = n.peerHints
		x.LinkTrackers, x.LinkWebSeeds = publicTrackers(cfg.Trackers), cfg.WebSeeds
		x.Upstream = n.upstream
	}
	x.Join = n.attachClock(x.Join)
	if x.JournalCopying, err = n.openJournalCopies(); err != nil {
		return nil, err
	}
	if n.exchange, err = exchange.New(ctx, x, log); err != nil {
		return nil, err
	}
	if err := n.exchange.TrustBroken(); online && err != nil {
		return nil, fmt.Errorf("reading the people you trust: %w", err)
	}
	if err := n.useMembers(); err != nil {
		return nil, err
	}
	n.exchange.Rooms().Seeder.LeakCheck = n.checkPrivateLayers
	if n.stamper, err = timestamps.New(n.exchange.Rooms().Validator.Room, n.journal, cfg.Dates, log); err != nil {
		return nil, err
	}
	if err := errors.Join(n.openSealing(), n.openTalk()); err != nil {
		return nil, err
	}
	if err := n.openClaims(); err != nil {
		return nil, err
	}
	if n.lazyPull, err = lazypull.New(n.exchange.Rooms().Room, n.swarm, cfg.Early, log); err != nil {
		return nil, err
	}
	door := cfg.Door
	door.Prefix = n.prefix()
	if first == nil {
		door.Starter, door.Further = n.lazyPull, func(name string) (http.Handler, error) { return n.secondaries.registry(name) }
	}
	door.Blobs, door.Bucket, door.Exchange, door.Observer = n.blobs, n.store.Registry(), pullsByDomain{n.exchange, n.names}, n.notify
	door.Referrers, door.Log, door.Now, door.IsOwn = n.exchange, log, cfg.Now, n.isRegistry
	if door.Uploads.Now == nil {
		door.Uploads.Now = n.safeNow
	}
	if g, err := cfg.guests(); err != nil {
		return nil, err
	} else if g != nil {
		g.admit = n.exchange.Rooms().Puller.AdmitGuest
		door.Guests = g
	}
	n.registry, err = registry.New(door)
	if err != nil {
		return nil, fmt.Errorf("opening the registry: %w", err)
	}
	n.openTally()
	n.comparer = imagediff.New(n.exchange.Rooms().Room)
	if err := n.openNews(me); err != nil {
		return nil, err
	}
	if err := n.openGuests(); err != nil {
		return nil, err
	}
	var turn api.Turn
	if online {
		turn = n.awaitWebSeed
	}
	if err := n.openSecondaries(); err != nil {
		return nil, fmt.Errorf("reading the further networks: %w", err)
	}
	rooms, metrics := n.exchange.Rooms(), n.metrics()
	n.handler = api.Handler(backend{n.exchange, n}, api.Options{
		Version: cfg.Version, Metrics: metrics, Checks: n.readinessChecks(), Logs: n.ledger, Shelf: n.registry, IsRegistry: n.isRegistry, Log: log,
		Witness: n.witness.Handler(func(err error) { log.Warn("cannot cosign a checkpoint", "err", err) }),
		Page:    &api.Page{Files: web.Handler(), Token: func() string { return n.token }, URL: n.pageURL}, Looker: n.exchange,
		Journal: journalAPI{n}, Sealer: n.sealer, Talk: n.talk,
		Judgements: rooms.Rater, FullNames: rooms.Rater, Claims: n.names, Blocks: rooms.Collector, Comparer: n.comparer, Networks: networksAPI{n.secondaries}, Further: n.secondaries.handler,
		WebSeed: rooms.Seeder, Turn: turn, Trust: backend{n.exchange, n}, Images: rooms.Verifier, Restored: rooms.Signer.Restoration,
		Backups: n, Stop: n.stopSignal.stopper(online), Limits: n.apiLimits(), Statistics: n.notify, Savings: rooms.Transfers.Savings, Site: rooms.Site, Readmes: n.exchange, Fetches: allFetches{rooms.Fetches, n.lazyPull, n.names}, Mounts: n.lazyPull, Preheating: rooms.Preheater, Loads: n.loads(), Shares: rooms.Sharer, News: n.news, Top: topImages{n.tally, n.exchange}, Stock: backend{n.exchange, n}, Remover: rooms.Collector, Events: n.notify.Handler(""), // the guards before it ask for a token
	})
	if online {
		rooms.Site.LocalStatus = n.memberStatus
		n.registerHandlers()
	}
	if online && first == nil {
		if err := n.openAPI(); err != nil {
			return nil, err
		}
		if err := n.openMetrics(metrics); err != nil {
			return nil, err
		}
	}
	if err := n.joinInvited(ctx, invitation); err != nil {
		return nil, err
	}
	return n, nil
}

// openData opens what is on the disk, bottom layer first.
func (n *Node) openData(ctx context.Context) (err error) {
	if err := checkRestored(n.cfg.Home); err != nil {
		return err
	}
	if err := os.MkdirAll(n.cfg.Home, 0o700); err != nil {
		return fmt.Errorf("making the data directory: %w", err)
	}
	last := lastWritten(filepath.Join(n.cfg.dbDir(), "records"))
	if n.store, err = store.Open(n.cfg.dbDir(), n.log); err != nil {
		return fmt.Errorf("opening the database: %w", err)
	}
	n.onClose(n.store.Close)
	if err := n.markPrivate(); err != nil {
		return err
	}
	if err := n.openClock(last); err != nil {
		return err
	}
	if err := n.store.PutBack(func() error { return MarkRestored(n.cfg.Home) }); err != nil {
		return fmt.Errorf("recording that older data was restored: %w", err)
	}
	if n.cfg.Network, err = networkOf(n.cfg.Home, n.cfg.Network); err != nil {
		return err
	}
	if n.blobs, err = blobs.Open(n.cfg.Home); err != nil {
		return fmt.Errorf("opening the blob store: %w", err)
	}
	if err := n.trackLayers(); err != nil {
		return fmt.Errorf("noting which layers are private: %w", err)
	}
	n.ledger = ledger.New(n.store.Ledgers(), n.cfg.Network)
	if n.index, err = openIndex(n.cfg.indexDir(), n.log); err != nil {
		return fmt.Errorf("opening the index: %w", err)
	}
	n.onClose(n.index.Close)
	n.reputation = reputation.New(reputation.Config{Now: n.safeNow})
	if err := n.store.LoadReputation(n.reputation); err != nil {
		return fmt.Errorf("reading reputation: %w", err)
	}
	if n.notify, err = notify.New(n.cfg.notify(), n.store.Notify(), n.log); err != nil {
		return err
	}
	n.onClose(n.notify.Close)
	return nil
}

// openUpstream makes what asks third-party registries.
func (n *Node) openUpstream() *upstream.Client {
	cfg := n.cfg.Upstream
	if n.cfg.UpstreamLogin && cfg.Credentials == nil && cfg.Logins == nil {
		cfg.Logins = upstream.Logins()
	}
	if cfg.UserAgent == "" {
		cfg.UserAgent = "dockchain/" + n.cfg.Version
	}
	if cfg.Now == nil {
		cfg.Now = n.cfg.Now
	}
	c := upstream.New(cfg)
	n.onClose(c.Close)
	return c
}

// openIndex opens the catalogue, or an empty one in place of a damaged one: the
// exchange fills it from the ledger.
func openIndex(dir string, log *slog.Logger) (*index.Index, error) {
	i, err := index.Open(dir, log)
	if !errors.Is(err, index.ErrRebuild) {
		return i, err
	}
	log.Info("the search index is being rebuilt; searches find less until it is done")
	log.Debug("the search index cannot be used", "err", err) // which may have all of an old one's description
	return index.Create(dir, log)
}

// join opens the witness and the network, which ask the exchange from now on.
func (n *Node) join(x *exchange.Exchange) (exchange.Outside, error) {
	out, err := n.openWitness(x)
	if err != nil {
		return out, err
	}
	if err := n.openNetwork(x); err != nil {
		return out, err
	}
	out.Net, out.Swarm, out.Paused, out.Copies, out.Around = networkAdapter{n.host, n}, n.swarm, n.swarm.Paused, copiesAdapter{n.host}, neighbourAdapter{n}
	return out, nil
}

func (n *Node) openNetwork(x *exchange.Exchange) (err error) {
	key, err := p2p.LoadOrCreateKey(n.cfg.peerKey())
	if err != nil {
		return fmt.Errorf("opening the peer identity: %w", err)
	}
	n.host, err = p2p.New(n.restrictToMembers(p2p.Config{
		Network: n.cfg.Network, Version: n.cfg.Version, Key: key, Listen: n.cfg.Peer, Announce: n.cfg.Announce,
		Bootstrap: n.cfg.Bootstrap, MDNS: n.cfg.MDNS, Find: n.discoveryConfig(),
		LowWater: lowWater(n.cfg.Budget), HighWater: n.cfg.Budget.Peers, Streams: n.cfg.Budget.Connections,
		Reach: reachOf(n.cfg.Reach), NoRelaying: n.cfg.NoRelaying, PortMapping: n.cfg.PortMapping, EncryptLAN: n.cfg.EncryptLAN,
		Known: n.knownPeers, Seen: n.rememberPeer,
		Validator: authorlog.Records{Check: x.CheckRecord, Compare: x.CompareRecords},
	}), n.log)
	if err != nil {
		return fmt.Errorf("joining the network: %w", err)
	}
	n.onClose(n.host.Close)
	sw, err := swarm.New(swarm.Config{
		Dial: n.dialSwarm, Listen: n.cfg.BitTorrent, DHT: n.cfg.announcesToMainline(), Trackers: n.cfg.Trackers,
		DHTListen: n.cfg.MainlineListen, DHTBootstrap: n.cfg.MainlineBootstrap, AskDHT: n.discoveryEnabled(), DHTNodes: n.cfg.dhtNodes(), LSD: n.cfg.LocalDiscovery, LocalLinks: n.cfg.LocalLinks,
		PEX: n.cfg.PEX, Limits: n.cfg.limits(), LoopbackIsLAN: n.cfg.LoopbackLAN,
		Conns: n.cfg.Budget.Connections, ConnsPerTorrent: n.cfg.Budget.ConnectionsPerTorrent, RequestMemory: n.cfg.Budget.RequestMemory,
		Resolve: x.ResolveTorrent, Observe: x.ObserveSwarm, Beside: n.routeSideStream(x), Card: n.peerRecord, Meet: n.addPeerRecord,
		OutsidePort: func() uint16 { return n.host.Forwarded().Port() },
	}, n.log)
	if err != nil {
		return fmt.Errorf("opening the swarm: %w", err)
	}
	n.swarm = sw
	n.onClose(sw.Close)
	if at, err := netip.ParseAddrPort(n.swarm.Addr()); err == nil {
		n.host.Forward(at)
	}
	return n.openBandwidth()
}

func (n *Node) onClose(f func() error) { n.closers = append(n.closers, f) }

// Close closes what New opened, the last first. It is no error to close twice.
func (n *Node) Close() error {
	var errs []error
	for i := len(n.closers) - 1; i >= 0; i-- {
		if err := n.closers[i](); err != nil && !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	n.closers = nil
	return errors.Join(errs...)
}

// Handler is the API without guards, for a caller in this process.
func (n *Node) Handler() http.Handler { return n.handler }

// Exchange is the junction of the roads, for a caller in this process.
func (n *Node) Exchange() *exchange.Exchange { return n.exchange }

// Registry is what clients push to, for a caller in this process.
func (n *Node) Registry() *registry.Registry { return n.registry }

// Host is the peer-to-peer host, for a caller in this process; nil offline.
func (n *Node) Host() *p2p.Host { return n.host }
