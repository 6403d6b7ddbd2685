package network

import (
	"crypto/x509"
	"errors"
	"github.com/dockchains/dockchain/node/audit/replicas"
	"github.com/dockchains/dockchain/node/release/patchcache"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/api/health"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/journal"
	"github.com/dockchains/dockchain/node/audit/tally"
	"github.com/dockchains/dockchain/node/audit/watch"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/identity"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/config"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/private/membership"
	"github.com/dockchains/dockchain/node/private/multinet"
	"github.com/dockchains/dockchain/node/serve/notify"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/bandwidth"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
	"github.com/dockchains/dockchain/node/upkeep/healing"
	"github.com/dockchains/dockchain/node/upkeep/retention"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p"
	"github.com/dockchains/dockchain/reputation"
)

// A Network is a node's part in one network: a data directory, a libp2p host, and the services on them.
type Network struct {
	Services

	Me         *identity.Author
	Clock      clock.Source
	Store      *store.Store
	Blobs      *blobs.Store
	Ledger     *ledger.Ledger
	Index      *index.Index
	Journal    *journal.Journal
	Witness    *witness.Witness
	Notify     *notify.Service
	Registry   *registry.Registry
	Upstream   *upstream.Client
	Host       *p2p.Host     // nil offline
	MemberList *members.List // nil unless the network is private

	cfg        config.Config // with what the data directory and a key for CI imply
	opts       Options
	process    Process
	online     bool
	log        *slog.Logger
	spaceLog   *retention.SpaceLog
	serviceLog *slog.Logger // reports to spaceLog

	requestedNetwork string            // Config.Network as the caller gave it
	hasLeftInvited   atomic.Bool       // the user has left Options.InvitedTo since the start
	ciKey            *keeper.CIKey     // nil without Config.CIKey
	private          *membership.State // nil unless the network is private
	keyring          authorkeys.Keyring

	pushed       *registry.Keeper
	reputation   *reputation.Book
	skew         *clock.Clock // nil if Config.Now is set
	mender       *healing.Mender
	disk         datadir.WriteCheck
	lostBlobs    atomic.Pointer[health.LostBlobs] // the result of the latest check; nil before the first
	mayLackBlobs bool                             // blobs/ was unexpectedly empty at the start

	tally         *tally.Tally
	journalCopies *replicas.Keeper
	forwarding    *forward.Service // nil offline
	watcher       *watch.Watcher   // nil unless the Docker Engine is watched

	remote remote

	// These are zero offline.
	peerKey   crypto.PrivKey
	swarm     bitTorrent
	bandwidth *bandwidth.Governor
	records   *recordGate
	copyFound chan struct{} // signals another node with this peer ID

	metrics http.Handler
	closers []func() error
}

// Process is what a network needs from the node in which it runs.
type Process interface {
	// Listeners returns the addresses on which the node serves its clients.
	Listeners() api.Addresses
	// IsRegistry reports whether a host or host:port names the node's registry.
	IsRegistry(host string) bool
	// Certificates returns those that the listeners serve now, by the name of their setting.
	Certificates() map[string]*x509.Certificate
	// RefusedUsers lists the accounts that the registry has refused.
	RefusedUsers() []api.RefusedUser
	// OpenNetworks returns the node's networks that are open now.
	OpenNetworks() []*Network
	// AllNetworks returns all of the node's networks, and opens those that are not open yet.
	AllNetworks() ([]multinet.Network, error)
}

// Options has what the process chooses for a network, besides the user's settings.
type Options struct {
	// Offline opens the data directory without peers, other registries and listeners.
	Offline bool
	// Recovering opens a data directory whose blobs/ is empty, or which lacks a secondary network, for a repair.
	Recovering bool
	// InvitedTo is the private network of an invitation that the node was started with, if that is another network.
	InvitedTo string
	// RegistryPrefix is the path below which the node's registry serves this network, or "".
	RegistryPrefix string
	// StartsEarly lets containers start before the layers of this network's images are complete.
	StartsEarly bool
	// Watching is the network whose journal records the machine's containers. Default: this one.
	Watching *Network
	// Patches schedules the work on patches for all networks of the node. Default: one for this network alone.
	Patches *patchcache.Scheduler
	// Secondaries lists the networks that this one includes in its status and metrics. Default none.
	Secondaries func() []Secondary
	// SecondaryRegistry is the value of registry.Config.Further. Default none.
	SecondaryRegistry func(name string) (http.Handler, error)
}

