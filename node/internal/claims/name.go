package claims

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/nameproof"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/problem"
)

// record is what is kept of a name.
type record struct {
	// Means is the author whom the name has meant here. Only the user changes it.
	Means ledger.AuthorID `json:"means,omitempty"`
	// Says is whom the host named in its last answer, and Digest the image that a registry had.
	Says     ledger.AuthorID `json:"says,omitempty"`
	Digest   digest.Digest   `json:"digest,omitempty"`
	Registry bool            `json:"registry,omitempty"` // the domain has one
	Since    time.Time       `json:"since,omitzero"`     // when it began to say so
	Answered time.Time       `json:"answered,omitzero"`
	Asked    time.Time       `json:"asked,omitzero"`
	Problem  string          `json:"problem,omitempty"`  // why the last check found no author
	Failures int             `json:"failures,omitempty"` // checks in a row that confirmed no claim
	// Used says that somebody here named images by the domain.
	Used bool `json:"used,omitempty"`
	// Declined is a new owner of whom the user knows, and whom the name is not to mean.
	Declined ledger.AuthorID `json:"declined,omitempty"`
}

// name is one that somebody claims, or claimed.
type name struct {
	record
	text      string
	claimants map[ledger.AuthorID]bool
	due       time.Time
}

// isConfirmed reports whether the host names one who claims it.
func (n *name) isConfirmed() bool { return n.claimants[n.Says] }

// hasChangedHands reports whether the host names another author than the one whom the name has meant.
func (n *name) hasChangedHands() bool { return n.Means != "" && n.Says != "" && n.Says != n.Means }

// counts reports whether the name means its author at a time.
func (n *name) counts(now time.Time) bool {
	return n.isConfirmed() && n.Says == n.Means && now.Sub(n.Answered) < keptFor
}

// namesImages reports whether it is a domain without a registry, as far as is known.
func (n *name) namesImages() bool {
	return nameproof.KindOf(n.text) == nameproof.Domain && !n.Registry && !n.Since.IsZero()
}

// admit notes an author who claims it.
func (n *name) admit(author ledger.AuthorID, now time.Time) {
	n.claimants[author] = true
	if n.Says == "" && n.Digest != "" && n.Digest == nameproof.ImageOf(author).Digest() {
		n.Says, n.Since, n.Problem = author, now, ""
	}
	if n.Says == author {
		n.settle()
	}
}

// settle gives the name to the first author who proves it.
func (n *name) settle() {
	if n.Means == "" && n.isConfirmed() {
		n.Means = n.Says
	}
}

// take notes the outcome of a check.
func (n *name) take(a answer, now time.Time) {
	n.Asked, n.Problem = now, a.problem
	if !a.away {
		if a.digest != "" {
			a.author = n.whoseImage(a.digest)
		}
		if a.author != "" {
			n.Registry, n.Problem = a.registry, ""
		}
		if a.author != "" && a.author != n.Says {
			n.Since = now
		}
		n.Says, n.Digest, n.Answered = a.author, a.digest, now
		n.settle()
	}
	if n.Failures++; !a.away && n.isConfirmed() {
		n.Failures = 0
	}
}

func (n *name) whoseImage(d digest.Digest) ledger.AuthorID {
	if d == n.Digest && n.Says != "" {
		return n.Says
	}
	for author := range n.claimants {
		if nameproof.ImageOf(author).Digest() == d {
			return author
		}
	}
	return ""
}

// plan finds the time of the next check. One that failed is repeated after an hour, and then less and less often:
// authors claim a name before they put up its proof.
func (n *name) plan(now time.Time, isOwn bool) {
	pause, spread := againAfter-firstWithin, firstWithin
	if n.Failures > 0 {
		if isOwn {
			spread = time.Minute
		}
		pause = min(spread<<min(n.Failures-1, 20), pause)
	}
	if n.due = n.Asked.Add(pause); n.due.Before(now) || n.Asked.After(now) {
		n.due = now
	}
	n.due = n.due.Add(rand.N(spread))
}

// hurry has the name checked within an hour for a new claim, but not twice in one hour.
func (n *name) hurry(now time.Time) {
	due := now.Add(rand.N(firstWithin))
	if earliest := n.Asked.Add(firstWithin); due.Before(earliest) && !n.Asked.After(now) {
		due = earliest
	}
	if n.due.IsZero() || n.due.After(now.Add(firstWithin)) {
		n.due = due
	}
}

// whyNot says why the name does not mean an author, or with "" anybody; nil: it does.
func (n *name) whyNot(author ledger.AuthorID, now time.Time) error {
	switch {
	case n.counts(now) && (author == "" || author == n.Means):
		return nil
	case author == "" && n.hasChangedHands():
		return fmt.Errorf("%w: %s now names the author %s, and no longer %s", problem.ErrChangedHands, n.text, n.Says, n.Means)
	}
	return fmt.Errorf("%w: %s", problem.ErrUnproven, n.fault(author))
}

// fault is the same in words, for a name that does not count.
func (n *name) fault(author ledger.AuthorID) string {
	switch {
	case n.Asked.IsZero():
		return n.text + " has not been checked yet"
	case n.Problem != "":
		return n.Problem
	case author != "" && n.Says != author:
		return fmt.Sprintf("%s has the id of somebody else, %s; replace it with yours", nameproof.Place(n.text), n.Says)
	case !n.isConfirmed():
		return fmt.Sprintf("%s names the author %s, but this node knows no claim to it by that author", n.text, n.Says)
	}
	return fmt.Sprintf("%s was last checked on %s", n.text, n.Answered.Format(time.DateOnly))
}
