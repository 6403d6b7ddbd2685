package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/clock"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/audit/forward"
	"github.com/dockchains/dockchain/node/audit/news"
	"github.com/dockchains/dockchain/node/audit/sealing"
	"github.com/dockchains/dockchain/node/audit/timestamps"
	"github.com/dockchains/dockchain/node/author/talk"
	"github.com/dockchains/dockchain/node/private/members"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/serve/guests"
	"github.com/dockchains/dockchain/node/serve/httpapi"
	"github.com/dockchains/dockchain/node/serve/imageio"
	"github.com/dockchains/dockchain/node/serve/registry"
	"github.com/dockchains/dockchain/node/services"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/linkhints"
	"github.com/dockchains/dockchain/node/trust/claims"
	"github.com/dockchains/dockchain/node/upstream/machine"
)

// openServices builds the services on the stores and the network.
func (n *Node) openServices() error {
	n.upstream = n.openUpstream()
	cfg, err := n.servicesConfig()
	if err != nil {
		return err
	}
	n.ledger.Require(cfg.WitnessRule)
	if n.services, err = services.New(cfg, n.servicesDeps(), n.log); err != nil {
		return err
	}
	n.onClose(n.services.Close)
	if err := n.checkEmptyBlobs(); err != nil {
		return err
	}
	if err := n.services.Restore(context.Background()); err != nil {
		return err
	}
	if err := n.keeperState().Migrate(n.services.Pinner.FollowsPattern()); err != nil {
		n.log.Warn("cannot record whether this node is a keeper", "err", err)
	}
	if !n.online {
		return nil
	}
	if err := n.services.Approver.PolicyError(); err != nil {
		return fmt.Errorf("reading the people you trust: %w", err)
	}
	if n.members != nil {
		n.warnOfWitnesses()
	}
	if n.services.Guests != nil {
		n.bandwidth.CountGuests(n.services.Guests.Sent)
	}
	return nil
}

func (n *Node) servicesConfig() (cfg services.Config, err error) {
	cfg = services.Config{
		Quota:     n.cfg.Quota,
		Pull:      n.cfg.Pull,
		Links:     n.links(),
		Site:      n.siteConfig(),
		Storage:   n.cfg.Storage,
		TrustFile: n.cfg.trustFile(),
		Keeper:    n.keeperConfig(),
		Gateway:   n.cfg.gateway(),
		CacheDir:  n.cfg.chunksDir(),
		OriginLog: filepath.Join(n.cfg.dbDir(), "unsynced-origins"),

		WasStrict:      n.cfg.RegistryCA != "" || n.cfg.Storage.ContainerdContent != "",
		RelaysLogins:   n.cfg.RegistryCA != "",
		ClientRole:     n.cfg.clientRole(),
		OpenInOutage:   n.cfg.OpenInOutage,
		ServesMachines: len(n.cfg.Serve) > 0,
		ServesOthers:   len(n.cfg.Serve) > 0 || len(n.cfg.Guests.Show) > 0,
		FullIndex:      n.cfg.FullIndex,
		NoRemoteSearch: n.cfg.NoRemoteSearch,
	}
	if cfg.LogBudget, err = n.logBudget(); err != nil {
		return cfg, fmt.Errorf("reading the log budget: %w", err)
	}
	if cfg.WitnessRule, err = n.cfg.witnessRule(); err != nil {
		return cfg, fmt.Errorf("reading the witness policy: %w", err)
	}
	if cfg.Dates, err = timestamps.DatesConfig(n.cfg.Dates, n.ledger, n.me.ID); err != nil {
		return cfg, err
	}
	if cfg.JournalCopies, err = n.openJournalCopies(); err != nil {
		return cfg, err
	}
	cfg.Features, err = n.features()
	return cfg, err
}

