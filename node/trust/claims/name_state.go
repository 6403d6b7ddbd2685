package claims

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/nameproof"
	"github.com/dockchains/dockchain/node/author/registrykeeper"
)

// record is the persistent state of a claimed name.
type record struct {
	// Owner is the author that the name is pinned to: the first who proved it. Only the user can change it.
	Owner ledger.AuthorID `json:"means,omitempty"`
	// HostAuthor is the author listed in the name's last fetched ownership proof. For a registry namespace the proof
	// is an image, and Digest is its digest.
	HostAuthor ledger.AuthorID `json:"says,omitempty"`
	Digest     digest.Digest   `json:"digest,omitempty"`
	Registry   bool            `json:"registry,omitempty"` // the domain runs a registry
	Since      time.Time       `json:"since,omitzero"`     // when the ownership proof first listed HostAuthor
	Answered   time.Time       `json:"answered,omitzero"`
	Checked    time.Time       `json:"asked,omitzero"`
	Outcome    outcome         `json:"outcome,omitempty"`  // of the last check
	Problem    string          `json:"problem,omitempty"`  // why the last check found no author
	Failures   int             `json:"failures,omitempty"` // checks in a row that confirmed no claim
	// Used is set once this node has resolved an image name through the domain. From then on, only the user can make
	// the domain mean a registry.
	Used bool `json:"used,omitempty"`
	// Declined is a new owner whom the user has chosen not to accept.
	Declined ledger.AuthorID `json:"declined,omitempty"`
	// IsNode means that a node serves the author's images at the domain. Her repositories may also have one of Prefixes
	// there. None is ever dropped, or the host could turn her names into its own.
	IsNode   bool     `json:"node,omitempty"`
	Prefixes []string `json:"prefixes,omitempty"`
	// Confines is the owner, if this node has learnt the name from the host's header, until the user fetches from her.
	Confines ledger.AuthorID `json:"confines,omitempty"`
	// Contact is the state of the first contact with a host that has named an author, while the name has no owner.
	Contact contactState `json:"contact,omitempty"`
	// Log is what the node has seen of its owner's log at a namespace that is her keeper.
	Log registrykeeper.Contact `json:"log,omitzero"`
}

// nameState is the in-memory state of a name that is or was claimed.
type nameState struct {
	record
	text      string
	claimants map[ledger.AuthorID]bool
	due       time.Time
	// isFromHeader means that the host has named an author in a header, and the name has had no owner since.
	isFromHeader bool
}

// isConfirmed reports whether the author listed in the name's ownership proof also claims the name in their log.
func (n *nameState) isConfirmed() bool { return n.claimants[n.HostAuthor] }

// ownerChanged reports whether the name's ownership proof now lists an author other than the recorded owner.
func (n *nameState) ownerChanged() bool {
	return n.Owner != "" && n.HostAuthor != "" && n.HostAuthor != n.Owner
}

// isValid reports whether the name's ownership proof has confirmed its recorded owner within the last confirmationTTL.
func (n *nameState) isValid(now time.Time) bool {
	return n.isConfirmed() && n.HostAuthor == n.Owner && now.Sub(n.Answered) < confirmationTTL
}

// meansRegistry reports whether image names that begin with the domain refer to the registry that it runs.
func (n *nameState) meansRegistry() bool { return n.Registry && !n.Used }

// hidesRegistry reports whether the domain stands for an author although it has begun to run a registry.
func (n *nameState) hidesRegistry() bool { return n.Registry && n.Used }

// namesImages reports whether the name can stand for an author in image references, as in example.com/app. It must be
// a domain that has served an ownership proof, and does not mean a registry.
func (n *nameState) namesImages() bool {
	return nameproof.KindOf(n.text) == nameproof.Domain && !n.meansRegistry() && !n.Since.IsZero()
}

// addClaimant records that author claims the name.
func (n *nameState) addClaimant(author ledger.AuthorID, now time.Time) {
	n.claimants[author] = true
	if n.HostAuthor == "" && n.Digest != "" && n.Digest == nameproof.NewImage(author).Digest() {
		n.HostAuthor, n.Since, n.Problem = author, now, ""
	}
	if n.HostAuthor == author {
		n.assignOwner()
	}
}

// setOwner pins the name to author, and drops what was known of it under another owner or none.
func (n *nameState) setOwner(author ledger.AuthorID) {
	if n.Owner != author {
		n.Owner, n.Contact, n.Log = author, "", registrykeeper.Contact{}
	}
}

// assignOwner gives a name that has no owner yet to the author in its ownership proof, if that author claims it.
func (n *nameState) assignOwner() {
	if n.Owner == "" && n.isConfirmed() {
		n.setOwner(n.HostAuthor)
		if n.isFromHeader {
			n.Confines, n.isFromHeader = cmp.Or(n.Confines, n.Owner), false
		}
	}
}

