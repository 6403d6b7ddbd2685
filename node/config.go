package node

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"time"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/engine"
	"github.com/dockchains/dockchain/node/internal/authorkeys"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/news"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/journal/forward"
	"github.com/dockchains/dockchain/node/registry"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/p2p/swarm"
)

// Config is everything a node can be told. The zero value of a listener turns
// it off.
type Config struct {
	// Home is the data directory; it is made if it does not exist. Required.
	Home string
	// Network names the network that the node joins. Default: the one that the
	// data directory belongs to, else "public".
	Network string
	// Invitation is the name of a file with an invitation to a private network, or the line itself. In a new data
	// directory that network is the first one; else it is a further one. Default none.
	Invitation string
	// Version is told to peers and by the API. Default "dev".
	Version string

	// Registry is the host:port of the OCI registry. Default 127.0.0.1:5000.
	Registry string
	// Mirror is the host:port of a registry whose names are all docker.io's, for
	// Docker's registry-mirrors. Default none.
	Mirror string
	// Serve are the addresses of machines without a node: networks as 10.0.0.0/8, single addresses, or
	// "private" for all private ranges. Registry and Mirror answer them too, in plain HTTP, on all
	// addresses of this machine unless they have others: they read what other registries give to anybody
	// and what authors published. Containers on this machine are served as well. Mirror is 127.0.0.1:5005
	// then, if it has no address. Default none.
	Serve []string
	// Guests opens a door for people without a node. Default: none.
	Guests GuestsConfig
	// ServePublic allows public addresses in Serve. Default false.
	ServePublic bool
	// RegistryCert and RegistryKey are PEM files: the registry and the mirror speak
	// TLS with them. RegistryHtpasswd is a file of the users they serve, NAME:HASH
	// by line, with bcrypt. All are read again when they change. Off loopback all
	// three are needed. Default none.
	RegistryCert, RegistryKey, RegistryHtpasswd string
	// RegistryReaders is another such file, of users who may only pull. Default none.
	RegistryReaders string
	// LoginsFor says which clients of registry and mirror get what other registries give
	// only to who logs in, by the logins of this node's user: "all", "none", or some users,
	// as "alice,bob". Default: none where users log in here, else all.
	LoginsFor string
	// RegistryHosts are names under which clients know the registry, beside those
	// of this machine and of RegistryCert. A proxy is believed when it says that
	// clients used one of them, and whether with TLS (X-Forwarded-Host,
	// X-Forwarded-Proto). Default none.
	RegistryHosts []string
	// API is the host:port of the JSON API and the metrics. Default
	// 127.0.0.1:4780. The unix socket <home>/api.sock is always there.
	API string
	// GroupSocket is another unix socket for commands, open to the group that its
	// directory belongs to. Whoever is in that group may do all that this node's user
	// may, and signs as its author. Default none.
	GroupSocket string
	// APICert and APIKey are PEM files, which the API needs off loopback, beside
	// the token that it always wants. Default none.
	APICert, APIKey string
	// OnlyThisMachine has registry, mirror and API answer nobody but this machine, so that
	// they may listen on any address without a certificate. In a container its machine is
	// the gateway, by which published ports come in, and listeners of loopback are opened to
	// it: whoever sets this promises that these ports are published on 127.0.0.1 alone.
	// Default false.
	OnlyThisMachine bool
	// Peer holds the multiaddrs that libp2p listens on. Default: port 4747, TCP
	// and QUIC, on all interfaces.
	Peer []string
	// Announce holds the multiaddrs told to peers, where the node cannot see them
	// itself, as behind a forwarded port. Default: those that it finds out.
	Announce []string
	// Reach says whether others can dial this node: auto finds out, public and
	// private know. Default auto.
	Reach string
	// NoRelaying keeps a node that others can dial from relaying, within bounds,
	// for those that nobody can.
	NoRelaying bool
	// PortMapping asks the router (UPnP, NAT-PMP) to forward the ports of Peer and
	// BitTorrent, unless they are of loopback. Default true.
	PortMapping bool
	// EncryptLAN also encrypts the pieces that go to nodes on the local network, which
	// costs a third of the rate. What is in the swarm is public; who listens on that
	// network learns who fetches what of it. Default false.
	EncryptLAN bool
	// BitTorrent is the host:port for ordinary BitTorrent clients. Default
	// 0.0.0.0:4748.
	BitTorrent string

	// Door is what clients of the registry may take. Of its fields those that bound
	// something count; they say their defaults.
	Door registry.Config
	// Pull is how images are pulled through the registry. Its fields say their
	// defaults.
	Pull transfers.PullConfig
	// Site says with whom this node shares what registries give to anybody. Its fields say
	// their defaults.
	Site mirror.Config
	// Upstream is how third-party registries are asked, for names as
	// quay.io/org/app. Its fields say their defaults. Credentials are those that
	// docker login left, where UpstreamLogin has it.
	Upstream upstream.Config
	// UpstreamLogin reads from registries as docker login does. Default true.
	UpstreamLogin bool

	// Metrics is the host:port of a listener that serves /metrics to anybody, and nothing else.
	// Default: none; the API's listener has them too.
	Metrics string

	// Events is the host:port where registries post their notifications to
	// /events, besides the API's listener. EventsCert and EventsKey are files in
	// PEM of its certificate, EventsTokenFile holds the bearer token that they
	// show; default: that of the API. Off loopback both are required. Default:
	// none.
	Events, EventsCert, EventsKey, EventsTokenFile string
	// Notify says what of notifications is kept, and who is told what our own
	// registry does. Its fields say their defaults.
	Notify NotifyConfig

	// Bootstrap holds multiaddrs of nodes to join by, as /dns/seed.example/tcp/4747. They may
	// end in /p2p/ID.
	Bootstrap []string
	// MDNS looks for nodes on the local network. Default true.
	MDNS bool
	// FindPeers has a node without members find some in BitTorrent's own DHT, and one that
	// others can dial tell its address there: who asks learns that this address runs a node.
	// A node that listens only on loopback does neither. Default true.
	FindPeers bool
	// FindPeersIfPrivate lets private networks do so too. Default false: alarms in companies react to BitTorrent.
	FindPeersIfPrivate bool
	// MainlineDHT announces image torrents to BitTorrent's own DHT, for ordinary
	// clients. Default false.
	MainlineDHT bool
	// MainlineByHome announces them there, without MainlineDHT, where the data directory was
	// made so: on the public network, from the release on that has this. A node that listens
	// on loopback alone, for peers or for clients, announces nothing. Default true.
	MainlineByHome bool
	// MainlineListen is the UDP host:port of that DHT. Default: any port.
	MainlineListen string
	// MainlineBootstrap are the host:port that it starts from. Default: the usual
	// routers of the internet.
	MainlineBootstrap []string
	// LocalDiscovery announces images to ordinary clients on the local network, by
	// multicast (BEP 14), and looks for them there. Default false.
	LocalDiscovery bool
	// Trackers are announce URLs for image torrents. They are put into magnet links
	// but for those whose URL may hold a passkey. Default none.
	Trackers []string
	// WebSeeds are http or https URLs below which the images of this node lie as
	// directories (BEP 19), as <URL of the API>/webseed/, for magnet links. Default
	// none.
	WebSeeds []string
	// LocalLinks lets trackers and web seeds that a magnet link names be on this
	// machine and in private networks, and the hosts of names that authors claim. Default false.
	LocalLinks bool
	// Names says whether the names that authors claim are checked. Default: in the public network.
	Names NamesConfig
	// PEX tells ordinary clients of one another. Default true.
	PEX bool
	// UploadLimit is Bandwidth.Limits.Upload in short. Default 0: no limit.
	UploadLimit int64
	// Bandwidth are the rates of traffic with peers, of all and by class, and when
	// others hold. Default: no limits.
	Bandwidth Bandwidth
	// LoopbackLAN takes peers on this machine for the LAN, which is free of the rates
	// of all. Default false.
	LoopbackLAN bool
	// Budget bounds what is open for peers. Its fields default to 768 connections,
	// 50 of a torrent, 192 peers, and 1 MiB of memory for each connection.
	Budget Budget

	// WorkBits is the proof of work that this node's author does before its log
	// begins, once: 2^WorkBits hashes. Each bit more is twice the room at other
	// nodes, and less than their Quota.WorkBits (16) is none. Default 18, some
	// tenths of a second; -1 for none; at most 40.
	WorkBits int
	// Quota limits what peers and other authors may bring here. Its fields say
	// their defaults.
	Quota quota.Config

	// Storage says what is kept on the disk. Its fields say their defaults.
	Storage Storage
	// Early says when podman starts images before their layers are here.
	Early EarlyConfig
	// NoLoader leaves it to another program to load followed images into Docker. Default false.
	NoLoader bool
	// FindDocker finds the Engine that gets them, and whose images there is news of.
	// Default: that of the docker command, or else podman's service.
	FindDocker func() (engine.Place, error)

	// Journal says how much the journal of this machine keeps. Its fields say their
	// defaults.
	Journal JournalConfig
	// JournalEndpoints are told what the journal has. Their fields say their defaults.
	JournalEndpoints []JournalEndpoint
	// News says what there is news of: images on this machine that were revoked, or of which newer ones
	// exist. Its fields say their defaults; DefaultConfig also asks other registries.
	News NewsConfig
	// WatchDocker has the journal keep what the Docker Engine of this machine does with
	// containers and images. Default false.
	WatchDocker bool
	// JournalCopy are nodes that are to keep a copy of it, by peer id or as a multiaddr that
	// ends in /p2p/ID. Default: none.
	JournalCopy []string
	// JournalTrustees, by name or author id, make these copies sealed ones. JournalNeed of them can disclose days of
	// it together; default: more than half.
	JournalTrustees []string
	JournalNeed     int
	// JournalCopiesOf are authors, by name or id, whose journals are kept here if they bring
	// them, beside those whom the user trusts or gave a name. Default: none.
	JournalCopiesOf []string

	// Policy is the file of a C2SP tlog-policy (package policy): the witnesses
	// that this node's author asks to cosign, under URLs as "https://w.example/"
	// or "libp2p:<peer id>", and whose cosignatures are kept and counted. Default:
	// none.
	Policy string
	// RequireWitnesses refuses content whose author's log the quorum of Policy has
	// not cosigned. Default false: how many have is told, and that is all.
	RequireWitnesses bool
	// WitnessMaxAge is how long ago the quorum may have cosigned the log, by the
	// median of its clocks, with RequireWitnesses: an author, or whoever stands
	// between, who withholds the newer log, is refused after that. Default 0:
	// however long. Authors have their logs cosigned again every six hours.
	WitnessMaxAge time.Duration

	// Dates says who dates the log and the journal. Default: nobody.
	Dates DatesConfig

	// File is the configuration file that all this was read from, for backups. Default:
	// none.
	File string

	// Now is the clock that cosignatures, quotas, reputation and what this node's
	// author says are timed by. Default time.Now. Its being wrong costs what is
	// fresh or what is let in, and never lets an older log replace a newer one.
	Now func() time.Time
}

