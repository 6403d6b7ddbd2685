package exchange

import (
	"context"
	"net"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/journalcopies"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Operations are what this node answers its peers.
func (x *Exchange) Operations() []peers.Operation {
	return []peers.Operation{
		{Name: peers.OpReleases, MaxAnswer: peers.MaxResponse, Answer: x.rooms.Reader.HandleReleases},
		{Name: peers.OpRelease, MaxAnswer: peers.MaxResponse, Answer: x.rooms.Reader.HandleRelease},
		{Name: peers.OpReconcile, MaxAnswer: reconcile.MaxAnswer, Answer: x.rooms.Syncer.HandleReconcile},
		{Name: peers.OpLog, MaxAnswer: reconcile.MaxPullAnswer, Answer: x.rooms.Reader.HandleLog},
		{Name: peers.OpHead, MaxAnswer: ledger.MaxProved, Answer: x.rooms.Reader.HandleHead},
		{Name: peers.OpGrowth, MaxAnswer: peers.MaxResponse, Answer: x.rooms.Reader.HandleGrowth},
		{Name: peers.OpFrozen, MaxAnswer: peers.MaxResponse, Answer: x.rooms.Forks.HandleFrozen},
		{Name: peers.OpEvidence, MaxAnswer: ledger.MaxEvidence, Answer: x.rooms.Forks.HandleEvidence},
		{Name: peers.OpCosign, MaxAnswer: peers.MaxResponse, Answer: x.rooms.Witnesses.HandleCosign},
		{Name: peers.OpBlob, MaxAnswer: peers.MaxDirectBlob, Answer: x.rooms.Seeder.HandleBlob},
		{Name: peers.OpInfo, MaxAnswer: metainfo.MaxInfo, Answer: x.rooms.Seeder.HandleInfo},
		{Name: peers.OpLayer, MaxAnswer: peers.MaxResponse, Answer: x.rooms.HolderFinder.HandleLayer},
		{Name: peers.OpKeep, MaxAnswer: peers.MaxResponse, Answer: x.rooms.Pinner.HandleKeep},
		{Name: peers.OpTag, MaxAnswer: mirror.MaxTagResponse, Answer: x.rooms.Tags.HandleTag},
		{Name: peers.OpView, MaxAnswer: mirror.MaxViewResponse, Answer: x.rooms.Site.HandleView},
		{Name: peers.OpSeek, MaxAnswer: mirror.MaxSiteResponse, Answer: x.rooms.Site.HandleSeek},
		{Name: peers.OpSite, MaxAnswer: mirror.MaxProofResponse, Answer: x.rooms.Site.HandleProof},
		{Name: peers.OpSigned, MaxAnswer: mirror.MaxSignaturesResponse, Answer: x.rooms.SignatureFinder.HandleSignatures},
		{Name: peers.OpCopy, MaxAnswer: authorlog.MaxCopyResponse, Answer: x.rooms.CopyFinder.HandleCopy},
		{Name: journalcopies.Op, MaxAnswer: journalcopies.MaxResponse, Answer: x.journalcopies.Take},
		{Name: journalcopies.OpSealed, MaxAnswer: journalcopies.MaxResponse, Answer: x.journalcopies.TakeSealed},
		{Name: peers.OpReadme, MaxAnswer: ledger.MaxReadme, Answer: x.rooms.Documents.HandleDocument},
		{Name: peers.OpChunks, MaxAnswer: chunks.MaxList, Answer: x.rooms.Updater.HandleChunks},
		{Name: peers.OpTime, MaxAnswer: 20, Answer: x.rooms.Peers.HandleTime},
	}
}

// GiveNeighbour serves a stream that a peer opened to take a blob, and closes it.
func (x *Exchange) GiveNeighbour(ctx context.Context, p peer.ID, c net.Conn) {
	x.rooms.Site.ServeStream(ctx, p, c)
}
