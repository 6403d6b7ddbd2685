package retention

import (
	"context"
	"log/slog"
	"sync"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/clock"
	"github.com/dockchains/dockchain/node/internal/network/peers"
	"github.com/dockchains/dockchain/node/internal/release/images"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// DonorDeps are the dependencies of [Donor].
type DonorDeps struct {
	Store     sharedImageLister
	Records   kv.Bucket
	Blobs     *blobs.Store
	Clock     clock.Source
	Net       peers.Network // the peer-to-peer network; nil if the node is offline
	Pause     peers.Pause
	Transfers interface{ IsBusy(fetches int) bool }
	Validator validator
	Catalog   authorTrust
	Shares    shareIndex
	Seeder    imageRemover
	Inventory *images.Inventory
	Approver  releaseChecker
	PinState  *PinState
	Pinner    *Pinner
	Pulls     pullService
}

// A sharedImageLister lists the images of other registries that authors share with peers, each with up to maxAuthors
// of those authors.
type sharedImageLister interface {
	SharedImages(maxAuthors int, visit func(infohash string, by []ledger.AuthorID)) error
}

// authorTrust reports whether the user trusts an author.
type authorTrust interface {
	Trusts(ledger.AuthorID) (bool, error)
}

// Donor fills donated disk space (--share-room) with shared images of other registries that few nodes hold. It fetches
// them one at a time, while the node is idle.
type Donor struct {
	deps      DonorDeps
	log       *slog.Logger
	mu        sync.Mutex
	donations map[metainfo.Infohash]donation
}

// NewDonor returns a Donor. It loads the list of images already stored in donated disk space from deps.Records.
func NewDonor(deps DonorDeps, log *slog.Logger) (*Donor, error) {
	d := &Donor{deps: deps, log: log, donations: map[metainfo.Infohash]donation{}}
	return d, d.load()
}

// Run fills the disk space that the user donates with rare shared images, until ctx is done. If the user donates no
// space, Run gives up the images stored earlier and returns.
func (d *Donor) Run(ctx context.Context) {
	for {
		d.prune(ctx)
		if d.capacity() <= 0 || !d.awaitRound(ctx) {
			return
		}
		d.fill(ctx)
	}
}

func (d *Donor) capacity() int64 { return d.deps.PinState.Cfg.ShareRoom }
