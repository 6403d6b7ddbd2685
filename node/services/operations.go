package services

import (
	"slices"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
	"github.com/dockchains/dockchain/node/audit/journalcopies"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/notices"
	"github.com/dockchains/dockchain/node/cache/signatures"
	"github.com/dockchains/dockchain/node/cache/site"
	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/release/delta"
	"github.com/dockchains/dockchain/node/release/documents"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upkeep/preheat"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Operations returns the handlers for requests from peers.
func (s *Services) Operations() []peers.Operation {
	ops := []peers.Operation{
		{Name: peers.OpReleases, MaxAnswer: peers.MaxResponse, Answer: s.Reader.HandleReleases},
		{Name: peers.OpRelease, MaxAnswer: peers.MaxResponse, Answer: s.Reader.HandleRelease},
		{Name: peers.OpReconcile, MaxAnswer: reconcile.MaxAnswer, Answer: s.Syncer.HandleReconcile},
		{Name: peers.OpLog, MaxAnswer: reconcile.MaxPullAnswer, Answer: s.handleLog},
		{Name: peers.OpHead, MaxAnswer: ledger.MaxProved, Answer: s.Reader.HandleHead},
		{Name: authorlog.OpNewerHead, MaxAnswer: peers.MaxResponse, Answer: s.Syncer.HandleNewerHead},
		{Name: peers.OpGrowth, MaxAnswer: peers.MaxResponse, Answer: s.Reader.HandleGrowth},
		{Name: peers.OpFrozen, MaxAnswer: peers.MaxResponse, Answer: s.Forks.HandleFrozen},
		{Name: peers.OpEvidence, MaxAnswer: ledger.MaxEvidence, Answer: s.Forks.HandleEvidence},
		{Name: peers.OpNotices, MaxAnswer: notices.MaxResponse, Answer: s.Syncer.Notices.Handle},
		{Name: peers.OpCosign, MaxAnswer: peers.MaxResponse, Answer: s.Witnesses.HandleCosign},
		{Name: peers.OpBlob, MaxAnswer: peers.MaxDirectBlob, Answer: s.Seeder.HandleBlob},
		{Name: peers.OpInfo, MaxAnswer: metainfo.MaxInfo, Answer: s.Seeder.HandleInfo},
		{Name: peers.OpLayer, MaxAnswer: peers.MaxResponse, Answer: s.HolderFinder.HandleLayer},
		{Name: peers.OpKeep, MaxAnswer: peers.MaxResponse, Answer: s.Pinner.HandleKeep},
		{Name: peers.OpAnswer, MaxAnswer: tags.MaxAnswerResponse, Answer: s.Tags.HandleAnswer},
		{Name: peers.OpSigned, MaxAnswer: signatures.MaxResponse, Answer: s.SignatureFinder.HandleSignatures},
		{Name: peers.OpCopy, MaxAnswer: authorlog.MaxCopyResponse, Answer: s.CopyFinder.HandleCopy},
		{Name: journalcopies.Op, MaxAnswer: journalcopies.MaxResponse, Answer: s.Copier.Take},
		{Name: journalcopies.OpSealed, MaxAnswer: journalcopies.MaxResponse, Answer: s.Copier.TakeSealed},
		{Name: peers.OpReadme, MaxAnswer: ledger.MaxReadme, Answer: s.Documents.HandleDocument},
		{Name: peers.OpChunks, MaxAnswer: chunks.MaxList, Answer: s.Updater.HandleChunks},
		{Name: delta.GzipOp, Answer: s.Updater.HandleGzip},
		{Name: peers.OpTime, MaxAnswer: 20, Answer: s.Peers.HandleTime},
		{Name: peers.OpDocument, MaxAnswer: documents.MaxSize, Answer: s.Documents.HandleDocument},
		{Name: peers.OpHolds, MaxAnswer: site.MaxViewResponse, Answer: s.Cache.HandleHolds},
		{Name: peers.OpCached, MaxAnswer: site.MaxViewResponse, Answer: s.Cache.HandleCached},
		{Name: peers.OpSpread, MaxAnswer: site.MaxViewResponse, Answer: s.SiteCopier.HandleCopies},
		{Name: peers.OpRecent, MaxAnswer: tags.MaxTagResponse, Answer: s.Tags.HandleRecent},
		{Name: peers.OpPreheat, MaxAnswer: preheat.MaxResponse, Answer: s.Preheater.HandlePreheat},
	}
	ops = slices.Concat(ops, s.Site.Operations(), s.IndexServer.Operations())
	ops = slices.Concat(ops, s.Sealer.Operations(), s.Talk.Operations())
	if s.Deps.KeeperNet != nil {
		ops = append(ops, s.Keeper.Operation())
	}
	if s.Overview != nil {
		ops = append(ops, s.Overview.Operations()...)
	}
	return ops
}