// Open opens the network of the data directory cfg.Home, whose settings the caller has validated. It binds the peer
// listeners, but starts no service. Call [Network.AcceptPeers] and [Network.Run] next.
func Open(cfg config.Config, opts Options, process Process, log *slog.Logger) (*Network, error) {
	if cfg.Quota.Now == nil {
		cfg.Quota.Now = cfg.Now
	}
	if opts.Patches == nil {
		opts.Patches = patchcache.NewScheduler()
	}
	if opts.Secondaries == nil {
		opts.Secondaries = func() []Secondary { return nil }
	}
	spaceLog := retention.NewSpaceLog(log.With("component", "exchange"))
	n := &Network{
		cfg:              cfg,
		opts:             opts,
		process:          process,
		online:           !opts.Offline,
		log:              log,
		spaceLog:         spaceLog,
		serviceLog:       spaceLog.Logger(),
		requestedNetwork: cfg.Network,
	}
	for _, step := range n.steps() {
		if err := step(); err != nil {
			return nil, errors.Join(err, n.Close())
		}
	}
	n.warnOfExposedSecrets()
	return n, nil
}

// Patches returns [Options.Patches], for the node's other networks.
func (n *Network) Patches() *patchcache.Scheduler { return n.opts.Patches }

// steps lists the parts of a network from the bottom up.
func (n *Network) steps() []func() error {
	return []func() error{
		// The settings that the data directory and a key for CI imply.
		n.applyCIKey,
		n.openPrivate,
		n.prepareGateway,

		// The stores.
		n.openData,
		n.enableDefaultBudget,
		n.openAuthor,
		n.markIfPureCache,
		n.openMembers,
		n.openJournal,
		n.openJournalCopies,
		n.openForwarding,
		n.openWitness,

		// Other registries, and peers.
		n.openUpstream,
		n.openHost,

		// The services.
		n.buildPolicyFile,
		n.buildNameResolver,
		n.buildHosts,
		n.buildTransport,
		n.buildCatalog,
		n.buildReplication,
		n.buildRemoteSearch,
		n.buildLayers,
		n.buildAccess,
		n.buildImages,
		n.buildPlanner,
		n.buildMembers,
		n.buildMirror,
		n.buildCache,
		n.buildTrustPolicy,
		n.buildSharer,
		n.buildClaims,
		n.buildCacheJobs,
		n.buildPulls,
		n.buildVerification,
		n.buildRetention,
		n.buildKeeper,
		n.buildSticks,
		n.buildScrubber,
		n.buildViews,
		n.buildOverview,
		n.subscribe,
		n.buildAuthorFeatures,
		n.buildImageFeatures,
		n.buildGuests,
		n.buildActions,

		// The state that the services derive from the stores.
		n.checkEmptyBlobs,
		n.restore,
		n.migrateKeeperState,
		n.requirePolicy,
		n.finishMending,

		n.openRegistry,
		n.openMetrics,
	}
}

// Name returns the name by which all of the network's nodes know it.
func (n *Network) Name() string { return n.cfg.Network }

// Home returns the network's data directory.
func (n *Network) Home() string { return n.cfg.Home }

// Log returns the logger that the network was opened with.
func (n *Network) Log() *slog.Logger { return n.log }

func (n *Network) onClose(f func() error) { n.closers = append(n.closers, f) }

// Close closes everything that Open opened, in reverse order. It is safe to call twice.
func (n *Network) Close() error {
	var errs []error
	for _, closeOne := range slices.Backward(n.closers) {
		if err := closeOne(); !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	n.closers = nil
	return errors.Join(errs...)
}
