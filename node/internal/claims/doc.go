// Package claims checks the names that authors claim (ledger.NameClaim), and remembers what their hosts said. A name
// counts while both sides say it. Package nameproof says where the proofs are.
//
// Nobody is contacted because somebody looks at an image: a name is checked at a random moment within an hour after
// its claim arrived, and then weekly. Only [Names.Claim], [Names.Ask] and [Names.Using] ask at once.
//
// The records are in the bucket store.Storage:
//
//	claims/AUTHOR-ID -> [{"name":"alice.example","entry":4},…]: a copy of what the log says, for a quick start
//	claimed/NAME     -> record: what its host said, and whom the name has meant here
package claims

import (
	"context"
	"crypto/x509"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/dockchains/dockchain/internal/cache"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/identity"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"
	"github.com/dockchains/dockchain/node/store"
)

const (
	day = 24 * time.Hour
	// firstCheckWindow is how soon a new claim is checked, and recheckInterval how often one that holds.
	firstCheckWindow, recheckInterval = time.Hour, 7 * day
	// confirmationTTL is how long a name counts after its host last said so.
	confirmationTTL = 30 * day
)

// Config says whether and how hosts are asked.
type Config struct {
	// Check has hosts asked. Default false.
	Check bool
	// CheckIfPublic has them asked in the public network, without Check. DefaultConfig sets it.
	CheckIfPublic bool
	// Pause is the least time between two checks that nobody waits for. Default 5 s.
	Pause time.Duration
	// Roots are the authorities of hosts. Default: the system's.
	Roots *x509.CertPool
	// Dial connects to hosts. Default: to public addresses, and with LocalLinks to private ones.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Environment are what the node knows.
type Environment struct {
	LocalLinks bool
	UserAgent  string
	// IsRegistry reports whether a host is a registry by the node's settings.
	IsRegistry func(host string) bool
}

// Deps are the dependencies of [Names].
type Deps struct {
	Me       *identity.Author
	Store    *store.Store
	Ledger   *ledger.Ledger
	Clock    clock.Source
	Net      peers.Network // nil offline
	Catalog  *authorlog.Catalog
	Syncer   *authorlog.Syncer
	Signer   *authorlog.Signer
	Approver *trustpolicy.Approver
}

// Names are the claims of all authors. It implements logs.Claims.
type Names struct {
	deps       Deps
	cfg        Config
	isRegistry func(host string) bool
	log        *slog.Logger
	hosts      *hostClient

	readMu     sync.Mutex           // one log at a time, so that the newest reading stays
	saveMu     sync.Mutex           // likewise for the records
	checkLocks transfers.KeyedMutex // one check of a name at a time

	mu           sync.Mutex
	claims       map[ledger.AuthorID][]claim // the oldest first
	names        map[string]*nameState
	dirty        map[string]bool // keys of records
	knownCache   *knownNames     // nil: it has to be found out again
	trustVersion int             // counts the changes of whom the user knows
	next         time.Time       // no check is due before
	cooldown     map[string]time.Time
	negative     *cache.LRU[string, time.Time] // when a pull may query each host again
	results      map[string]uint64
}

// Open reads what is remembered, and has the catalogue use it.
func Open(cfg Config, s Environment, deps Deps, log *slog.Logger) (*Names, error) {
	if cfg.Pause <= 0 {
		cfg.Pause = 5 * time.Second
	}
	cfg.Check = cfg.Check || cfg.CheckIfPublic && deps.Ledger.Network() == "public"
	n := &Names{
		deps:       deps,
		cfg:        cfg,
		isRegistry: s.IsRegistry,
		log:        log.With("component", "claims"),
		hosts:      newHostClient(cfg, s),
		claims:     map[ledger.AuthorID][]claim{},
		names:      map[string]*nameState{},
		dirty:      map[string]bool{},
		cooldown:   map[string]time.Time{},
		negative:   cache.New[string, time.Time](maxNegativeEntries),
		results:    map[string]uint64{},
	}
	if err := n.load(); err != nil {
		return nil, err
	}
	deps.Catalog.SetClaims(n)
	return n, nil
}

// Close saves what has changed.
func (n *Names) Close() error {
	n.save()
	return n.hosts.registries.Close()
}
