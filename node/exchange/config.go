package exchange

import (
	"time"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/exchange/internal/compat"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/reputation"
)

// Config holds the settings and dependencies of an Exchange. Net and Swarm are nil offline.
type Config struct {
	Me         Author
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Index      *index.Index
	Reputation *reputation.Book
	Net        Network
	Swarm      Swarm
	// Importers and Exporters by transport name: "docker-daemon", "oci", ….
	Importers map[string]Importer
	Exporters map[string]Exporter
	Engine    Engine // client for the local Docker Engine; nil if there is none
	// Images computes the digests of images outside the store, for verification. If it is nil, only releases can be
	// verified.
	Images ImageReader
	// Quota limits the data accepted from peers and other authors. Authors with an alias are exempt.
	Quota quota.Config
	// Witness cosigns other authors' logs. If it is nil, this node is not a witness.
	Witness *witness.Witness
	// Rule names the witnesses whose cosignatures are requested and stored, and states whether content without them is
	// rejected. The caller must also pass it to Ledger.Require.
	Rule policy.Rule
	// PeerHints returns this node's libp2p multiaddrs and BitTorrent host:port addresses, for magnet links. It may be
	// nil.
	PeerHints func() (libp2p, bittorrent []string)
	// LinkTrackers and LinkWebSeeds are the announce URLs and web seed URLs to put in magnet links, for ordinary
	// BitTorrent clients.
	LinkTrackers, LinkWebSeeds []string
	// IsRegistry reports whether a host or host:port names this node's registry, which users may include in an image
	// name. It may be nil.
	IsRegistry func(host string) bool
	// Upstream is the client for third-party registries. If it is nil, their image names are not resolved.
	Upstream Upstream
	// Pulling configures pulls through the registry.
	Pulling PullConfig
	// Storage configures disk usage and retention.
	Storage StorageConfig
	// Shelf reports which blobs the local registry needs, for garbage collection. It is nil without a registry.
	Shelf Shelf
	// Pushed lists an image's referrers in the local registry, which are published with the image. It may be nil.
	Pushed Pushed
	// Paused reports whether downloads from peers are paused: running ones wait, and new ones do not start. Nil means
	// never.
	Paused func() bool
	// Site selects the peers with which this node shares public images of upstream registries.
	Site SiteConfig
	// TrustFile is the path of the file with trusted people and signature rules (package people), or "" for none.
	TrustFile string
	// JournalCopying configures the replication of journals between nodes.
	JournalCopying JournalCopying
	// ChunkLists is a cache directory for the chunk lists of layers, which let an update download only the changes. It
	// is safe to delete. "" disables the cache. Compressed layers then get no index for early starts.
	ChunkLists string
	// Join is called by New to start networking: the libp2p host, the BitTorrent swarm and the witness. These may call
	// x at once, except for x.Rooms and x.JournalCopier, which work only after New has returned. If Join is nil, the
	// fields Net, Swarm, Paused and Witness are used instead.
	Join func(x *Exchange) (Outside, error)
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

// Outside holds the network components that Config.Join opened.
type Outside struct {
	Net     Network // the connection to the peer network; nil if the node is offline
	Swarm   Swarm
	Witness *witness.Witness
	Copies  Copies // detects nodes running from a copy of this data directory; may be nil
	Around  Around // reaches the nodes that share cached images with this one; may be nil
	Paused  func() bool
}

// split converts c into the arguments of services.New.
func (c *Config) split() (services.Config, services.Deps) {
	cfg := services.Config{
		WitnessRule:   c.Rule,
		Quota:         c.Quota,
		Pull:          c.Pulling,
		Site:          c.Site,
		Storage:       c.Storage,
		JournalCopies: c.JournalCopying,
		TrustFile:     c.TrustFile,
		CacheDir:      c.ChunkLists,
		Links:         seed.Links{Peers: c.PeerHints, Trackers: c.LinkTrackers, WebSeeds: c.LinkWebSeeds},
	}
	return cfg, services.Deps{
		Me:            &c.Me,
		Clock:         clock.Source{Time: c.Now},
		Store:         c.Store,
		Blobs:         c.Blobs,
		Ledger:        c.Ledger,
		Index:         c.Index,
		Reputation:    c.Reputation,
		Witness:       c.Witness,
		Net:           c.Net,
		Swarm:         c.Swarm,
		Upstream:      c.Upstream,
		Registries:    compat.Registries(c.Upstream),
		Importers:     withLeases(c.Blobs, c.Importers),
		Exporters:     c.Exporters,
		Engine:        c.Engine,
		Pushed:        c.Pushed,
		IsRegistry:    c.IsRegistry,
		Pause:         c.Paused,
		ImageReader:   c.Images,
		LocalRegistry: c.Shelf,
	}
}

// mergeConfig builds a Config from the settings and dependencies that services.New takes.
func mergeConfig(cfg services.Config, deps services.Deps) Config {
	return Config{
		Rule:           cfg.WitnessRule,
		Quota:          cfg.Quota,
		Pulling:        cfg.Pull,
		Site:           cfg.Site,
		Storage:        cfg.Storage,
		JournalCopying: cfg.JournalCopies,
		TrustFile:      cfg.TrustFile,
		ChunkLists:     cfg.CacheDir,
		PeerHints:      cfg.Links.Peers,
		LinkTrackers:   cfg.Links.Trackers,
		LinkWebSeeds:   cfg.Links.WebSeeds,
		Me:             *deps.Me,
		Now:            deps.Clock.Time,
		Store:          deps.Store,
		Blobs:          deps.Blobs,
		Ledger:         deps.Ledger,
		Index:          deps.Index,
		Reputation:     deps.Reputation,
		Witness:        deps.Witness,
		Net:            deps.Net,
		Swarm:          deps.Swarm,
		Upstream:       deps.Upstream,
		Importers:      withoutLeases(deps.Blobs, deps.Importers),
		Exporters:      deps.Exporters,
		Engine:         deps.Engine,
		Pushed:         deps.Pushed,
		IsRegistry:     deps.IsRegistry,
		Paused:         deps.Pause,
		Images:         deps.ImageReader,
		Shelf:          deps.LocalRegistry,
	}
}
