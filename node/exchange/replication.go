package exchange

import (
	"context"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// Types for the quotas that limit how much of other authors' logs this node stores.
type (
	LimitStatus    = authorlog.LimitStatus
	OverQuotaError = authorlog.OverQuotaError
)

// A Judgement is the result of validating a gossip message.
type Judgement = authorlog.Judgement

// Results of gossip validation.
const (
	Accept = authorlog.Accept
	Ignore = authorlog.Ignore
	Reject = authorlog.Reject
)

// Parameters of log replication.
const (
	ManyParts = authorlog.MultiPartSize
	// KeepEvery is how often the reputation data of peers is saved to the database.
	KeepEvery = peers.FlushInterval
)

// CatchUp fetches, verifies and indexes the missing part of an author's log from a peer.
func (x *Exchange) CatchUp(ctx context.Context, author ledger.AuthorID, from peer.ID) error {
	return x.services().Syncer.CatchUp(ctx, author, from)
}

// CheckRecord verifies a DHT record, and checks that it is consistent with the local copy of its author's log.
func (x *Exchange) CheckRecord(p *ledger.Proved) (*ledger.Entry, error) {
	return x.services().Forks.CheckRecord(p)
}

// CompareRecords queues a background check of whether two DHT records of one author prove a fork of the author's log.
func (x *Exchange) CompareRecords(a, b *ledger.Proved) {
	x.services().Forks.CompareRecords(a, b)
}

// Judge validates a gossiped log entry before it is relayed. It checks the author's signatures, the inclusion proof,
// and consistency with the local copy of the log.
func (x *Exchange) Judge(ctx context.Context, from peer.ID, data []byte) Judgement {
	return x.services().Syncer.ValidateGossip(ctx, from, data)
}

// JudgeEvidence validates gossiped evidence that an author misbehaved, for example by forking their log.
//
// Deprecated: Nothing replaces it. A node from package node validates gossiped evidence by itself.
func (x *Exchange) JudgeEvidence(ctx context.Context, from peer.ID, data []byte) Judgement {
	return x.services().Syncer.ValidateEvidence(ctx, from, data)
}

// Limits returns the quotas on data accepted from peers and other authors, and their current usage.
func (x *Exchange) Limits() LimitStatus {
	return x.services().Quotas.Limits()
}

// QuotaStats returns the quota counters, for metrics.
func (x *Exchange) QuotaStats() quota.Stats {
	return x.services().Quotas.QuotaStats()
}

// Receive processes a gossiped log entry that [Exchange.Judge] accepted.
func (x *Exchange) Receive(ctx context.Context, from peer.ID, data []byte) {
	x.services().Syncer.Receive(ctx, from, data)
}
