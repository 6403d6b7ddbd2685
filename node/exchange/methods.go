package exchange

import (
	"context"
	"os"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/authorlog"
	"github.com/dockchains/dockchain/node/internal/pull"
	"github.com/dockchains/dockchain/p2p/swarm"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// AcceptRepository takes over what another author's log gives to this one.
func (x *Exchange) AcceptRepository(ctx context.Context, req AcceptRequest) (Said, error) {
	return x.services().Signer.AcceptRepository(ctx, req)
}

// Aliases lists this user's petnames.
func (x *Exchange) Aliases(ctx context.Context) ([]Alias, error) {
	return x.services().Catalog.Aliases(ctx)
}

// AppendProposal adds what enough people signed to this author's log, after the
// key that is here has signed it too.
func (x *Exchange) AppendProposal(ctx context.Context, proposal string) (Said, error) {
	out, err := x.services().Publisher.AppendProposal(ctx, proposal)
	if err == nil && out.Type == "attest" {
		err = x.services().Sharer.OnSigned(ctx, out.Entry)
	}
	return out, err
}

// Attest says something about an image.
func (x *Exchange) Attest(ctx context.Context, req AttestRequest) (Said, error) {
	return x.services().Signer.Attest(ctx, req, authorlog.SourcesOf(x.services().Puller, x.Pushed))
}

// Author tells who speaks for an author.
func (x *Exchange) Author(ctx context.Context, name string) (AuthorStatus, error) {
	return x.services().Signer.Author(ctx, name)
}

// CatchUp fetches what is missing here of an author's log from a peer, verifies
// it and folds it into the index.
func (x *Exchange) CatchUp(ctx context.Context, author ledger.AuthorID, from peer.ID) error {
	return x.services().Syncer.CatchUp(ctx, author, from)
}

// CheckRecord verifies a record, and that it agrees with what is known here of
// its author's log.
func (x *Exchange) CheckRecord(p *ledger.Proved) (*ledger.Entry, error) {
	return x.services().Forks.CheckRecord(p)
}

// Clock asks peers for their time.
func (x *Exchange) Clock(ctx context.Context) (ClockStatus, error) {
	return x.services().Peers.Clock(ctx)
}

// Collect removes what nobody needs, and has images give way where there is more
// than the quota.
func (x *Exchange) Collect(ctx context.Context, req CollectRequest, report func(Progress)) (Collected, error) {
	return x.services().Collector.Collect(ctx, req, report)
}

// CompareRecords looks for a contradiction between two records of one author.
func (x *Exchange) CompareRecords(a, b *ledger.Proved) {
	x.services().Forks.CompareRecords(a, b)
}

// Connect connects to a peer by multiaddr.
func (x *Exchange) Connect(ctx context.Context, addr string) error {
	return x.services().Peers.Connect(ctx, addr)
}

// Connected is called for each new peer: its logs are compared with ours, and
// what is longer there is fetched. A witness is asked for what it was missed for.
func (x *Exchange) Connected(p peer.ID) {
	x.services().Syncer.OnConnect(p)
	x.services().Witnesses.OnConnect(p)
	x.services().Site.Connected(p)
	x.services().Fetches.Connected()
}

// Disconnected is called when the last connection to a peer is closed.
func (x *Exchange) Disconnected(p peer.ID) { x.services().Site.Disconnected(p) }

// Voice is whom this node speaks for, which no copy of its data directory may do at the
// same time.
func (x *Exchange) Voice() Voice { return x.services().Signer.Identity() }

// Contradicted freezes the log of an author of whom this node, as a witness, was
// shown another checkpoint than the one it cosigned.
func (x *Exchange) Contradicted(ctx context.Context, origin string, theirs []byte) {
	x.services().Witnesses.OnContradiction(ctx, origin, theirs)
}

// Endorse stands by an image.
func (x *Exchange) Endorse(ctx context.Context, req EndorseRequest) (Said, error) {
	return x.services().Signer.Endorse(ctx, req, authorlog.SourcesOf(x.services().Puller, x.Pushed))
}

// ExplainPolicy reads a policy and, if that is wanted, asks its witnesses to
// cosign the newest checkpoint of this author's log.
func (x *Exchange) ExplainPolicy(ctx context.Context, req PolicyRequest) (PolicyStatus, error) {
	return x.services().Witnesses.ExplainPolicy(ctx, req)
}

// ExportLog writes a log as C2SP tiles into a directory of this machine, or
// brings one up to date.
func (x *Exchange) ExportLog(ctx context.Context, name, dir string) (ExportedLog, error) {
	return x.services().Reader.ExportLog(ctx, name, dir)
}

// Fetch finds a release of the target, asks for its verdict, fetches what is
// missing of its content, asks for the verdict again now that the bytes are here,
// and then holds the image: seeds and announces it. An image of another registry comes from
// whoever shares it.
func (x *Exchange) Fetch(ctx context.Context, req FetchRequest, report func(Progress)) (Fetched, error) {
	s := x.services()
	return s.Pulls.Fetch(ctx, req, pull.Options{
		Interactive: true,
		Progress:    report,
		OnFetched:   s.Donor.Forget, // the user wants the image, so it is no longer a donation
	})
}

// Judge verifies a gossiped entry before it is passed on: its author's
// signatures, its place in the author's log, and that this log is a continuation
// of the one this node has seen.
func (x *Exchange) Judge(ctx context.Context, from peer.ID, data []byte) Judgement {
	return x.services().Syncer.ValidateGossip(ctx, from, data)
}

// JudgeEvidence is the gossip validator of evidence against authors.
func (x *Exchange) JudgeEvidence(ctx context.Context, from peer.ID, data []byte) Judgement {
	return x.services().Forks.ValidateEvidence(ctx, from, data)
}

// Limits tells of the limits and of what they bound.
func (x *Exchange) Limits() LimitStatus {
	return x.services().Quotas.Limits()
}

// Log reads entries of an author's log, all of them of one history.
func (x *Exchange) Log(ctx context.Context, req LogRequest) (Log, error) {
	return x.services().Reader.Log(ctx, req)
}

// LogEntry reads one entry of an author's log.
func (x *Exchange) LogEntry(ctx context.Context, name string, index uint64) (LogEntry, error) {
	return x.services().Reader.LogEntry(ctx, name, index)
}

// ObserveSwarm takes what the swarm saw of a peer (a peer id, or host:port of an
// ordinary client).
func (x *Exchange) ObserveSwarm(from string, e swarm.Event) {
	x.services().Peers.ObserveSwarm(from, e)
}

// OpenBlob opens a blob that an accepted image covers, for a door that hands it
// to somebody: what lies here without an accepted release stays here.
func (x *Exchange) OpenBlob(d digest.Digest) (*os.File, error) {
	return x.services().Seeder.OpenBlob(d)
}

// OpenLayout opens a file of the layout of an image that is seeded: name and path
// are those in its torrent.
func (x *Exchange) OpenLayout(ctx context.Context, name, path string) (LayoutFile, error) {
	return x.services().Seeder.OpenLayout(ctx, name, path)
}

// OwnerOf tells whose names are that begin with a component.
func (x *Exchange) OwnerOf(first string) (Owner, error) {
	return x.services().Catalog.OwnerOf(first)
}

// PeerScore is what gossipsub asks for.
func (x *Exchange) PeerScore(p peer.ID) float64 {
	return x.services().Peers.PeerScore(p)
}

// Peers lists the peers connected or remembered, with what this node thinks of
// them and why.
func (x *Exchange) Peers(ctx context.Context) ([]PeerStatus, error) {
	list, err := x.services().Peers.Peers(ctx)
	x.services().Site.AnnotatePeers(list)
	return list, err
}

// Pin keeps an image, which is fetched if it is not here.
func (x *Exchange) Pin(ctx context.Context, req PinRequest, report func(Progress)) (Pin, error) {
	return x.services().Pinner.Pin(ctx, req, report)
}

// Pins lists the pins, the oldest first.
func (x *Exchange) Pins(ctx context.Context) (Pins, error) {
	return x.services().Pinner.Pins(ctx)
}

// ProposeKeys proposes to change the keys, which the new ones have to sign.
func (x *Exchange) ProposeKeys(ctx context.Context, req KeyChange) (Said, error) {
	return x.services().Signer.ProposeKeys(ctx, req)
}

// ProveRelease proves a release to strangers: of a name with a tag that it is the
// latest, of a magnet link or a name with a digest that it is in the log.
func (x *Exchange) ProveRelease(ctx context.Context, text string) (LedgerProof, error) {
	return x.services().Reader.ProveRelease(ctx, text)
}

// Publish imports an image, derives its torrents, releases it in this node's log
// and announces it.
func (x *Exchange) Publish(ctx context.Context, req PublishRequest, report func(Progress)) (Published, error) {
	return x.services().Publisher.Publish(ctx, req, report)
}

// PublishReferrers releases what was pushed to a repository of this node's author and
// refers to a digest, if that is in an image which was released there.
func (x *Exchange) PublishReferrers(ctx context.Context, name string, subject digest.Digest) error {
	return x.services().Publisher.PublishReferrers(ctx, name, subject)
}

// Pull resolves a name and returns as soon as the documents of the image are here, and
// the verdict on its release and the user's own rules let it be used.
func (x *Exchange) Pull(ctx context.Context, req PullRequest) (Pulled, error) {
	return x.services().Pulls.Pull(ctx, req, pull.Options{Interactive: true})
}

// Pulls lists what clients pulled, the newest first.
func (x *Exchange) Pulls(ctx context.Context, req PullsRequest) ([]PullRecord, error) {
	return x.services().Transfers.Pulls(ctx, req)
}

// QuotaStats are for metrics.
func (x *Exchange) QuotaStats() quota.Stats {
	return x.services().Quotas.QuotaStats()
}

// RebuildIndex drops the catalogue and folds it anew from the ledger.
func (x *Exchange) RebuildIndex(ctx context.Context, report func(Progress)) (int, error) {
	return x.services().Catalog.RebuildIndex(ctx, report)
}

// Receive takes an entry that Judge accepted.
func (x *Exchange) Receive(ctx context.Context, from peer.ID, data []byte) {
	x.services().Syncer.Receive(ctx, from, data)
}

// RecoverKeys makes the next key the one that signs, as RotateKeys does, and
// takes entries back.
func (x *Exchange) RecoverKeys(ctx context.Context, req RecoverRequest) (Recovered, error) {
	return x.services().Signer.RecoverKeys(ctx, req)
}

// Referrers lists what refers to a digest under a name, beside what was pushed here.
func (x *Exchange) Referrers(ctx context.Context, req ReferrersRequest) ([]image.Descriptor, error) {
	return x.services().Puller.Referrers(ctx, req)
}

// Released reports whether the ledger here has a release of a reference, whatever
// the verdict on it; it asks nobody.
func (x *Exchange) Released(ctx context.Context, ref string) (bool, error) {
	return x.services().Catalog.IsReleased(ctx, ref)
}

// RemoveAlias forgets a petname.
func (x *Exchange) RemoveAlias(ctx context.Context, name string) error {
	return x.services().Syncer.RemoveAlias(ctx, name)
}

// ResolveTorrent finds the torrent a stream asks for: its info dictionary and
// where its bytes are.
func (x *Exchange) ResolveTorrent(ih metainfo.Infohash) (info []byte, files []metainfo.Source, ok bool) {
	return x.services().Seeder.ResolveTorrent(ih)
}

// NobodyElse takes the user's word that nobody else has the log of restored data.
func (x *Exchange) NobodyElse(ctx context.Context) (AuthorStatus, error) {
	return x.services().Signer.Restoration.NobodyElse(ctx)
}

// RetireAuthor ends this author's log, for good.
func (x *Exchange) RetireAuthor(ctx context.Context) (AuthorStatus, error) {
	return x.services().Signer.RetireAuthor(ctx)
}

// Revoke takes back a tag, whose later releases count again, or for good a
// digest, also one that was endorsed or attested, or what a key signed.
func (x *Exchange) Revoke(ctx context.Context, req RevokeRequest) (Revoked, error) {
	return x.services().Signer.Revoke(ctx, req)
}

// RotateKeys makes the next key the one that signs, and commits to a new next
// one.
func (x *Exchange) RotateKeys(ctx context.Context) (AuthorStatus, error) {
	return x.services().Signer.RotateKeys(ctx)
}

// SetAlias gives an author a name of this user's own.
func (x *Exchange) SetAlias(ctx context.Context, a Alias) error {
	if err := x.services().Approver.CheckAlias(a.Name, ledger.AuthorID(a.Author)); err != nil {
		return err
	}
	return x.services().Syncer.SetAlias(ctx, a)
}

// Sighting tells what witnesses have seen of a release or, where the target is
// the name or the id of an author, of a log.
func (x *Exchange) Sighting(ctx context.Context, text string) (Sighted, error) {
	return x.services().Witnesses.Observe(ctx, text)
}

// StorageFigures are for metrics.
func (x *Exchange) StorageFigures() StorageFigures {
	return x.services().Collector.StorageStats()
}

// TorrentFile is the .torrent file of an image that is seeded.
func (x *Exchange) TorrentFile(ctx context.Context, name string) ([]byte, error) {
	return x.services().Seeder.TorrentFile(ctx, name)
}

// Transfer gives a repository to another author, who has to accept it.
func (x *Exchange) Transfer(ctx context.Context, req TransferRequest) (Said, error) {
	return x.services().Signer.Transfer(ctx, req)
}

// Transfers are the fetches under way, the oldest first.
func (x *Exchange) Transfers() []Transfer {
	return x.services().Transfers.Transfers()
}

// Unpin takes a pin back, or stops following.
func (x *Exchange) Unpin(ctx context.Context, target string) error {
	return x.services().Pinner.Unpin(ctx, target)
}

// UpstreamStats are for metrics.
func (x *Exchange) UpstreamStats() UpstreamStats {
	return x.services().Puller.UpstreamStats()
}

// Vouch speaks for another author until a time, as the last word on it.
func (x *Exchange) Vouch(ctx context.Context, req VouchRequest) (Said, error) {
	return x.services().Signer.Vouch(ctx, req)
}

// WitnessStatus tells what others need to make this node their witness, and what
// it cosigned.
func (x *Exchange) WitnessStatus(ctx context.Context, req CosignedRequest) (WitnessStatus, error) {
	return x.services().Witnesses.WitnessStatus(ctx, req)
}

// Trusted tells whom this user trusts, and whose signatures images need.
func (x *Exchange) Trusted(ctx context.Context) (TrustStatus, error) {
	return x.services().Approver.Trusted(ctx)
}

// TrustText is the file that says so.
func (x *Exchange) TrustText(ctx context.Context) ([]byte, error) {
	return x.services().Approver.PolicyText(ctx)
}

// Trust gives a person keys, beside those that she has.
func (x *Exchange) Trust(ctx context.Context, req TrustRequest) (TrustStatus, error) {
	return x.services().Approver.Trust(ctx, req)
}

// Distrust forgets a person, or some keys of hers.
func (x *Exchange) Distrust(ctx context.Context, name string, keys ...string) (TrustStatus, error) {
	return x.services().Approver.Distrust(ctx, name, keys...)
}

// Require has images need signatures.
func (x *Exchange) Require(ctx context.Context, r TrustRule) (TrustStatus, error) {
	return x.services().Approver.Require(ctx, r)
}

// Unrequire takes the rule for some images away.
func (x *Exchange) Unrequire(ctx context.Context, images string) (TrustStatus, error) {
	return x.services().Approver.Unrequire(ctx, images)
}

// TrustBroken is why the file of people and rules cannot be used, or nil.
func (x *Exchange) TrustBroken() error { return x.services().Approver.PolicyError() }

// Unnamed are the trusted authors who have no name here yet.
func (x *Exchange) Unnamed() []Alias { return x.services().Approver.Unnamed() }

// MeetTrusted begins to read the logs of people who were just named.
func (x *Exchange) MeetTrusted() { x.services().Approver.PrefetchLogs() }
