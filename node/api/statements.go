package api

import (
	"context"
	"encoding/json"
	"time"
)

// Said is an entry that was added to this author's log, or a proposal for one.
//
// See [Client.Endorse] and [Client.Attest].
type Said struct {
	Type     string `json:"type"` // entry type
	What     string `json:"what"` // one-line summary
	Author   string `json:"author"`
	Entry    uint64 `json:"entry"`
	Existed  bool   `json:"existed,omitempty"`  // nothing was added, because the log already had an equivalent entry
	Proposal string `json:"proposal,omitempty"` // the proposed entry for other key holders to sign, if none was added
	Image    string `json:"image,omitempty"`    // the endorsed image, as REPOSITORY@DIGEST
	Text     string `json:"text,omitempty"`     // the text to sign with an OpenPGP key, if requested
}

// Way are the options common to all signing requests.
type Way struct {
	Propose bool `json:"propose,omitempty"` // makes a proposal for others to sign, and adds nothing to the log
	// Keeper is the address of the node that must store the entry first, or "none". The default is the node's setting.
	Keeper string `json:"keeper,omitempty"`
}

// AttestRequest asks to attach a signed statement to an image, as an in-toto predicate.
//
// See [Client.Attest]. Most callers set Target (the image), PredicateType and Predicate (a JSON object).
type AttestRequest struct {
	Target        string `json:"target"` // the image: a name, a magnet link or a digest
	PredicateType string `json:"predicate_type,omitempty"`
	// Predicate is a JSON object. It can also be an in-toto statement about this image, which has its own type: plain,
	// in a DSSE envelope, in a Sigstore bundle, or in an array of these. With Content, the statement is only checked.
	Predicate json.RawMessage  `json:"predicate,omitempty"`
	Content   *AttestedContent `json:"content,omitempty"` // where the predicate is, instead of Predicate
	Way
}

// EndorseRequest is a request to sign an approval of an image.
//
// See [Client.Endorse]. Set Target to the image, and optionally Role and Comment.
type EndorseRequest struct {
	// Target is a reference, a magnet link or a digest, a name in another registry, or the name under
	// which the image was pushed here.
	Target  string `json:"target"`
	Role    string `json:"role,omitempty"`    // the role in which somebody approves it
	Comment string `json:"comment,omitempty"` // the approver's comment, on one line
	Ask     bool   `json:"ask,omitempty"`     // only return the text to sign with an OpenPGP key
	// OpenPGP is the approver's detached signature, in base64, of the text that Ask returns.
	OpenPGP string `json:"openpgp,omitempty"`
	// Digest is the digest that Target must still resolve to, if set.
	Digest string `json:"digest,omitempty"`
	Way
}

// AuthorStatus describes an author's signing keys, log and quota, according to this node's copy of the log.
//
// See [Client.Author].
type AuthorStatus struct {
	Author string   `json:"author"`
	Names  []Name   `json:"names,omitempty"` // the author's verified domains and accounts
	Keys   []string `json:"keys"`            // fingerprints of the author's signing keys
	// VerifierKeys are the signing keys as C2SP vkeys, with which other tools can verify the log's checkpoints.
	VerifierKeys  []string `json:"verifier_keys"`
	Threshold     int      `json:"threshold"`
	Next          []string `json:"next"` // fingerprints of the next keys; none: the keys can never change
	NextThreshold int      `json:"next_threshold"`
	Size          uint64   `json:"size"`    // number of entries in the log
	Work          int      `json:"work"`    // difficulty of the log's proof of work, in bits
	Vouches       int      `json:"vouches"` // number of trusted authors who vouch for it
	Room          int64    `json:"room"`    // the log's quota on this node in bytes; 0 if unlimited
	Used          int64    `json:"used"`    // size of the log on this node in bytes
	Retired       bool     `json:"retired"`
	Frozen        string   `json:"frozen,omitempty"`
	Thaws         bool     `json:"thaws,omitempty"` // dockchain author recover can unfreeze the log
	CanSign       bool     `json:"can_sign"`        // the key is on this node

	// QuotaWarning says that your own log is close to the quota that other nodes give it.
	QuotaWarning string `json:"quota_warning,omitempty"`
	// KeyWarning says that your own log allows few more changes of keys.
	KeyWarning string `json:"key_warning,omitempty"`

	RevokedKeys []RevokedKey `json:"revoked_keys,omitempty"`
	Vouchers    []Voucher    `json:"vouchers,omitempty"`    // authors who vouch for this one
	VouchesFor  []Voucher    `json:"vouches_for,omitempty"` // authors for whom this one vouches
}