// applyResult records a, the outcome of fetching the name's ownership proof.
func (n *nameState) applyResult(a checkResult, now time.Time) {
	n.Checked, n.Problem, n.Outcome = now, a.problem, a.outcome()
	if n.Contact == contactDoubted && n.Outcome != failed {
		n.Contact = ""
	}
	if !a.unreachable {
		if a.digest != "" {
			a.author = n.claimantByDigest(a.digest)
		}
		if a.author != "" {
			n.Registry, n.Problem = a.registry, ""
			n.IsNode = n.IsNode || a.isNode
			n.addPrefixes(a.prefixes)
		}
		if a.author != "" && a.author != n.HostAuthor {
			n.Since = now
		}
		n.HostAuthor, n.Digest, n.Answered = a.author, a.digest, now
		n.assignOwner()
	}
	if n.Failures++; !a.unreachable && n.isConfirmed() {
		n.Failures = 0
	}
}

// maxPrefixes and maxPrefixLen limit what a host can store in the record of its name.
const maxPrefixes, maxPrefixLen = 16, 64

func (n *nameState) addPrefixes(all []string) {
	for _, p := range all {
		if len(n.Prefixes) < maxPrefixes && len(p) <= maxPrefixLen && !slices.Contains(n.Prefixes, p) {
			n.Prefixes = append(slices.Clip(n.Prefixes), p)
		}
	}
}

func (n *nameState) claimantByDigest(d digest.Digest) ledger.AuthorID {
	if d == n.Digest && n.HostAuthor != "" {
		return n.HostAuthor
	}
	for author := range n.claimants {
		if nameproof.NewImage(author).Digest() == d {
			return author
		}
	}
	return ""
}

// schedule sets the time of the name's next ownership check. A failed check is retried after an hour and then with
// backoff, because authors claim a name before they publish its proof. If isOwn is set, this node's author claims the
// name, and retries start after a minute.
func (n *nameState) schedule(now time.Time, isOwn bool) {
	pause, spread := recheckInterval-firstCheckWindow, firstCheckWindow
	if n.Failures > 0 {
		if isOwn {
			spread = time.Minute
		}
		pause = retry.Backoff{Min: spread, Max: pause}.Delay(n.Failures - 1)
	}
	if n.due = n.Checked.Add(pause); n.due.Before(now) || n.Checked.After(now) {
		n.due = now
	}
	n.due = n.due.Add(rand.N(spread))
}

// scheduleSoon schedules a check within the next hour, for a new claim. Checks stay at least an hour apart.
func (n *nameState) scheduleSoon(now time.Time) {
	due := now.Add(rand.N(firstCheckWindow))
	if earliest := n.Checked.Add(firstCheckWindow); due.Before(earliest) && !n.Checked.After(now) {
		due = earliest
	}
	if n.due.IsZero() || n.due.After(now.Add(firstCheckWindow)) {
		n.due = due
	}
}

// checkOwner returns an error unless the name currently resolves to author or, if author is "", to anyone.
func (n *nameState) checkOwner(author ledger.AuthorID, now time.Time) error {
	switch {
	case n.isValid(now) && (author == "" || author == n.Owner):
		return nil
	case author == "" && n.ownerChanged():
		return fmt.Errorf("%w: %s now names the author %s, and no longer %s", api.ErrChangedHands, n.text, n.HostAuthor, n.Owner)
	}
	return fmt.Errorf("%w: %s", api.ErrUnproven, n.invalidReason(author))
}

// checkFailure returns an error if the last check has failed, and so could not tell whose name this is.
func (n *nameState) checkFailure() error {
	if n.Outcome != failed {
		return nil
	}
	return uncheckedError(n.text, n.Problem)
}

// uncheckedError says that a request has failed, for the reason why, so that it is unknown who owns name.
func uncheckedError(name string, why any) error {
	return fmt.Errorf("%w which author owns %s: %v", api.ErrUnchecked, name, why)
}

// invalidReason explains to the user why the name does not resolve to author.
func (n *nameState) invalidReason(author ledger.AuthorID) string {
	switch {
	case n.Checked.IsZero():
		return n.text + " has not been checked yet"
	case n.Problem != "":
		return n.Problem
	case author != "" && n.HostAuthor != author:
		return fmt.Sprintf("%s has the id of somebody else, %s; replace it with yours", nameproof.Location(n.text), n.HostAuthor)
	case !n.isConfirmed():
		return fmt.Sprintf("%s names the author %s, but this node knows no claim to it by that author", n.text, n.HostAuthor)
	}
	return fmt.Sprintf("%s was last checked on %s", n.text, n.Answered.Format(time.DateOnly))
}
