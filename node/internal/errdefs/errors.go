package errdefs

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// IsForgery reports whether err speaks against what was sent, rather than of
// trouble on this node.
func IsForgery(err error) bool {
	if errors.Is(err, ledger.ErrSuperseded) {
		return false // of who has not heard of it
	}
	for _, e := range []error{
		ledger.ErrBadAuthor, ledger.ErrBadKey, ledger.ErrBadEntry, ledger.ErrBadSignature, ledger.ErrBadCheckpoint,
		ledger.ErrBadProof, ledger.ErrBadRange, ledger.ErrWrongAuthor, ledger.ErrWrongNetwork, ledger.ErrTooLarge,
		ledger.ErrShrunk,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// Sentinels that a person can meet; cmd/dockchain maps each to an exit code and
// a hint.
var (
	// ErrNotFound: nobody here knows it, or nobody reachable has it.
	ErrNotFound = errors.New("not found")
	// ErrTimeout: the time allowed passed without progress.
	ErrTimeout = errors.New("timed out waiting for peers")
	// ErrNotYours: a release under another author's name.
	ErrNotYours = errors.New("you can only sign for your own author")
	// ErrNeedsOthers: more keys than this node's have to sign.
	ErrNeedsOthers = errors.New("others must sign this with their keys too")
	// ErrNotOpen: an image of another registry that not everybody may have.
	ErrNotOpen = errors.New("the image is not public in its registry")
	// ErrUndecided: what a tag of another registry is, is not agreed upon here.
	ErrUndecided = errors.New("cannot tell which image this name means")
	// ErrNotGiven: a repository that its author did not transfer to this one.
	ErrNotGiven = errors.New("its author has not transferred this repository to you")
	// ErrBadRequest: a request that does not parse.
	ErrBadRequest = errors.New("bad request")
	// ErrUnknownHash: a magnet link without a BitTorrent v1 infohash.
	ErrUnknownHash = metainfo.ErrUnknownHash
	// ErrNoAlias: a petname that this node does not know.
	ErrNoAlias = errors.New("unknown author name")
	// ErrAliasTaken: a petname that means something else on this node.
	ErrAliasTaken = errors.New("the name is already taken")
	// ErrNotMember: a node or a log does not belong to a private network.
	ErrNotMember = errors.New("not a member")
	// ErrReadOnlyMember: a member who may only read was about to sign.
	ErrReadOnlyMember = errors.New("nobody would take in what this node signs")
	// ErrNoQuestions: a repository or a thread takes no text of this author now.
	ErrNoQuestions = errors.New("your text is not taken")
	// ErrSealed: this author has no key for it.
	ErrSealed = errors.New("it is sealed")
	// ErrNoReaderKey: somebody has none, or has lost it.
	ErrNoReaderKey = errors.New("a reader's key is missing")
	// ErrNotFounder: only the founder's author changes the list of members.
	ErrNotFounder = errors.New("only the founder can invite and remove")
	// ErrNoMember and ErrMemberExists are about the name of a member, ErrNoNetwork and ErrNetworkTaken that of a network.
	ErrNoMember     = errors.New("no such member")
	ErrMemberExists = errors.New("the member's name is taken")
	ErrNoNetwork    = errors.New("no such network")
	ErrNetworkTaken = errors.New("the network's name is taken here")
	// ErrBadInvitation: a text has no whole invitation.
	ErrBadInvitation = errors.New("the invitation cannot be read")
	// ErrFromPrivate: an image has a layer that is known only from a private network.
	ErrFromPrivate = errors.New("it would leave a private network")
	// ErrUnproven: a name that an author and its host do not both give.
	ErrUnproven = errors.New("the name means no author")
	// ErrChangedHands: its host names another author than before.
	ErrChangedHands = errors.New("the name has changed hands")
	// ErrNoEngine: the Docker Engine is needed and does not answer.
	ErrNoEngine = errors.New("cannot reach the Docker Engine")
	// ErrEngineDenied: there is a Docker Engine, and this user may not use it.
	ErrEngineDenied = fmt.Errorf("%w: this user has no permission to use it", ErrNoEngine)
	// ErrNameTaken: the Docker Engine has another image of that name.
	ErrNameTaken = errors.New("another image in Docker has this name, and loading would replace it")
	// ErrNotLoaded: the Docker Engine did not take an image, or could not.
	ErrNotLoaded = errors.New("the Docker Engine did not load the image")
	// ErrElsewhere: layers that only their maker gives out.
	ErrElsewhere = errors.New("the image has layers that only its vendor distributes")
	// ErrSiteSecret: nodes off the local network know each other by a secret.
	ErrSiteSecret = errors.New("the site needs a secret")
	// ErrOffline: the road needs the network and this is an offline opening of
	// the data directory.
	ErrOffline = errors.New("the node is not running")
	// ErrRejected: the verdict was against the content. RejectedError has it.
	ErrRejected = errors.New("verification failed")
	// ErrBehind: others have seen more of this author's log than is here.
	ErrBehind = errors.New("other nodes have more of your log than this one")
	// ErrRestored: the keys come from a backup, and it is not known how long the log is.
	ErrRestored = errors.New("after a restore, nothing can be signed until other nodes confirm how long your log is")
	// ErrDiverged: others have seen another history of this author than the one
	// here.
	ErrDiverged = errors.New("other nodes have a different history of your log")
	// ErrCopied: another node runs with the keys of this one.
	ErrCopied = errors.New("another node signs with your keys: it runs with a copy of this data directory")
	// ErrReplaced: that node changed the keys, and goes on without this one.
	ErrReplaced = errors.New("another node changed the keys of your author: it runs with a copy of this data directory")
	// ErrOwnFrozen: this author's log is frozen, and a change of keys thaws it.
	ErrOwnFrozen = fmt.Errorf("your keys signed two histories of your log: %w", ledger.ErrFrozen)
	// ErrNoPolicy: what is asked needs a policy of witnesses.
	ErrNoPolicy = errors.New("this node has no witness policy")
	// ErrUnwitnessed: the policy wants a quorum of witnesses, and none answers.
	ErrUnwitnessed = errors.New("no witness in your policy confirms how long your log is")
	// ErrOverQuota: a limit of this node keeps it out. OverQuotaError says which.
	ErrOverQuota = errors.New("over quota")
	// ErrStorageQuota: what is kept here leaves no room for more. A blobs.QuotaError
	// says how much.
	ErrStorageQuota = blobs.ErrQuota
	// ErrKeysAsked: a backup has private keys, and is not given to everybody who may use
	// the node.
	ErrKeysAsked = errors.New("a backup contains the node's keys, so only root and the user that runs the node can make one")
	// ErrNotYourNode: others may use the node, and only root and its user stop it.
	ErrNotYourNode = errors.New("only root and the user that runs the node can stop it")
	// ErrPaused: the user, or the schedule, stopped all traffic with peers.
	ErrPaused = errors.New("traffic with peers is paused")
	// ErrManyFetches: as many images as there may be are on the list of fetches.
	ErrManyFetches = errors.New("the list of fetches is full")
	// ErrDamaged: the disk does not give back what was written to it.
	ErrDamaged = errors.New("part of it is damaged on the disk")
	// ErrKept: an image is to be removed that the user published, shares or pinned.
	ErrKept = errors.New("this image is more than a copy that you fetched")
	// ErrInUse: an image is to be removed that is on its way here, or to a client.
	ErrInUse = errors.New("this image is in use")
	// ErrNoSpace: the disk is full.
	ErrNoSpace = errors.New("no space left on the disk")
)

// Of asking a node.
var (
	// ErrNotRunning: nothing listens on the node's socket or address.
	ErrNotRunning = errors.New("no node is running")
	// ErrUnauthorized: the request carried no token, or a wrong one.
	ErrUnauthorized = errors.New("the API token is missing or wrong")
	// ErrRefused: a guard turned the request away (Host or Origin).
	ErrRefused = errors.New("the request was refused")
	// ErrTooLarge: the body was over 1 MiB.
	ErrTooLarge = errors.New("the request is too large")
	// ErrBroken: the node went away in the middle of its answer.
	ErrBroken = errors.New("the node stopped before it had finished")
)

// RejectedError carries the verdict that refused an image.
type RejectedError struct {
	Ref     string
	Verdict ledger.Verdict
}

// IsSuperseded tells whether an image was refused for nothing but that its author released the
// tag again while it was on its way: then the new one is to be had.
func IsSuperseded(err error) bool {
	var e *RejectedError
	if !errors.As(err, &e) {
		return false
	}
	for _, r := range e.Verdict.Reasons {
		if !r.OK && r.Rule != ledger.RuleLatest {
			return false
		}
	}
	return true
}

// MaxSupersededRetries is how often a pull or fetch begins anew for that.
const MaxSupersededRetries = 5

func (e *RejectedError) Error() string {
	var bad []string
	for _, r := range e.Verdict.Reasons {
		if !r.OK {
			bad = append(bad, r.Text)
		}
	}
	return "verification failed: " + strings.Join(bad, "; ")
}

func (e *RejectedError) Unwrap() error { return ErrRejected }

// IsNotFound reports whether err says that something is simply not there, in any of
// the domains.
func IsNotFound(err error) bool {
	return errors.Is(err, ErrNotFound) || errors.Is(err, store.ErrNotFound) ||
		errors.Is(err, blobs.ErrNotFound) || errors.Is(err, ledger.ErrUnknownAuthor) ||
		errors.Is(err, index.ErrNotFound)
}

// IsNoRelease tells whether a name that is no release's may still be that of another image.
func IsNoRelease(err error) bool {
	return IsNotFound(err) || errors.Is(err, ErrNoAlias) || errors.Is(err, ErrBadRequest)
}

// WrapNotFound says of what the ledger does not have that it was not found.
func WrapNotFound(err error) error {
	if errors.Is(err, ledger.ErrUnknownAuthor) || errors.Is(err, ledger.ErrNotFound) {
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	return err
}

// DamageError tells of an image that was here whole that its bytes are not what they were.
func DamageError(err error) error {
	if errors.Is(err, transport.ErrCorrupt) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// SpaceError names a full disk by our sentinel.
func SpaceError(err error) error {
	if err != nil && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, blobs.ErrNoSpace)) {
		return fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	return err
}

var (
	// ErrUpstream: a third-party registry cannot be asked, and gave no answer before
	// that would do.
	ErrUpstream = errors.New("cannot get it from its registry")
	// ErrUpstreamDenied: it does not give the image to who asks.
	ErrUpstreamDenied = errors.New("not allowed to get it from its registry")
	// ErrUpstreamLimited: it was asked too often.
	ErrUpstreamLimited = errors.New("too many requests to its registry")
)