func (n *Node) servicesDeps() services.Deps {
	pushed := registry.NewKeeper(n.store.Registry(), n.blobs)
	deps := services.Deps{
		Sockets:         n.cfg.Sockets,
		Node:            actionsAdapter{n},
		Me:              &n.me,
		Store:           n.store,
		Blobs:           n.blobs,
		Ledger:          n.ledger,
		Index:           n.index,
		Reputation:      n.reputation,
		Clock:           clock.Source{Time: n.cfg.Now},
		Witness:         n.witness,
		Runs:            n.tally,
		Members:         n.members,
		InviteAddresses: func() []string { return linkhints.Load(n.cfg.linksFile()).Nodes },
		Importers:       imageio.Importers(n.blobs, n.upstream, n.newImportStore),
		Exporters:       imageio.Exporters(),
		Engine:          imageio.Engine{},
		EngineNames:     imageio.Engine{}.Names,
		ImageReader:     imageio.NewReader(n.blobs, n.upstream),
		MustKeep:        n.mustKeep,
		Pushed:          pushed,
		LocalRegistry:   pushed,
		IsRegistry:      n.isRegistry,
		LeakCheck:       n.checkPrivateLayers,
		Machine:         machine.Dir(n.cfg.Upstream.MachineDir),
		NamesPrivate:    n.namesPrivate,
	}
	if n.primary != nil {
		deps.RegistryPrefix = n.prefix()
	}
	if n.clock != nil {
		deps.Clock.Tracker = n.clock
	}
	if n.online {
		deps.Net, deps.Seeker = networkAdapter{n.host, n}, seeker{n.host, n.meetingOff()}
		deps.Router, deps.Reannounce = noticeRouter{n.host, n.expectsOutside()}, n.cfg.Reannounce
		deps.Swarm, deps.KeeperNet = n.swarm, keeperNetwork{n.host, n.swarm}
		deps.LayerOpener = n.streamLayer
		deps.SiteNetwork, deps.IsHere = neighbourAdapter{n}, neighbourAdapter{n}.IsHere
		deps.OpenStream = neighbourAdapter{n}.OpenStream
		deps.Copies = copiesAdapter{n.host}
		deps.Upstream, deps.Registries = n.upstream, access.RegistriesOf(n.upstream)
		deps.Pause = n.swarm.Paused
		deps.MemberHost = n.host
		deps.InviteAddresses = func() []string { return n.host.Hints(members.MaxAddresses) }
		deps.LocalStatus = n.memberStatus
		deps.Certificates = n.servedCertificates
	}
	return deps
}

func (n *Node) features() (*services.Features, error) {
	guestsEnv, err := n.guestsEnvironment()
	if err != nil {
		return nil, err
	}
	return &services.Features{
		Journal:    n.journal,
		Timestamps: n.cfg.Dates,
		Sealing: sealing.Config{
			Home:    n.cfg.Home,
			KeyFile: n.cfg.authorDir().ReaderKeyFile(),
			Journal: n.cfg.journalTrustees(),
		},
		Talk:    talk.Config{Home: n.cfg.Home, MustKeep: n.mustKeep},
		TalkKey: n.keyring.Local,
		Claims:  n.cfg.Names,
		ClaimsEnv: claims.Environment{
			Sockets:    n.cfg.Sockets,
			LocalLinks: n.cfg.LocalLinks,
			UserAgent:  "dockchain/" + n.cfg.Version,
			Machine:    machine.Dir(n.cfg.Upstream.MachineDir),
			IsRegistry: n.upstream.IsNamed,
		},
		LazyPull:    n.cfg.Early,
		PeerKey:     n.peerKey,
		LazySwarm:   n.swarm,
		News:        n.cfg.News,
		NewsSources: n.newsSources(),
		Guests:      n.cfg.Guests,
		GuestsEnv:   guestsEnv,
	}, nil
}

func (n *Node) newsSources() news.Sources {
	host, err := os.Hostname()
	if err != nil {
		n.log.Debug("cannot get the host name", "err", err)
	}
	watching, prefix := n, ""
	if n.primary != nil { // only the primary network watches Docker
		watching, prefix = n.primary, n.prefix()
	}
	return news.Sources{
		Prefix:     prefix,
		Containers: watching.tally.Running,
		Grown:      watching.journal.Grown,
		Docker:     (&dockerImages{find: n.cfg.FindDocker}).list,
		Sending: forward.Config{
			Sockets: n.cfg.Sockets,
			Source:  ledger.Origin(n.cfg.Network, n.me.ID),
			Host:    host,
			Version: n.cfg.Version,
			Signer:  n.keyring.Current,
			Now:     n.cfg.Now,
			Log:     n.log,
		},
	}
}

// guestsEnvironment loads the TLS certificate and htpasswd users of the guest registry, which serves clients that run
// no dockchain node. It returns nil if that registry is not configured or the node is offline.
func (n *Node) guestsEnvironment() (*guests.Environment, error) {
	cfg := n.cfg.Guests
	if cfg.Name == "" || n.host == nil {
		return nil, nil
	}
	env := guests.Environment{
		Sockets: n.cfg.Sockets,
		Dir:     filepath.Join(n.cfg.Home, "guests"),
		Rate:    n.bandwidth.OfGuests,
		Observe: n.notify.Observe,
	}
	if cfg.Cert != "" {
		cert, err := httpapi.NewCertificate(cfg.Cert, cfg.Key, n.log.With("component", "guests"))
		if err != nil {
			return nil, fmt.Errorf("guests-cert: %w", err)
		}
		env.Certificate = cert.Current
	}
	if cfg.Htpasswd != "" {
		users, err := httpapi.LoadUsers(cfg.Htpasswd)
		if err != nil {
			return nil, fmt.Errorf("guests-htpasswd: %w", err)
		}
		env.IsUser = users.Has
	}
	return &env, nil
}

func (n *Node) newImportStore(lease *blobs.Lease) *seed.ImportStore {
	return seed.NewImportStore(n.blobs, n.services.Gates, n.services.Tars, lease)
}
