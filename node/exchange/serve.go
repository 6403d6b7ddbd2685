package exchange

import (
	"context"
	"net"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/internal/journalcopies"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/internal/mirror"
	"github.com/dockchains/dockchain/node/internal/peers"

	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Operations are what this node answers its peers.
func (x *Exchange) Operations() []peers.Operation {
	return []peers.Operation{
		{Name: peers.OpReleases, MaxAnswer: peers.MaxAnswer, Answer: x.rooms.Logs.AnswerReleases},
		{Name: peers.OpRelease, MaxAnswer: peers.MaxAnswer, Answer: x.rooms.Logs.AnswerRelease},
		{Name: peers.OpReconcile, MaxAnswer: reconcile.MaxAnswer, Answer: x.rooms.Logsync.AnswerReconcile},
		{Name: peers.OpLog, MaxAnswer: reconcile.MaxPullAnswer, Answer: x.rooms.Logs.AnswerLog},
		{Name: peers.OpHead, MaxAnswer: ledger.MaxProved, Answer: x.rooms.Logs.AnswerHead},
		{Name: peers.OpGrowth, MaxAnswer: peers.MaxAnswer, Answer: x.rooms.Logs.AnswerGrowth},
		{Name: peers.OpFrozen, MaxAnswer: peers.MaxAnswer, Answer: x.rooms.Forks.AnswerFrozen},
		{Name: peers.OpEvidence, MaxAnswer: ledger.MaxEvidence, Answer: x.rooms.Forks.AnswerEvidence},
		{Name: peers.OpCosign, MaxAnswer: peers.MaxAnswer, Answer: x.rooms.Witnesses.AnswerCosign},
		{Name: peers.OpBlob, MaxAnswer: peers.MaxDirectBlob, Answer: x.rooms.Seeding.AnswerBlob},
		{Name: peers.OpInfo, MaxAnswer: metainfo.MaxInfo, Answer: x.rooms.Seeding.AnswerInfo},
		{Name: peers.OpLayer, MaxAnswer: peers.MaxAnswer, Answer: x.rooms.Holders.AnswerLayer},
		{Name: peers.OpKeep, MaxAnswer: peers.MaxAnswer, Answer: x.rooms.Pins.AnswerKeep},
		{Name: peers.OpTag, MaxAnswer: mirror.MaxTagAnswer, Answer: x.rooms.Tags.AnswerTag},
		{Name: peers.OpView, MaxAnswer: mirror.MaxViewAnswer, Answer: x.rooms.Site.AnswerView},
		{Name: peers.OpSeek, MaxAnswer: mirror.MaxSiteAnswer, Answer: x.rooms.Site.AnswerSeek},
		{Name: peers.OpSite, MaxAnswer: mirror.MaxProofAnswer, Answer: x.rooms.Site.AnswerProof},
		{Name: peers.OpSigned, MaxAnswer: mirror.MaxSignedAnswer, Answer: x.rooms.Signatures.AnswerSigned},
		{Name: peers.OpCopy, MaxAnswer: logs.MaxCopyAnswer, Answer: x.rooms.Copies.AnswerCopy},
		{Name: journalcopies.Op, MaxAnswer: journalcopies.MaxAnswer, Answer: x.journalcopies.Take},
		{Name: journalcopies.OpSealed, MaxAnswer: journalcopies.MaxAnswer, Answer: x.journalcopies.TakeSealed},
		{Name: peers.OpReadme, MaxAnswer: ledger.MaxReadme, Answer: x.rooms.Documents.Answer},
		{Name: peers.OpChunks, MaxAnswer: chunks.MaxList, Answer: x.rooms.Updates.AnswerChunks},
		{Name: peers.OpTime, MaxAnswer: 20, Answer: x.rooms.Peers.AnswerTime},
	}
}

// GiveNeighbour serves a stream that a peer opened to take a blob, and closes it.
func (x *Exchange) GiveNeighbour(ctx context.Context, p peer.ID, c net.Conn) {
	x.rooms.Site.Give(ctx, p, c)
}