// RevokedKey is a revoked signing key of an author. Its signatures are valid only up to a given entry of the author's
// log.
type RevokedKey struct {
	Key       string `json:"key"`        // fingerprint of the revoked key
	Entry     uint64 `json:"entry"`      // the entry that revokes it
	LastValid uint64 `json:"last_valid"` // the last entry for which the key is valid
}

// KeyChange requests a proposal to change an author's keys. The new key set consists of this node's next key and the
// keys of Holders.
//
// See [Client.ProposeKeys]. Set Holders to the other key holders, and Threshold to the number of keys that must sign.
type KeyChange struct {
	Threshold int      `json:"threshold"`           // how many of the keys must sign
	Holders   []string `json:"holders,omitempty"`   // the other key holders, each an encoded ledger.Holder
	VoidFrom  uint64   `json:"void_from,omitempty"` // revokes entries from this one on; 0: none
	// WithoutMissing abandons entries that other nodes have seen but that no peer serves. It needs VoidFrom.
	WithoutMissing bool `json:"without_missing,omitempty"`
}

// RecoverRequest is a request to replace the author's keys after the signing key was stolen or the author's log has
// forked.
//
// See [Client.RecoverKeys]. Set VoidFrom to the first log entry to revoke. Set DryRun to only list the affected
// entries.
type RecoverRequest struct {
	// VoidFrom is the first entry to revoke. If nil, a frozen log is revoked from the point where it forked;
	// otherwise, with WithoutMissing or Alone, nothing is revoked. A dry run accepts any number beyond the log's end.
	VoidFrom *uint64 `json:"void_from,omitempty"`
	// WithoutMissing abandons entries that other nodes have seen but that no peer serves.
	WithoutMissing bool `json:"without_missing,omitempty"`
	// Alone also gives this node a new peer id, which no copy of its data directory has.
	Alone bool `json:"alone,omitempty"`
	// SignAgain selects, by log index, which revocations, member removals and similar entries the new key signs again
	// after the recovery invalidates them. If omitted, all are signed again.
	SignAgain *[]uint64 `json:"sign_again,omitempty"`
	// DryRun only lists the entries, and leaves the keys as they are.
	DryRun bool `json:"dry_run,omitempty"`
}

// Recovered is the result of a key recovery: the author's new keys, and the log entries that are no longer valid.
//
// See [Client.RecoverKeys].
type Recovered struct {
	AuthorStatus
	VoidFrom uint64     `json:"void_from"`
	Dropped  []LogEntry `json:"dropped"` // entries that no longer count, the first 1,000 of them
	// Protective lists the log entries invalidated by the recovery that had withdrawn trust or access, such as
	// revocations and removals of members. Those of another history have an index beyond the end of the log.
	Protective []LogEntry `json:"protective,omitempty"`
	// SignedAgain are the indexes of the voided entries that the new key has signed again.
	SignedAgain []uint64 `json:"signed_again,omitempty"`
	// MovedBack lists the tags that had another image in a voided entry or in another history.
	MovedBack []MovedTag `json:"moved_back,omitempty"`
}

// MovedTag is a tag that a recovery gives back to an earlier image.
type MovedTag struct {
	Ref  string `json:"ref"`  // me/REPO:TAG
	From string `json:"from"` // the digest that it loses
	To   string `json:"to"`   // the digest that it has after the recovery
	// OtherHistory is set if the lost release is not in this node's log.
	OtherHistory bool `json:"other_history,omitempty"`
	Local        bool `json:"local,omitempty"` // the image that the tag loses is on this node
	// WasRevoked is set if the release that the tag returns to is revoked. The recovery does not make it valid.
	WasRevoked bool `json:"was_revoked,omitempty"`
}