// defaultWorkBits is four times the work that other nodes want at least.
const defaultWorkBits = quota.DefaultWorkBits + 2

func (c Config) workBits() int {
	if c.WorkBits == 0 {
		return defaultWorkBits
	}
	return max(c.WorkBits, 0)
}

// DefaultConfig is what run uses where it is told nothing else; Home is the
// caller's to set.
func DefaultConfig() Config {
	return Config{
		Version:    "dev",
		Registry:   "127.0.0.1:5000",
		API:        "127.0.0.1:4780",
		Peer:       p2p.EveryAddress(),
		BitTorrent: "0.0.0.0:4748",
		MDNS:       true,
		FindPeers:  true,
		PEX:        true,

		MainlineByHome: true,

		PortMapping: true,

		UpstreamLogin: true,

		News:  NewsConfig{From: news.FromAll},
		Names: NamesConfig{CheckIfPublic: true},
	}
}

// Loopback is a configuration for a node that talks to this machine alone, on
// whatever ports are free: for tests, quickstart and playgrounds.
func Loopback(home string) Config {
	return Config{
		Home:       home,
		Version:    "dev",
		Registry:   "127.0.0.1:0",
		API:        "127.0.0.1:0",
		Peer:       []string{"/ip4/127.0.0.1/tcp/0"},
		BitTorrent: "127.0.0.1:0",
		PEX:        true,
		LocalLinks: true,

		MainlineListen: "127.0.0.1:0",
	}
}

