package api

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
)

// IsForgery reports whether err means that a peer sent invalid log data, rather than that something failed locally.
func IsForgery(err error) bool {
	if errors.Is(err, ledger.ErrSuperseded) {
		return false // the sender may just be out of date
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

// Errors that users can see. [Problems] maps each to an exit code and a hint.
var (
	// ErrNotFound means that the item is unknown locally, or that no reachable peer has it.
	ErrNotFound = errors.New("not found")
	// ErrTimeout means that an operation made no progress within its timeout.
	ErrTimeout = errors.New("timed out waiting for peers")
	// ErrDownloading means that no peer sends a piece of a mounted layer, but the whole layer is on its way.
	ErrDownloading = errors.New("the layer is still downloading")
	// ErrNotYours means that the user tried to sign under another author's name.
	ErrNotYours = errors.New("you can only sign for your own author")
	// ErrNeedsOthers means that an entry of a multisig author needs the signatures of other key holders.
	ErrNeedsOthers = errors.New("others must sign this with their keys too")
	// ErrNotOpen means that an upstream image is not publicly accessible.
	ErrNotOpen = errors.New("the image is not public in its registry")
	// ErrUndecided means that the authors who share an upstream tag disagree about its digest.
	ErrUndecided = errors.New("cannot tell which image this name means")
	// ErrNotGiven means that the user tried to accept the transfer of a repository that its owner has not offered
	// them.
	ErrNotGiven = errors.New("its author has not transferred this repository to you")
	// ErrBadRequest means that a request is malformed or invalid.
	ErrBadRequest = errors.New("bad request")
	// ErrNoAlias means that an author's name is not a known local alias.
	ErrNoAlias = errors.New("unknown author name")
	// ErrAliasTaken means that the name for a new alias is already in use on this node.
	ErrAliasTaken = errors.New("the name is already taken")
	// ErrNotMember means that a node or author is not a member of the private network.
	ErrNotMember = errors.New("not a member")
	// ErrReadOnlyMember means that a read-only member of a private network tried to sign a log entry.
	ErrReadOnlyMember = errors.New("other members would not accept this node's signatures")
	// ErrNoQuestions means that a repository or discussion thread does not accept this author's posts now.
	ErrNoQuestions = errors.New("your post was not accepted")
	// ErrSealed means that a document is encrypted and this author has no key for it.
	ErrSealed = errors.New("it is sealed")
	// ErrNoReaderKey means that a reader of an encrypted document has no encryption key, or has lost it.
	ErrNoReaderKey = errors.New("a reader's key is missing")
	// ErrNotFounder means that someone other than a private network's founder tried to change its member list.
	ErrNotFounder = errors.New("only the founder can invite and remove")
	// ErrNoMember and ErrMemberExists mean that a member's name is unknown or already in use. ErrNoNetwork and
	// ErrNetworkTaken mean the same for a network's name.
	ErrNoMember     = errors.New("no such member")
	ErrMemberExists = errors.New("the member's name is taken")
	ErrNoNetwork    = errors.New("no such network")
	ErrNetworkTaken = errors.New("the network's name is taken here")
	// ErrBadInvitation means that a text contains no complete, valid invitation.
	ErrBadInvitation = errors.New("the invitation cannot be read")
	// ErrFromPrivate means that an image to publish has a layer known only from another, private network.
	ErrFromPrivate = errors.New("it would leave a private network")
	// ErrUnchecked means that a failed request keeps the node from knowing whose name an image has, or whether it is revoked.
	ErrUnchecked = errors.New("cannot find out")
	// ErrUnproven means that a name, such as a domain, is not confirmed by both an author's log and the name's host.
	ErrUnproven = errors.New("the name does not belong to a verified author")
	// ErrChangedHands means that a claimed name, such as a domain, now points to a different author.
	ErrChangedHands = errors.New("the name has changed hands")
	// ErrNoEngine means that the Docker Engine is needed but does not respond.
	ErrNoEngine = errors.New("cannot reach the Docker Engine")
	// ErrEngineDenied means that this user lacks permission to use the Docker Engine.
	ErrEngineDenied = fmt.Errorf("%w: this user has no permission to use it", ErrNoEngine)
	// ErrNameTaken means that the Docker Engine already uses the name for an unrelated image.
	ErrNameTaken = errors.New("another image in Docker has this name, and loading would replace it")
	// ErrNotLoaded means that the Docker Engine rejected an image or failed to load it.
	ErrNotLoaded = errors.New("the Docker Engine did not load the image")
	// ErrElsewhere means that an image needs non-distributable layers, which only its vendor serves.
	ErrElsewhere = errors.New("the image has layers that only its vendor distributes")
	// ErrSiteSecret means that a site, a group of nodes that share a cache, lacks the secret that authenticates its
	// members outside the LAN.
	ErrSiteSecret = errors.New("the site needs a secret")
	// ErrOffline means that an operation needs the network, but the data directory was opened without a running node.
	ErrOffline = errors.New("the node is not running")
	// ErrRejected means that an image failed verification. [RejectedError] has the reasons.
	ErrRejected = errors.New("verification failed")
	// ErrBehind means that other nodes have entries of this author's log that the local copy lacks.
	ErrBehind = errors.New("other nodes have more of your log than this one")
	// ErrRestored means that the author was restored from a backup, and the current size of its log is not yet known.
	ErrRestored = errors.New("after a restore, nothing can be signed until other nodes confirm how long your log is")
	// ErrDiverged means that other nodes have a version of this author's log that conflicts with the local one.
	ErrDiverged = errors.New("other nodes have a different history of your log")
	// ErrCopied means that another node is running with this node's author keys.
	ErrCopied = errors.New("another node signs with your keys: it runs with a copy of this data directory")
	// ErrReplaced means that another node has rotated the author's keys, so this node can no longer sign.
	ErrReplaced = errors.New("another node changed the keys of your author")
	// ErrOwnFrozen means that this author's log is frozen because it forked. Changing the keys unfreezes it.
	ErrOwnFrozen = fmt.Errorf("your keys signed two histories of your log: %w", ledger.ErrFrozen)
	// ErrNoPolicy means that the request needs a witness policy, which lists the servers that must cosign author logs,
	// and none is configured.
	ErrNoPolicy = errors.New("this node has no witness policy")
	// ErrUnwitnessed means that the policy requires a quorum of witnesses, but none responds.
	ErrUnwitnessed = errors.New("no witness in your policy confirms how long your log is")
	// ErrOverQuota means that another author's data exceeds a quota of this node. The message names the quota.
	ErrOverQuota = errors.New("over quota")
	// ErrKeysAsked means that an API client may not make a backup, because backups contain private keys.
	ErrKeysAsked = errors.New("a backup contains the node's keys, so only root and the user that runs the node can make one")
	// ErrNotYourNode means that someone other than root or the node's user tried to stop the node.
	ErrNotYourNode = errors.New("only root and the user that runs the node can stop it")
	// ErrPaused means that the user or the bandwidth schedule has paused traffic with peers.
	ErrPaused = errors.New("traffic with peers is paused")
	// ErrManyFetches means that the queue of background fetches is full.
	ErrManyFetches = errors.New("the list of fetches is full")
	// ErrDamaged means that stored content is corrupt.
	ErrDamaged = errors.New("part of it is damaged on the disk")
	// ErrKept means that removing an image needs confirmation, because the user published, shared or pinned it.
	ErrKept = errors.New("this image is more than a copy that you fetched")
	// ErrInUse means that an image cannot be removed, because it is being downloaded or pulled.
	ErrInUse = errors.New("this image is in use")
	// ErrNoSpace means that the disk is full.
	ErrNoSpace = errors.New("no space left on the disk")
)

// Errors from calling a node's API.
var (
	// ErrNotRunning means that nothing listens on the node's socket or address.
	ErrNotRunning = errors.New("no node is running")
	// ErrUnauthorized means that the request had no API token, or a wrong one.
	ErrUnauthorized = errors.New("the API token is missing or wrong")
	// ErrRefused means that the request was rejected for its Host or Origin header.
	ErrRefused = errors.New("the request was refused")
	// ErrTooLarge means that the request body exceeds 1 MiB.
	ErrTooLarge = errors.New("the request is too large")
	// ErrBroken means that the connection to the node ended in the middle of a response.
	ErrBroken = errors.New("the node stopped before it had finished")
)

// RejectedError carries the verdict that refused an image.
type RejectedError struct {
	Ref     string
	Verdict ledger.Verdict
}

// IsSuperseded reports whether err rejects an image only because its tag was released again during the download. The
// caller should retry to get the new release.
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

// MaxSupersededRetries is how often a pull or fetch restarts because a newer release has replaced its tag.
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

// IsNotFound reports whether err is a not-found error of the API, the stores, the ledger or the search index.
func IsNotFound(err error) bool {
	return errors.Is(err, ErrNotFound) || errors.Is(err, sentinel.ErrNoRecord) ||
		errors.Is(err, ErrNoBlob) || errors.Is(err, ledger.ErrUnknownAuthor) ||
		errors.Is(err, sentinel.ErrNotIndexed)
}

// IsNoRelease reports whether err means that an image name matches no release in an author's log. The name may still
// refer to an image in Docker or in an upstream registry.
func IsNoRelease(err error) bool {
	return IsNotFound(err) || errors.Is(err, ErrNoAlias) || errors.Is(err, ErrBadRequest)
}

// WrapNotFound wraps the ledger's not-found errors in ErrNotFound, and returns other errors unchanged.
func WrapNotFound(err error) error {
	if errors.Is(err, ledger.ErrUnknownAuthor) || errors.Is(err, ledger.ErrNotFound) {
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	return err
}

// DamageError wraps a corruption error from reading a stored image in ErrDamaged, and returns other errors unchanged.
func DamageError(err error) error {
	if errors.Is(err, ErrCorruptFile) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}

// IsFull reports whether err means that the disk or the storage quota is used up.
func IsFull(err error) bool {
	return errors.Is(SpaceError(err), ErrNoSpace) || errors.Is(err, ErrStorageQuota)
}

// SpaceError wraps a disk-full error in ErrNoSpace, and returns other errors unchanged.
func SpaceError(err error) error {
	if err != nil && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) ||
		errors.Is(err, ErrDiskFull)) {
		return fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	return err
}

// RuleAllowed names the check that an image is not on the user's blocklist. An image's verification result lists this
// check only if it fails.
const RuleAllowed = "allowed"

// BlockedReason returns the item of an image's verification result that says that the user has blocked it. name is
// what the user blocked, as they wrote it, and reason is their explanation.
func BlockedReason(name, reason string) ledger.Reason {
	return ledger.Reason{
		Rule: RuleAllowed,
		Text: fmt.Sprintf("The owner of this node has blocked %s: %s", name, reason),
	}
}

// MaxSummary limits the bytes of an error message that is saved or sent to a peer.
const MaxSummary = 1000

// Summarize returns the message of err, truncated to MaxSummary, and its API code.
func Summarize(err error) (message, code string) {
	code = "internal"
	if p, ok := Lookup(err); ok && p.Code != "" {
		code = p.Code
	}
	message = err.Error()
	return strings.ToValidUTF8(message[:min(len(message), MaxSummary)], ""), code
}