// RevokeRequest asks to revoke a release or a key of this author.
//
// See [Client.Revoke]. Set either Target to the release or Key to the key's fingerprint, and give a Reason.
type RevokeRequest struct {
	Target string `json:"target,omitempty"` // the release to revoke: a digest, me/REPO:TAG, or a name with the digest
	// Key is the fingerprint of a key of this author, or at least its first 8 digits, instead of
	// Target.
	Key       string `json:"key,omitempty"`
	Reason    string `json:"reason,omitempty"`
	LastValid uint64 `json:"last_valid,omitempty"` // the last entry of the log that is still valid
	// DryRun signs nothing, and only lists the tags that end with a digest.
	DryRun bool `json:"dry_run,omitempty"`
	Way
}

// Revoked is the result of a revocation.
//
// See [Client.Revoke].
type Revoked struct {
	What    string `json:"what"` // what was revoked: a digest, REPO:TAG, or "key" and a fingerprint
	Author  string `json:"author"`
	Entry   uint64 `json:"entry"`             // index of the revocation in the log
	Existed bool   `json:"existed,omitempty"` // the log already had this revocation
	// Proposal is the revocation for the other key holders to sign, if a proposal was requested.
	Proposal string `json:"proposal,omitempty"`
	// ValidDigest is the image of a revoked tag, if other releases of its author keep it valid.
	ValidDigest string `json:"valid_digest,omitempty"`
	// ValidTags lists that author's tags that still point to the image, separated by commas.
	ValidTags string `json:"valid_tags,omitempty"`
	// Ended is the newest image of a revoked tag that can no longer be pulled by digest, as NAME@DIGEST.
	Ended string `json:"ended,omitempty"`
	// EndingTags lists, in a dry run, the valid tags that point to the digest, separated by commas.
	EndingTags string `json:"ending_tags,omitempty"`
}

// TransferRequest asks to give a repository of this author to another one.
//
// See [Client.Transfer]. Set Name to the repository, as me/REPO, and To to the new owner.
type TransferRequest struct {
	Name string `json:"name"` // the repository to transfer, as me/REPO
	To   string `json:"to"`   // the new owner's alias or author id
	Way
}

// AcceptRequest asks to accept a repository that another author has transferred to you.
//
// See [Client.AcceptRepository]. Set Name to the repository, as AUTHOR/REPO.
type AcceptRequest struct {
	Name string `json:"name"` // the repository to accept, as AUTHOR/REPO
	Way
}

// VouchRequest asks to vouch for another author, which raises that author's log quota on nodes that trust you.
//
// See [Client.Vouch]. Set Author, and Until to the time when the vouch expires.
type VouchRequest struct {
	Author string    `json:"author"` // alias or id of the author to vouch for
	Until  time.Time `json:"until"`  // when the vouch expires; a time in the past ends an earlier vouch
	Way
}

// Endorse signs an endorsement of an image.
func (c *Client) Endorse(ctx context.Context, req EndorseRequest) (Said, error) {
	return call(ctx, c, RouteEndorse, req)
}

// Attest signs an in-toto attestation about an image.
func (c *Client) Attest(ctx context.Context, req AttestRequest) (Said, error) {
	return call(ctx, c, RouteAttest, req)
}

// Vouch signs a log entry in favor of another author. Nodes that trust this node's author then accept more of that
// other author's log.
func (c *Client) Vouch(ctx context.Context, req VouchRequest) (Said, error) {
	return call(ctx, c, RouteVouch, req)
}

// Transfer gives a repository to another author.
func (c *Client) Transfer(ctx context.Context, req TransferRequest) (Said, error) {
	return call(ctx, c, RouteTransfer, req)
}

// AcceptRepository accepts a repository transfer from another author.
func (c *Client) AcceptRepository(ctx context.Context, req AcceptRequest) (Said, error) {
	return call(ctx, c, RouteAcceptRepository, req)
}

// ProposeKeys drafts a log entry that changes the keys of the node's author, for the key holders to sign.
func (c *Client) ProposeKeys(ctx context.Context, req KeyChange) (Said, error) {
	return call(ctx, c, RouteProposeKeys, req)
}

// AppendProposal appends a proposed entry that has enough signatures to the log of the node's author.
func (c *Client) AppendProposal(ctx context.Context, proposal string) (Said, error) {
	return call(ctx, c, RouteAppendProposal, AppendParams{KeeperParams{Keeper: c.keeper}, AppendRequestBody{proposal}})
}