// Validate tells everything that is wrong at once, but for what the packages
// below validate themselves.
func (c Config) Validate() error {
	var errs []error
	if c.Home == "" {
		errs = append(errs, errors.New("home: no data directory given"))
	}
	if c.Network != "" {
		if err := ledger.CheckNetwork(c.Network); err != nil {
			errs = append(errs, fmt.Errorf("network: %w", err))
		}
	}
	for name, addr := range map[string]string{
		"registry":        c.Registry,
		"mirror":          c.Mirror,
		"api":             c.API,
		"bittorrent":      c.BitTorrent,
		"events":          c.Events,
		"metrics":         c.Metrics,
		"mainline-listen": c.MainlineListen,
	} {
		if addr == "" {
			continue
		}
		if _, _, err := net.SplitHostPort(addr); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	for _, u := range c.WebSeeds {
		if err := swarm.CheckWebSeed(u); err != nil {
			errs = append(errs, fmt.Errorf("web-seed: %w", err))
		}
	}
	errs = append(append(errs, c.validateListeners()...), c.validateServed(), c.Guests.Validate(), c.Dates.Validate())
	if _, err := c.loginPolicy(); err != nil {
		errs = append(errs, err)
	}
	if !slices.Contains([]string{"", "auto", "public", "private"}, c.Reach) {
		errs = append(errs, fmt.Errorf("reach: %q: use auto, public or private", c.Reach))
	}
	if c.WorkBits < -1 || c.WorkBits > quota.MaxWorkBits {
		errs = append(errs, fmt.Errorf("work: %d bits: use -1 to %d", c.WorkBits, quota.MaxWorkBits))
	}
	if c.RequireWitnesses && c.Policy == "" {
		errs = append(errs, errors.New("require-witnesses: it needs a witness-policy"))
	}
	if c.WitnessMaxAge < 0 || c.WitnessMaxAge > 0 && !c.RequireWitnesses {
		errs = append(errs, fmt.Errorf("witness-max-age: %v: it must not be negative, and needs require-witnesses",
			c.WitnessMaxAge))
	}
	if err := c.validateSite(); err != nil {
		errs = append(errs, fmt.Errorf("site: %w", err))
	}
	if err := forward.Validate(c.JournalEndpoints); err != nil {
		errs = append(errs, fmt.Errorf("journal: %w", err))
	}
	if err := c.News.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("news: %w", err))
	}
	errs = append(errs, c.validateJournalCopies(), c.validateEvents(), c.validateBandwidth())
	if c.Storage.KeepSeeders < 0 || c.Storage.Quota < 0 || c.Storage.Lend < 0 || c.Storage.ShareRoom < 0 {
		errs = append(errs, errors.New("storage: quota, lend, share-room and keep-seeders must not be negative"))
	}
	if err := c.Quota.Validate(); err != nil {
		errs = append(errs, fmt.Errorf("quota: %w", err))
	}
	if err := c.Upstream.Validate(c.Registry, c.Mirror); err != nil {
		errs = append(errs, fmt.Errorf("upstream: %w", err))
	}
	return errors.Join(errs...)
}

// The files of a data directory, besides blobs/ and staging/ of package blobs.
func (c Config) dbDir() string             { return filepath.Join(c.Home, "db") }
func (c Config) indexDir() string          { return filepath.Join(c.Home, "index") }
func (c Config) chunksDir() string         { return filepath.Join(c.Home, "chunks") }
func (c Config) authorDir() authorkeys.Dir { return authorkeys.In(c.Home) }
func (c Config) witnessKey() string        { return filepath.Join(c.Home, "witness.key") }
func (c Config) trustFile() string         { return filepath.Join(c.Home, "trust.toml") }
func (c Config) peerKey() string           { return filepath.Join(c.Home, "peer.key") }
func (c Config) linksFile() string         { return filepath.Join(c.Home, "links.json") }
func (c Config) dhtNodes() string          { return filepath.Join(c.Home, "mainline.nodes") }
func (c Config) tokenPath() string         { return filepath.Join(c.Home, "api.token") }
func (c Config) socketPath() string        { return SocketPath(c.Home) }

// SocketPath is where the node with this data directory answers its commands.
func SocketPath(home string) string { return filepath.Join(home, "api.sock") }
