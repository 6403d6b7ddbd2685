package exchange

import (
	"time"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/services"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/reputation"
)

// Config is everything an Exchange stands on. Net and Swarm are nil in an
// offline opening of the data directory.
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
	Engine    Engine // nil: no Docker Engine here
	// Images hashes images where they are, for verify; nil: it knows releases alone.
	Images ImageReader
	// Quota limits what peers and other authors may bring here. The authors that
	// this node's user gave a name have no limits.
	Quota quota.Config
	// Witness cosigns the logs of others; nil: this node is none.
	Witness *witness.Witness
	// Rule says whose cosignatures this author asks for, which ones on other logs
	// are kept, and whether content without them is refused. The Ledger was told
	// to require it.
	Rule policy.Rule
	// PeerHints are put into magnet links: libp2p multiaddrs and BitTorrent
	// host:port addresses of this node. May be nil.
	PeerHints func() (libp2p, bittorrent []string)
	// LinkTrackers and LinkWebSeeds are put into them too, for other people's
	// BitTorrent clients: announce URLs, and URLs below which the images of this
	// node lie.
	LinkTrackers, LinkWebSeeds []string
	// IsRegistry tells whether clients know this node's registry by a host or host:port,
	// which people leave before a name. Nil: it is not known.
	IsRegistry func(host string) bool
	// Upstream asks third-party registries. Nil: names in them are not resolved.
	Upstream Upstream
	// Pulling is how images are pulled through the registry.
	Pulling PullConfig
	// Storage says what is kept on the disk.
	Storage StorageConfig
	// Shelf is the local registry's need of files; nil: there is none.
	Shelf Shelf
	// Pushed tells what the local registry has beside an image, which is published with
	// it; nil: nothing.
	Pushed Pushed
	// Paused tells that nothing is to be fetched from peers now: what is under way
	// waits, and nothing new begins. Nil: never.
	Paused func() bool
	// Site says with whom this node shares what registries give to anybody.
	Site SiteConfig
	// TrustFile has the people whom this user trusts, and the rules whose signatures images
	// need (package people). "": there is none.
	TrustFile string
	// JournalCopying says whose journals are kept here.
	JournalCopying JournalCopying
	// ChunkLists is a directory for what is remembered of layers, so that updates cost what
	// changed; it may be lost. "": nothing is.
	ChunkLists string
	// Join opens the network, whose host, swarm and witness may call x from then on. If it is nil, the fields Net,
	// Swarm, Paused and Witness are used. Call Rooms and JournalCopier only after New has returned.
	Join func(x *Exchange) (Outside, error)
	// Now is the clock. Default time.Now.
	Now func() time.Time
}

// Outside is what Join opened.
type Outside struct {
	Net     Network // nil: there is none
	Swarm   Swarm
	Witness *witness.Witness
	Copies  Copies // nil: nobody looks for them
	Around  Around // nil: there are no neighbours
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
		Links:         images.Links{Peers: c.PeerHints, Trackers: c.LinkTrackers, WebSeeds: c.LinkWebSeeds},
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
		Importers:     c.Importers,
		Exporters:     c.Exporters,
		Engine:        c.Engine,
		Pushed:        c.Pushed,
		IsRegistry:    c.IsRegistry,
		Pause:         c.Paused,
		ImageReader:   c.Images,
		LocalRegistry: c.Shelf,
	}
}

// mergeConfig is the inverse of split.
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
		Importers:      deps.Importers,
		Exporters:      deps.Exporters,
		Engine:         deps.Engine,
		Pushed:         deps.Pushed,
		IsRegistry:     deps.IsRegistry,
		Paused:         deps.Pause,
		Images:         deps.ImageReader,
		Shelf:          deps.LocalRegistry,
	}
}
