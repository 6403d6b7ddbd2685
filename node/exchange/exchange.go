// Package exchange opens the rooms of a node, which are the packages below node/internal, and keeps
// the names by which programs know them. New abilities get none here: the API and the registry ask
// the rooms themselves, see [Exchange.Rooms].
//
//	publish  images           > image walk > blobs > torrents > ledger.Append > index.Apply > seeding
//	fetch    mirror, images   > index or DHT > verdict > peers > blobs commit > verdict > caller reads
//	gossip   logs             > ledger.Extend (verifies) > index.Apply
//
// Nothing that comes from a peer is believed: a release counts when the verdict says so
// (package authorlog), a document when its digest matches, a layer when its pieces and then
// its whole digest do, and an image when the torrents derived from its bytes are those
// its author signed.
package exchange

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/policy"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/ledger/witness"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/trustpolicy"

	"github.com/dockchains/dockchain/node/internal/domains"

	"github.com/dockchains/dockchain/node/internal/retention"

	"github.com/dockchains/dockchain/node/internal/journalcopies"
	"github.com/dockchains/dockchain/node/internal/mirror"

	"github.com/dockchains/dockchain/node/internal/peers"

	"github.com/dockchains/dockchain/node/internal/transfers"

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
	// Join opens the network, whose host, swarm and witness ask the exchange from then
	// on: what they need to answer is open by now. Nil: Net, Swarm, Paused and Witness
	// are those given above.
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

// Exchange runs the three roads. It is safe for concurrent use.
type Exchange struct {
	Config
	log           *slog.Logger
	rooms         *retention.Room // and all that it stands on
	journalcopies *journalcopies.Copier
}

// New takes stock of the images held, and brings the index up to the ledger.
func New(ctx context.Context, cfg Config, log *slog.Logger) (*Exchange, error) {
	log = log.With("component", "exchange")
	x := &Exchange{Config: cfg, log: log}
	if err := x.open(); err != nil {
		return nil, err
	}
	if err := x.join(); err != nil {
		return nil, err
	}
	if err := x.takeStock(ctx); err != nil {
		return nil, err
	}
	return x, nil
}

// Rooms are those that do the work. Package node connects the doors to them, also to those that
// came after the methods of an Exchange.
func (x *Exchange) Rooms() *retention.Room { return x.rooms }

// open opens the rooms, each of which knows those before it.
func (x *Exchange) open() error {
	d := &domains.Domains{
		Me: &x.Me, Store: x.Store, Blobs: x.Blobs, Ledger: x.Ledger, Index: x.Index, Reputation: x.Reputation,
		Net: x.Net, Paused: x.Paused, Clock: x.Now, IsRegistry: x.IsRegistry,
	}
	t, err := transfers.New(d, x.Pulling, x.log)
	if err != nil {
		return err
	}
	l, err := authorlog.Open(peers.New(d, x.log), t, authorlog.Config{Rule: x.Rule, Quota: x.Quota}, x.log)
	if err != nil {
		return err
	}
	i, err := images.Open(l, images.Config{
		Links:     images.Links{Peers: x.PeerHints, Trackers: x.LinkTrackers, WebSeeds: x.LinkWebSeeds},
		Importers: x.Importers, Exporters: x.Exporters, Engine: x.Engine, Pushed: x.Pushed, ChunkLists: x.ChunkLists,
	}, x.log)
	if err != nil {
		return err
	}
	m, err := mirror.Open(i, x.Site, x.Upstream, x.log)
	if err != nil {
		return err
	}
	x.journalcopies = journalcopies.New(d, l.Catalog, x.JournalCopying, x.log)
	x.rooms, err = retention.Open(trustpolicy.Open(m, x.TrustFile, x.Images, x.log), x.Storage, x.Shelf, x.log)
	return err
}

// join has the rooms ask the network, which may ask them from the moment it is there.
func (x *Exchange) join() error {
	if x.Join != nil {
		out, err := x.Join(x)
		if err != nil {
			return err
		}
		x.Net, x.Swarm, x.Paused, x.Witness = out.Net, out.Swarm, out.Paused, out.Witness
		x.rooms.Net, x.rooms.Paused, x.rooms.SameKeys = out.Net, out.Paused, out.Copies
		x.rooms.Site.Network = out.Around
	}
	x.rooms.Seeder.Swarm = x.Swarm
	return x.rooms.Witnesses.Join(x.Witness)
}

