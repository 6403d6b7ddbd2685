package config

import (
	"time"

	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/audiencerule"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/serve/notify"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/traffic/bandwidth"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	"github.com/dockchains/dockchain/node/upstream"
)

// Config holds all settings of a node. An empty listen address turns that listener off.
type Config struct {
	// Home is the data directory; it is made if it does not exist. Required.
	Home string
	// Network names the network that the node joins. Default: the one that the
	// data directory belongs to, else "public".
	Network string
	// Invitation is an invitation to a private network, or the name of a file that holds one. That network becomes the
	// primary network of a new data directory, and a secondary network otherwise. An open primary network then
	// refuses the first image of each repository, unless Network or the request names it. Default none.
	Invitation string
	// EmptySetting names a flag or variable that could have chosen a private network, but was empty or left out.
	// The public network then publishes no pushes, and its API publishes and shares only for requests that name it.
	// Any other open network rejects the author's first release. Default none.
	EmptySetting string
	// AudienceSigns lets the dockchain command say which of its flags, variables and settings name a network, so that
	// the node can refuse to publish if they disagree. Other programs leave it nil.
	AudienceSigns []audiencerule.Sign
	// Version is the program version reported to peers and by the API. Default "dev".
	Version string

	// Registry is the host:port of the OCI registry. Default 127.0.0.1:5000.
	Registry string
	// Mirror is the host:port of a docker.io mirror, for Docker's registry-mirrors setting. Default none.
	Mirror string
	// Serve lists the addresses of other machines that may pull without running a node: ranges such as 10.0.0.0/8,
	// single addresses, or "private" for all private ranges. Registry and Mirror then also serve plain HTTP, on all
	// interfaces unless they have a non-loopback address. These machines, and containers on this one, can pull public
	// upstream images and published images. An empty Mirror becomes 127.0.0.1:5005. Default none.
	Serve []string
	// Guests configures a listener for users who pull without running a node. Default: off.
	Guests guests.Config
	// ServePublic allows public addresses in Serve. Default false.
	ServePublic bool
	// RegistryCert and RegistryKey are the PEM files for TLS on the registry and the mirror. RegistryHtpasswd is a
	// file of allowed users, one NAME:HASH per line, with bcrypt hashes. The files are reloaded when they change. A
	// non-loopback address requires all three. Default none.
	RegistryCert, RegistryKey, RegistryHtpasswd string
	// RegistryReaders is an htpasswd file of users who may only pull. Default none.
	RegistryReaders string
	// RegistryCA is a file to which the node writes a self-signed certificate for loopback. The registry then also
	// accepts TLS, over which clients can pull private upstream images with their own logins. Default none.
	RegistryCA string
	// LoginsFor selects the registry and mirror clients that may pull private upstream images with this node's
	// credentials: "all", "none", or user names such as "alice,bob". Default: none if the registry requires a login,
	// otherwise all.
	LoginsFor string
	// LocalUsers are further accounts of this machine that may push, and pull private and pushed images: names or
	// numbers of users, groups as "@builders", or "all". Root, the node's user and the groups of GroupSocket and of
	// Docker's socket always may. It has no effect if the registry requires a login, or where the node cannot
	// see who has connected. Default none.
	LocalUsers []string
	// OpenInOutage has repositories (HOST/REPO or PREFIX/*) whose cached images need no login while their registry is
	// down. All members of the site gain access, and all clients that LoginsFor admits here or there. Default none.
	OpenInOutage []string
	// RegistryHosts are host names of the registry, in addition to this machine's names and the names in RegistryCert.
	// A proxy's X-Forwarded-Host and X-Forwarded-Proto headers are trusted for these hosts. Default none.
	RegistryHosts []string
	// API is the host:port of the JSON API and the metrics. Default 127.0.0.1:4780. The node always listens on the
	// unix socket <home>/api.sock too.
	API string
	// GroupSocket is the path of a second API socket, open to the group that owns its directory. Group members have
	// the full rights of this node's user, including signing as its author. Default none.
	GroupSocket string
	// APICert and APIKey are the PEM files for TLS on the API, required on a non-loopback address. Clients always need
	// the API token as well. Default none.
	APICert, APIKey string
	// OnlyThisMachine makes the registry, mirror and API reject other machines, so they may listen on any address
	// without a certificate. In a container, it admits the gateway through which published ports arrive, and opens
	// loopback listeners to that gateway. You must then publish the ports only on 127.0.0.1. Default false.
	OnlyThisMachine bool
	// Peer holds the multiaddrs that libp2p listens on. Default: port 4747, TCP
	// and QUIC, on all interfaces.
	Peer []string
	// Announce holds the multiaddrs to advertise to peers if the node cannot detect them, for example behind a
	// forwarded port. Default: the detected addresses.
	Announce []string
	// Reach states whether other nodes can dial this one: "public", "private", or "auto" to detect it. Default auto.
	Reach string
	// NoRelaying stops a publicly reachable node from offering a limited relay to unreachable peers.
	NoRelaying bool
	// RelayBudget limits the bytes per hour that the node sends and receives through relays, in each private network.
	// Default 64 MiB, which always applies in other networks. See [p2p.Config.RelayBytes].
	RelayBudget int64
	// PortMapping asks the router (UPnP, NAT-PMP) to forward the non-loopback ports of Peer and BitTorrent. Default
	// true.
	PortMapping bool
	// EncryptLAN also encrypts pieces sent to nodes on the local network, which costs a third of the throughput. The
	// content is public, but without encryption an eavesdropper on the LAN sees who downloads what. Default false.
	EncryptLAN bool
	// BitTorrent is the host:port for ordinary BitTorrent clients. Default
	// 0.0.0.0:4748.
	BitTorrent string

	// Door limits the requests, uploads and memory of the local registry's clients. Only the limits in registry.Config
	// are used; see them for defaults.
	Door registry.Config
	// Pull configures pulls through the registry. See its fields for defaults.
	Pull transfers.PullConfig
	// Site selects the peers with which this node shares public images of upstream registries. See its fields for
	// defaults.
	Site site.Config
	// Upstream configures the client for third-party registries, used for names such as quay.io/org/app. See its
	// fields for defaults, and UpstreamLogin for credentials.
	Upstream upstream.Config
	// UpstreamLogin uses the credentials saved by docker login for upstream registries. Default true.
	UpstreamLogin bool

	// Metrics is the host:port of a listener that serves only /metrics, without authentication. The API serves the
	// metrics too. Default none.
	Metrics string

	// Events is the host:port of an extra listener for notifications that registries post to /events. The API accepts
	// them too. EventsCert and EventsKey are the listener's PEM files for TLS. EventsTokenFile holds the bearer token
	// that registries must send; without it, they send the API token. A non-loopback address requires TLS and the
	// token file. Default none.
	Events, EventsCert, EventsKey, EventsTokenFile string
	// Notify configures the retention of registry notifications, and the endpoints that receive the local registry's
	// events. See its fields for defaults.
	Notify notify.Config

	// Bootstrap holds the multiaddrs of nodes to contact when joining the network, such as /dns/seed.example/tcp/4747.
	// They may end in /p2p/ID.
	Bootstrap []string
	// Keeper has the address of a node that follows this author, and must store each entry and image first. For another
	// network than the first, write NETWORK=ADDRESS.
	Keeper []string
	// CIKey is a secret from node.ExportCIKey. It sets the author, the network and the default keeper.
	CIKey string
	// PublishPushes has repositories, such as "acme/app" or "acme/*", that clients of the registry push without "me/".
	// Each push succeeds once it is published as me/acme/…, and its release is then only cached if a keeper has it.
	// Clients that log in reach no other names. It needs CIKey or Network. Default none.
	PublishPushes []string
	// IsTemporary means that the node ends with the command that has started it. Its magnet links then lack its
	// addresses. Default false.
	IsTemporary bool
	// PublishOnly is for the temporary node of dockchain publish with a CIKey. Other programs leave it nil.
	PublishOnly *keeper.PublishOnly
	// MDNS looks for nodes on the local network. Default true.
	MDNS bool
	// FindPeers lets a node without peers find some in the BitTorrent mainline DHT. A publicly reachable node also
	// announces itself there, so anyone can learn that its address runs a node. A node that listens only on loopback
	// does neither. Default true.
	FindPeers bool
	// FindPeersIfPrivate applies FindPeers to private networks too. Default false, because BitTorrent traffic can
	// trigger alerts in company networks.
	FindPeersIfPrivate bool
	// MainlineDHT announces image torrents to the BitTorrent mainline DHT, for ordinary clients. Default false.
	MainlineDHT bool
	// MainlineByHome announces image torrents to the BitTorrent mainline DHT, even without MainlineDHT, if the data
	// directory contains a file named "mainline". New directories on the public network get that file; those from
	// older versions lack it. The setting has no effect if Peer or BitTorrent is loopback-only. Default true.
	MainlineByHome bool
	// MainlineListen is the UDP host:port for the mainline DHT. Default: any port.
	MainlineListen string
	// MainlineBootstrap holds the host:port addresses for joining the mainline DHT. Default: the well-known routers.
	MainlineBootstrap []string
	// LocalDiscovery announces images to ordinary clients on the local network, by
	// multicast (BEP 14), and looks for them there. Default false.
	LocalDiscovery bool
	// Trackers are announce URLs for image torrents. Magnet links include them, except for URLs that may contain a
	// passkey. Default none.
	Trackers []string
	// WebSeeds are HTTP or HTTPS base URLs that serve this node's images as directories (BEP 19), such as <URL of the
	// API>/webseed/. Magnet links include them. Default none.
	WebSeeds []string
	// LocalLinks allows loopback and private addresses for the trackers and web seeds of magnet links, and for the
	// hosts contacted to verify authors' name claims. Default false.
	LocalLinks bool
	// Names controls the verification of names, such as domains, that authors claim. Default: on in the public
	// network.
	Names claims.Config
	// PEX enables peer exchange with ordinary BitTorrent clients. Default true.
	PEX bool
	// UploadLimit is shorthand for Bandwidth.Limits.Upload. Default 0: no limit.
	UploadLimit int64
	// Bandwidth holds the rate limits for peer traffic: in total, per class and per time window. Default: no limits.
	Bandwidth bandwidth.Config
	// LoopbackLAN counts peers on this machine as LAN peers, which are exempt from the total rate limits. Default
	// false.
	LoopbackLAN bool
	// Budget limits the resources used for peers. The defaults are 768 connections, 50 per torrent, 192 peers, and 1
	// MiB of memory per connection.
	Budget api.LimitsBudget

	// WorkBits is the difficulty of the one-time proof of work that starts the author's log: 2^WorkBits hashes. It
	// determines how much of the log other nodes accept. They accept nothing below their own Quota.WorkBits (16), and
	// each extra bit doubles the quota. Default 18, which takes a few tenths of a second; -1 for no work; at most 40.
	WorkBits int
	// Quota limits the data that this node accepts from peers and other authors. See its fields for defaults.
	Quota quota.Config
	// LogBudget limits the disk space for strangers' logs and their part of the search index, in bytes. Logs beyond it
	// are evicted, even those that an earlier version stored. Default 256 MB, or no budget if Quota.Total is set or the
	// data directory is from a version without one.
	LogBudget int64
	// FullIndex keeps all logs that Quota allows, and answers other nodes' searches. Default false.
	FullIndex bool
	// NoRemoteSearch keeps the node from sending searches to index nodes, even if a request asks for it. Default false.
	NoRemoteSearch bool

	// Storage configures disk usage and retention. See its fields for defaults.
	Storage retention.StorageConfig
	// Early configures lazy pulls, in which podman starts a container before its layers are downloaded.
	Early lazypull.Config
	// NoLoader stops the node from loading new images of the repositories that it follows into Docker, so that another
	// program can do it. Default false.
	NoLoader bool
	// FindDocker locates the Docker Engine that followed images are loaded into, and whose images are checked for
	// updates and revocations. Default: the engine that the docker command uses, or else podman's service.
	FindDocker func() (engine.Place, error)

	// Journal sets the retention limits of this machine's event journal. See its fields for defaults.
	Journal journal.Limits
	// JournalEndpoints are the destinations that journal entries are forwarded to. See their fields for defaults.
	JournalEndpoints []forward.Endpoint
	// News configures alerts about local images that were revoked or have a newer version. See its fields for
	// defaults. DefaultConfig also enables checks of upstream registries.
	News news.Config
	// WatchDocker records the local Docker Engine's container and image events in the journal. Default false.
	WatchDocker bool
	// JournalCopy lists the nodes that this machine's journal is replicated to, each as a peer ID or a multiaddr that
	// ends in /p2p/ID. Default none.
	JournalCopy []string
	// JournalTrustees, if set, encrypts the replicas of this machine's journal, and lists the authors (by name or ID)
	// who share the key. JournalNeed is how many of them must cooperate to decrypt a day; the default is a majority.
	JournalTrustees []string
	JournalNeed     int
	// JournalCopiesOf lists authors, by name or ID, who may replicate their journals to this node. Trusted authors and
	// authors with an alias always may. Default none.
	JournalCopiesOf []string

	// Policy is the path of a C2SP tlog-policy file (package policy). It lists witnesses by URL, such as
	// "https://w.example/" or "libp2p:<peer id>". The node asks them to cosign its author's log, and stores and counts
	// their cosignatures. Default none.
	Policy string
	// RequireWitnesses rejects content unless the witness quorum of Policy has cosigned its author's log. Default
	// false: the number of cosignatures is only reported.
	RequireWitnesses bool
	// WitnessMaxAge is the maximum age of the quorum's cosignatures, by their median timestamp. It needs
	// RequireWitnesses, and limits how long an author or an intermediary can withhold newer log entries. Authors renew
	// their cosignatures every six hours. Default 0: no limit.
	WitnessMaxAge time.Duration

	// Dates selects the services that timestamp the log and the journal. Default none.
	Dates timestamps.Config

	// File is the path of the configuration file, which backups include. Default none.
	File string

	// Now is the clock for cosignatures, quotas, reputation and the author's log entries. Default time.Now. A wrong
	// clock affects freshness and admission checks, but never lets an older log replace a newer one.
	Now func() time.Time
	// Reannounce is how often records in the DHT are republished. Tests shorten it. Default 12 hours.
	Reannounce time.Duration

	// Sockets replaces the operating system's sockets in this module's tests. Default nil.
	Sockets sockets.Stack
}
