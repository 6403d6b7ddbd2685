package services

import (
	"context"
	"crypto/x509"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/internal/sockets"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/audit/sealing"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/author/signing"
	"github.com/dockchains/dockchain/node/author/talk"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/early/lazypull"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/release/fetch"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/serve/actions"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	"github.com/dockchains/dockchain/node/upstream/machine"
	"github.com/dockchains/dockchain/reputation"
)

// Config holds the settings of all services.
type Config struct {
	WitnessRule   policy.Rule
	Quota         quota.Config
	Dates         authorlog.DatesConfig
	Pull          transfers.PullConfig
	Links         seed.Links
	Site          site.Config
	Storage       retention.StorageConfig
	JournalCopies journalcopies.Config
	// LogBudget is the disk space for strangers' logs, in bytes. Zero means no budget.
	LogBudget int64
	// WasStrict means that with these settings, versions without origins checked even local clients.
	WasStrict bool
	// ServesOthers means that guests or machines without a node pull from the cache.
	ServesOthers bool
	// ServesMachines means that machines without a node do. Unlike guests, they may pull every public image.
	ServesMachines bool
	// OpenInOutage has the patterns of [tags.Waivers].
	OpenInOutage []string
	// Gateway has the repositories of the setting publish_pushes.
	Gateway gateway.Patterns
	// RelaysLogins means that clients can bring their own logins.
	RelaysLogins bool
	// ClientRole is the highest role among the clients of the node's registry.
	ClientRole access.Role
	// FullIndex makes this node answer other nodes' searches.
	FullIndex bool
	// NoRemoteSearch keeps this node from sending searches to index nodes.
	NoRemoteSearch bool
	// TrustFile is the path of trust.toml. If it is empty, there are no rules.
	TrustFile string
	Keeper    signing.KeeperConfig
	// CacheDir is for chunk lists and layer indexes, which can be recreated. If it is empty, none are kept.
	CacheDir string
	// OriginLog is the file for the origins of unsynced blobs. If it is empty, they are synced at once.
	OriginLog string
	// Features configures timestamps, threads, claims, early starts, news and guests.
	Features *Features
}

// Deps are the stores, networks and adapters that the services use. The fields declared below Reputation are optional.
type Deps struct {
	MustKeep retention.KeepList // may be nil

	Me         *identity.Author
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Index      *index.Index
	Reputation *reputation.Book
	Clock      clock.Source
	Witness    *witness.Witness
	Runs       trustpolicy.Journal
	Node       actions.Node

	// Net and the other fields in this group are nil if the node is offline.
	Net         peers.Network
	Swarm       seed.Swarm
	Router      notices.Router
	Reannounce  time.Duration // how often records in the DHT are republished
	KeeperNet   keeper.Network
	SiteNetwork site.Network
	OpenStream  func(context.Context, peer.ID) (net.Conn, error) // a side stream within the rate limits; may be nil
	IsHere      func(peer.ID) bool                               // reports whether a peer runs on this machine; may be nil
	Copies      identity.Copies
	Machine     machine.Dir       // empty outside of a pod
	Upstream    mirror.Upstream   // for the node's own questions
	Registries  access.Registries // the same client, for the cache
	Pause       peers.Pause
	Seeker      peers.Seeker // nil if the node is offline

	// Members, MemberHost and InviteAddresses are nil unless the network is private.
	Members         *members.List
	MemberHost      members.Host
	InviteAddresses func() []string

	LayerOpener   fetch.LayerOpener // nil if the node is offline
	Importers     map[string]publish.Importer
	Exporters     map[string]fetch.Exporter
	Engine        fetch.Engine
	ImageReader   trustpolicy.Reader
	Pushed        publish.Pushed
	LocalRegistry retention.Shelf

	// IsRegistry reports whether a host or host:port names this node's registry.
	IsRegistry func(host string) bool
	// RegistryPrefix is the path below which the registry serves this network. It is "" for the primary network.
	RegistryPrefix string
	// LeakCheck returns an error if publishing the image root would expose a layer from a private network. allowed
	// lists the digests of exempt layers, separated by commas.
	LeakCheck func(ctx context.Context, root digest.Digest, allowed string) error
	// NamesPrivate reports whether a search term refers to another network that is private.
	NamesPrivate func(ctx context.Context, terms []string) bool
	// EngineNames returns the id and all names of an image in the Docker Engine.
	EngineNames func(ctx context.Context, ref string) (id string, names []string, err error)
	// LocalStatus returns the status that this node reports to the other nodes of its site.
	LocalStatus func(context.Context) api.MemberStatus
	// Certificates returns those that the listeners serve, by setting. It is nil unless a complete node is running.
	Certificates func() map[string]*x509.Certificate
	Sockets      sockets.Stack // nil for the operating system's
}

// Features configures the services that build on all others.
type Features struct {
	Journal    *journal.Journal
	Timestamps timestamps.Config
	Sealing    sealing.Config
	Talk       talk.Config
	TalkKey    func() (ledger.Key, error) // returns the key that signs the delivery of private messages

	Claims    claims.Config
	ClaimsEnv claims.Environment

	LazyPull  lazypull.Config
	LazySwarm lazypull.Swarm // downloads from peers for lazy pulls; nil if the node is offline
	PeerKey   crypto.PrivKey // nil if the node is offline

	News        news.Config
	NewsSources news.Sources

	Guests    guests.Config
	GuestsEnv *guests.Environment // for serving users who run no node; nil turns that off
}