// takeStock brings up to the ledger all that rests on it.
func (x *Exchange) takeStock(ctx context.Context) error {
	quiet := func(hear func([]*ledger.Entry)) func([]*ledger.Entry) error {
		return func(entries []*ledger.Entry) error { hear(entries); return nil }
	}
	x.rooms.Catalog.OnEntries(
		x.rooms.Syncer.UpdateHeads, x.rooms.Quotas.OnStored, x.rooms.Syncer.RecordVouches,
		quiet(x.rooms.Witnesses.OnEntries), quiet(x.rooms.Seeder.OnEntries), quiet(x.rooms.Pinner.OnEntries), quiet(x.rooms.Approver.OnEntries), quiet(x.rooms.Documents.OnEntries), quiet(x.rooms.Rater.OnEntries),
	)
	if err := x.rooms.Syncer.LoadVouches(ctx, ""); err != nil {
		return err
	}
	if err := x.rooms.Quotas.MeasureAll(ctx); err != nil {
		return err
	}
	if err := x.rooms.Seeder.RestoreOwnReleases(ctx); err != nil {
		return fmt.Errorf("holding own releases: %w", err)
	}
	if err := x.rooms.Sharer.HoldShared(ctx); err != nil {
		return fmt.Errorf("holding what is shared: %w", err)
	}
	x.rooms.Catalog.SetTrustedAuthors(x.rooms.Approver.People().Authors())
	if err := x.rooms.Catalog.ResetRewrittenLogs(); err != nil {
		return err
	}
	lacks, err := x.rooms.Catalog.ComputeLag(ctx)
	if err == nil && (x.Net == nil || lacks <= indexedAtStart) {
		_, err = x.rooms.Catalog.CatchUp(ctx, nil)
	}
	if err != nil {
		return fmt.Errorf("updating the index from the ledger: %w", err)
	}
	return nil
}

// indexedAtStart is how many entries a start waits for. More of them, after an upgrade or
// damage, are indexed while the node runs.
const indexedAtStart = 1000

func (x *Exchange) catchUpIndex(ctx context.Context) {
	lag := x.rooms.Catalog.Lag()
	if lag.Total == 0 {
		return
	}
	x.log.Debug("updating the index from the ledger", "entries", lag.Total)
	began := time.Now()
	switch _, err := x.rooms.Catalog.CatchUp(ctx, nil); {
	case errors.Is(err, context.Canceled): // the node stops, or a rebuild goes on in its place
	case err != nil:
		x.log.Error("the search index is incomplete until the next start or dockchain index rebuild", "err", err)
	default:
		x.log.Info("the search index is complete", "elapsed", time.Since(began))
	}
}

// Run has every room at work, until ctx ends.
func (x *Exchange) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	if x.Net != nil {
		for _, run := range []func(context.Context){
			x.rooms.Seeder.Run, x.rooms.Syncer.Run, x.rooms.Forks.Run, x.rooms.Witnesses.Run, x.rooms.CopyFinder.Run, x.rooms.Signer.Restoration.Run, x.rooms.Pinner.Run, x.rooms.Site.Run, x.rooms.Puller.Run, x.rooms.Fetches.Run, x.rooms.Sharer.Run, x.rooms.Donor.Run, x.rooms.Updater.Run,
		} {
			wg.Go(func() { run(ctx) })
		}
	}
	wg.Go(func() { x.catchUpIndex(ctx) })
	wg.Go(func() { x.rooms.Rater.Run(ctx) })
	wg.Go(func() { x.rooms.Collector.Run(ctx) })
	wg.Go(func() { x.keepReputation(ctx) })
	wg.Go(func() { x.rooms.Transfers.Run(ctx) })
	<-ctx.Done()
	x.rooms.Fetcher.Stop()
	x.rooms.Tags.Stop()
	x.rooms.Puller.Stop()
	x.rooms.SignatureFinder.Stop()
	x.rooms.Approver.Stop()
	x.rooms.Documents.Stop()
	wg.Wait()
	x.rooms.Transfers.Flush()
	x.rooms.Site.SaveShared()
	return nil
}
